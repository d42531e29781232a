package io.daybook.bookie.storage;

import io.daybook.bookie.entrylog.EntryIds;
import io.daybook.bookie.entrylog.EntryLogFormat;
import io.daybook.bookie.entrylog.EntryLogWriter;
import io.daybook.bookie.storage.WriteCache.CachedLedger;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over frozen write caches in the order of an entry log: by ledger id, and for each ledger first its note (its
 * state) and then its entries by id. Used only on the flush loop.
 *
 * <p>Entries that arrived in order, without entries of other ledgers in between, are already adjacent in memory and are copied together. Entries that the flush adopts from the journal are skipped.
 */
final class SortedCaches {
    /** The number of records that are prefetched into the CPU cache together. */
    private static final int PREFETCH_RECORDS = 16;

    // The bytes prefetched per record. The hardware prefetcher handles the rest.
    private static final int PREFETCH_BYTES = 2048;
    private static final int CACHE_LINE_BYTES = 64;

    private final List<Source> sources = new ArrayList<>();

    private int sourceIndex;
    // The number of upcoming entries that have already been prefetched.
    private int prefetched;
    // Accumulates the prefetched bytes, so that the JIT compiler cannot remove the loads.
    private long prefetchSink;
    // Positioned at the next entry, or null if the ledger's note comes next.
    private EntryTable.@Nullable Cursor cursor;

    // The number of adopted ranges of the current ledger that have been skipped.
    private int skippedRanges;

    private record Source(long ledgerId, WriteCache cache, CachedLedger ledger, List<EntryIds> adopted) {}

    /**
     * Creates an iterator.
     *
     * @param inFiles tests whether any file may hold data of a ledger; if not, its deletion need not be written
     */
    SortedCaches(List<WriteCache> caches, AdoptionPlan plan, LongPredicate inFiles) {
        for (WriteCache cache : caches) {
            for (long ledgerId : cache.ledgerIds()) {
                CachedLedger ledger = cache.find(ledgerId);
                if (ledger != null && !(ledger.isDeleted() && !inFiles.test(ledgerId))) {
                    sources.add(new Source(ledgerId, cache, ledger, plan.adoptedIds(ledgerId)));
                }
            }
        }
        sources.sort(Comparator.comparingLong(Source::ledgerId));
    }

    boolean isAtEnd() {
        return sourceIndex >= sources.size();
    }

    /** Adds the next item to a file: either a note, or as many adjacent entries as fit into the current block. */
    void addTo(EntryLogWriter writer) {
        Source source = sources.get(sourceIndex);
        EntryTable.Cursor entries = cursor;
        if (entries == null) {
            writer.add(source.ledger().note());
            entries = source.ledger().new Cursor();
            prefetched = 0;
            skippedRanges = 0;
            resume(entries, entries.next());
        } else if (entries.id() == nextAdopted(source)) {
            writer.endRun();
            prefetched = 0;
            resume(entries, skip(entries, source.adopted().get(skippedRanges++).count()));
        } else {
            resume(entries, addEntries(source, entries, writer));
        }
    }

    /** Returns the id of the ledger's next adopted entry, or -1 if there is none. */
    private long nextAdopted(Source source) {
        return skippedRanges < source.adopted().size()
                ? source.adopted().get(skippedRanges).first()
                : -1;
    }

    /** Skips {@code count} entries, and returns whether the ledger has more entries. */
    private static boolean skip(EntryTable.Cursor entries, int count) {
        for (int i = 1; i < count; i++) {
            entries.next();
        }
        return entries.next();
    }

    /**
     * Prefetches the next few records, which are scattered in memory. Loading them in a tight loop lets the CPU overlap
     * the cache misses, instead of stalling once per copy.
     */
    private void prefetch(Source source, EntryTable.Cursor entries) {
        prefetched = PREFETCH_RECORDS - 1;
        long sum = 0;
        for (int i = 0; i < PREFETCH_RECORDS; i++) {
            long location = entries.locationAhead(i);
            if (location >= 0) {
                ByteBuf chunk = source.cache().chunk(location);
                int start = WriteCache.index(location);
                int end = start + Math.min(EntryLogFormat.recordLength(chunk, start), PREFETCH_BYTES);
                for (int line = start; line < end; line += CACHE_LINE_BYTES) {
                    sum += chunk.getByte(line);
                }
            }
        }
        prefetchSink += sum;
    }

    /** Copies adjacent entries, and returns whether the ledger has more entries. */
    private boolean addEntries(Source source, EntryTable.Cursor entries, EntryLogWriter writer) {
        long first = entries.location();
        if (prefetched-- == 0) {
            prefetch(source, entries);
        }
        ByteBuf chunk = source.cache().chunk(first);
        int start = WriteCache.index(first);
        int bytes = EntryLogFormat.RECORD_HEADER_BYTES + EntryLogFormat.recordLength(chunk, start);
        int capacity = writer.begin(bytes);
        writer.addRecord(source.ledgerId(), entries.id(), bytes);
        boolean more = entries.next();
        long adopted = nextAdopted(source);
        while (more && entries.location() == first + bytes && entries.id() != adopted) {
            int record = EntryLogFormat.RECORD_HEADER_BYTES + EntryLogFormat.recordLength(chunk, start + bytes);
            if (bytes + record > capacity) {
                break;
            }
            writer.addRecord(source.ledgerId(), entries.id(), record);
            bytes += record;
            more = entries.next();
        }
        writer.copy(chunk, start);
        return more;
    }

    private void resume(EntryTable.Cursor entries, boolean more) {
        if (more) {
            cursor = entries;
        } else {
            cursor = null;
            sourceIndex++;
        }
    }
}
