package io.daybook.stream.reader;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.stream.metadata.NameWithdrawal;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.reader.TailQuery.Tail;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.RecordBatch;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the tail of a stream from cached metadata, without a read of the metadata store. The bookies confirm that the
 * metadata is recent enough: if the last segment that has entries is neither fenced nor ended, then no later segment
 * has an acknowledged record, and no rename or deletion has been acknowledged.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class TailWitness {
    private static final Logger LOG = LoggerFactory.getLogger(TailWitness.class);

    private final CachedLedgers ledgers;
    private final Loop loop;
    private final Map<LedgerId, Progress> progress = new TreeMap<>();

    /** What is known about the entries of one ledger. */
    private static final class Progress {
        @Nullable
        Entry newest;

        @Nullable
        Entry confirmed;
    }

    private record Entry(long id, long ledgerBytes, BatchHeader header, boolean endsSegment) {
        /** Takes ownership of {@code entry}. */
        static Entry of(LedgerEntry entry) {
            try (entry;
                    RecordBatch batch = RecordBatch.parse(entry.payload().retainedSlice())) {
                ControlRecord control = batch.header().control() ? batch.control() : null;
                boolean ends = control instanceof ControlRecord.SegmentEnd || control instanceof ControlRecord.Seal;
                return new Entry(entry.entryId(), entry.length(), batch.header(), ends);
            }
        }
    }

    TailWitness(CachedLedgers ledgers, Loop loop) {
        this.ledgers = ledgers;
        this.loop = loop;
    }

    /** Returns whether {@link #confirm} applies: the stream has an owner and an open segment, and keeps its name. */
    static boolean applies(StreamMetadata stream) {
        return stream.owner() != null && !stream.unended().isEmpty() && NameWithdrawal.keepsName(stream, stream.name());
    }

    void clear() {
        progress.clear();
    }

    /** Completes with the tail, or with null if the bookies do not confirm the metadata. Never fails. */
    Promise<@Nullable Tail> confirm(StreamMetadata stream) {
        if (!applies(stream)) {
            return loop.completed(null);
        }
        List<SegmentInfo> unended = stream.unended();
        progress.keySet().retainAll(unended.stream().map(SegmentInfo::ledger).toList());

        return confirm(stream, unended, new TreeMap<>(), false).exceptionally(unconfirmed -> {
            LOG.debug(
                    "the bookies cannot confirm the tail of stream {}; reading its metadata",
                    stream.name(),
                    unconfirmed);
            return null;
        });
    }

    /** @param afterEndMarker whether the segment before {@code segments} has an end marker that the metadata lacks */
    private Promise<@Nullable Tail> confirm(
            StreamMetadata stream, List<SegmentInfo> segments, Map<Long, Long> openBytes, boolean afterEndMarker) {
        if (segments.isEmpty()) {
            return loop.completed(null);
        }
        SegmentInfo segment = segments.get(0);
        Progress known = progress.computeIfAbsent(segment.ledger(), ledger -> new Progress());
        return ledgers.shared(segment.ledger())
                .thenCompose(reader -> isOpen(reader, known).thenCompose(open -> {
                    Entry newest = known.newest;
                    if (newest != null && newest.endsSegment()) {
                        openBytes.put(segment.seq(), newest.ledgerBytes());
                        return confirm(stream, segments.subList(1, segments.size()), openBytes, true);
                    }
                    return !open
                            ? loop.<@Nullable Tail>completed(null)
                            : lastConfirmed(reader, known).<@Nullable Tail>thenApply(last -> {
                                if (last != null) {
                                    openBytes.put(segment.seq(), last.ledgerBytes());
                                    return tailAfter(last, stream, openBytes);
                                }
                                if (!afterEndMarker) {
                                    return Tail.of(
                                            stream,
                                            stream.endOfEnded(),
                                            stream.tail().txid(),
                                            openBytes);
                                }
                                // Recovery can drop the previous segment's end marker, so take the tail from the first
                                // entry of this segment.
                                Entry start = known.newest;
                                return start != null && start.id() == 0 ? tailAfter(start, stream, openBytes) : null;
                            });
                }));
    }

    private static Tail tailAfter(Entry last, StreamMetadata stream, Map<Long, Long> openBytes) {
        return Tail.of(stream, last.header().endOffset(), last.header().lastTxid(), openBytes);
    }

    private Promise<Boolean> isOpen(LedgerReader reader, Progress known) {
        Entry before = known.newest;
        if (before != null && before.endsSegment()) {
            return loop.completed(false);
        }
        return loop.<LedgerReader.Probe>adopt(
                        reader.probe(before == null ? 0 : before.id() + 1, ledgers.hasWritersEnsemble(reader)))
                .thenApply(probe -> {
                    Entry found = probe.newest() == null ? null : Entry.of(probe.newest());
                    if (found != null && (known.newest == null || known.newest.id() < found.id())) {
                        known.newest = found;
                    }
                    return probe.open();
                });
    }

    private Promise<@Nullable Entry> lastConfirmed(LedgerReader reader, Progress known) {
        long id = reader.lastAddConfirmed();
        if (known.newest != null && known.newest.id() == id) {
            known.confirmed = known.newest;
        }
        if (id < 0 || (known.confirmed != null && known.confirmed.id() == id)) {
            return loop.completed(known.confirmed);
        }
        return loop.<LedgerEntries>adopt(reader.read(id, id))
                .<@Nullable Entry>thenApply(
                        entries -> known.confirmed = Entry.of(entries.entries().get(0)));
    }
}
