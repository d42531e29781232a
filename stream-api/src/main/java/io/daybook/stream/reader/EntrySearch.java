package io.daybook.stream.reader;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerException;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordFormat;
import io.daybook.stream.source.SegmentSource;
import org.jspecify.annotations.Nullable;

/**
 * Finds the last entry of a ledger whose batch starts at or before a given offset. Uses interpolation search for the
 * first four probes, and binary search after that.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class EntrySearch {
    private static final int INTERPOLATIONS_MAX = 4;

    /** The usual number of control entries at the end of a ledger: a no-op, a producer snapshot and the end marker. */
    static final int TRAILING_ENTRIES = 3;

    private final SegmentSource reader;
    private final Loop loop;
    private final long offset;
    private final long lastEntry;

    // An entry that starts at or before the offset.
    private long low;
    private long lowOffset;
    // An entry that starts after the offset, or one past the last entry.
    private long high;
    // The first offset of the high entry, or -1 if it has not been read.
    private long highOffset = -1;
    private int probes;

    EntrySearch(SegmentSource reader, Loop loop, long startOffset, long lastEntry, long offset) {
        this.reader = reader;
        this.loop = loop;
        this.offset = offset;
        this.lastEntry = lastEntry;
        this.lowOffset = startOffset;
        this.high = lastEntry + 1;
    }

    /** Starts the search at the entry {@code hint}, if that is within the ledger. Fails if a ledger read fails. */
    Promise<Long> start(long hint) {
        return loop.<Long>adopt(reader.search(state -> state.nextOffset() <= offset))
                .thenCompose(indexed -> {
                    if (indexed != SegmentSource.NO_INDEX) {
                        return loop.completed(Math.min(indexed, lastEntry));
                    }
                    return hint > low && hint < high ? probe(hint) : step();
                });
    }

    private Promise<Long> step() {
        if (high - low <= 1) {
            return loop.completed(low);
        }
        long guess = low + (high - low) / 2;
        if (highOffset < 0) {
            // Probe the last entry first: it is the most likely match, and interpolation needs its offset.
            guess = high - 1;
        } else if (probes < INTERPOLATIONS_MAX && highOffset > lowOffset) {
            double fraction = (double) (offset - lowOffset) / (highOffset - lowOffset);
            guess = low + (long) (fraction * (high - low));
        }
        return probe(Math.max(low + 1, Math.min(high - 1, guess)));
    }

    static boolean isUnreadable(@Nullable Throwable failure) {
        return failure instanceof LedgerException.DataLost || failure instanceof LedgerException.ReadFailed;
    }

    static Promise<BatchHeader> readHeader(SegmentSource reader, long entry, Loop loop) {
        return loop.<LedgerEntries>adopt(reader.readUnconfirmed(entry, entry)).thenApply(entries -> {
            try (entries) {
                return RecordFormat.readHeader(entries.entries().get(0).payload());
            }
        });
    }

    private Promise<Long> probe(long entry) {
        probes++;
        return readHeader(reader, entry, loop)
                .thenAccept(header -> {
                    if (header.baseOffset() > offset) {
                        high = entry;
                        highOffset = header.baseOffset();
                    } else {
                        low = entry;
                        lowOffset = header.baseOffset();
                        high = !header.control() && offset < header.endOffset() ? entry + 1 : high;
                    }
                })
                .recover(LedgerException.class, failure -> {
                    if (!isUnreadable(failure) || !reader.closed() || lastEntry - entry >= TRAILING_ENTRIES) {
                        throw failure;
                    }
                    // Skip the unreadable trailing entry. If the offset is in or after it, the read fails later.
                    high = entry;
                    return null;
                })
                .thenCompose(narrowed -> step());
    }
}
