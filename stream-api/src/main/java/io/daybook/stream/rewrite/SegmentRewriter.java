package io.daybook.stream.rewrite;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.Replacement;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.SegmentOrigins;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.RecordFormat;
import io.daybook.stream.record.SparseBatchBuilder;
import io.daybook.stream.record.TailState;
import io.daybook.stream.record.proto.ReplacementLabel;
import io.daybook.stream.source.SegmentSource;
import io.daybook.stream.source.SegmentSources;
import io.daybook.stream.writer.ProducerTable;
import io.daybook.stream.writer.SegmentLedgers;
import io.daybook.stream.writer.SegmentRecovery;
import io.daybook.stream.writer.SegmentRecovery.Tail;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Carries out a {@link Replacement} of a <em>run</em> of adjacent segments: registers a new ledger, writes it, reads it
 * back, and commits it. The ledger has a start marker, the batches that are kept, and a snapshot of the producers.
 *
 * <p>A rewrite does not need to own the stream. The stream's metadata names the new ledger before it is filled, so an
 * interrupted rewrite leaves no orphaned ledger.
 *
 * <p>Thread safety: confined to one loop. An instance makes one attempt.
 */
public final class SegmentRewriter {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int SPARSE_BATCH_BYTES = 128 << 10;

    /**
     * A possible cut point, directly after {@code entry}.
     *
     * @param length the length of the ledger up to the cut point, in bytes
     * @param state the state of the stream at the cut point
     */
    private record Cut(long entry, long length, TailState state) {}

    private final String namespace;
    private final Replacement replacement;
    private final StreamMetadata stream;
    private final SegmentInfo segment;
    private final StreamMetadataHandle metadataHandle;
    private final LedgerClient ledgers;
    private final RewriteScan scan;
    private final CheckedClock clock;
    private final Loop loop;
    private final OpenOptions options;
    private LongSupplier firstTombstone;
    private @Nullable LedgerId written;

    /** @param pace is called with the size of each read, and completes when the rewrite may continue */
    public SegmentRewriter(
            String namespace,
            Replacement replacement,
            StreamMetadataHandle metadataHandle,
            LedgerClient ledgers,
            LongFunction<Promise<Void>> pace,
            CheckedClock clock,
            Loop loop) {
        this.namespace = namespace;
        this.replacement = replacement;
        this.stream = replacement.before();
        this.segment = replacement.last();
        this.metadataHandle = metadataHandle;
        this.ledgers = ledgers;
        this.scan = new RewriteScan(new SegmentSources(metadataHandle.store(), stream.id(), loop), ledgers, pace, loop);
        this.firstTombstone = replacement::firstTombstone;
        this.clock = clock;
        this.loop = loop;
        this.options = OpenOptions.DEFAULT.withLoop(loop);
    }

    /**
     * Removes all records of the segment, and completes with the stream's metadata. If the segment is lost, no closed
     * or lost segment may follow it.
     */
    public Promise<StreamMetadata> keepNothing() {
        // A sealed stream accepts no appends, so its producer state need not be read from the archive.
        Promise<Tail> end = segment.evicted() && stream.state() == StreamMetadata.LifeState.SEALED
                ? loop.completed(new Tail(stream.tail().at(segment.endOffset()), new ProducerTable(clock)))
                : tail();
        return end.thenCompose(tail -> replace(tail.state(), tail, copy -> loop.completed(null)));
    }

    /**
     * Keeps the newest batches of a closed segment, at least {@code keepBytes} of them. Completes with the stream's
     * metadata, which is unchanged if less than {@code gainBytesMin} would be freed.
     */
    public Promise<StreamMetadata> keepNewest(long keepBytes, long gainBytesMin) {
        long lengthMax = segment.recordBytes() - keepBytes;
        return scan.withReader(
                segment,
                source -> cutAfter(source, 0)
                        .thenCompose(start -> findCut(source, start, segment.lastEntry(), lengthMax))
                        .thenCompose(cut -> cut.length() < gainBytesMin
                                        || cut.state().nextOffset() == segment.startOffset()
                                ? loop.completed(stream)
                                : tail().thenCompose(tail -> replace(
                                        cut.state(),
                                        tail,
                                        copy -> copy.appendBatches(source, cut.entry() + 1, segment.lastEntry())))));
    }

    /** Copies all records of a run of closed segments, and completes with the stream's metadata. */
    public Promise<StreamMetadata> keepAll() {
        return scan.withReader(replacement.run().get(0), first -> cutAfter(first, 0))
                .thenCompose(start -> tail().thenCompose(tail -> replace(
                        start.state(),
                        tail,
                        copy -> Async.forEach(
                                loop,
                                replacement.run(),
                                1,
                                each -> scan.withReader(
                                        each, source -> copy.appendBatches(source, 1, each.lastEntry()))))));
    }

    /**
     * Repacks the matching records of a run of closed segments into sparse batches, and completes with the stream's
     * metadata.
     *
     * @param keptTombstone returns the offset of the first tombstone record that {@code keep} has accepted
     */
    public Promise<StreamMetadata> keepMatching(Predicate<RecordCursor> keep, LongSupplier keptTombstone) {
        firstTombstone = keptTombstone;
        return scan.withReader(replacement.run().get(0), first -> cutAfter(first, 0))
                .thenCompose(start ->
                        tail().thenCompose(tail -> replace(start.state(), tail, copy -> repack(keep, copy))));
    }

    private Promise<Void> repack(Predicate<RecordCursor> keep, ReplacementLedger copy) {
        SparseBatchBuilder batches = new SparseBatchBuilder(
                segment.seq(),
                replacement.run().get(0).startOffset(),
                stream.config().codec(),
                Math.min(SPARSE_BATCH_BYTES, ledgers.payloadBytesMax() / 4));
        return Async.forEach(
                        loop,
                        replacement.run(),
                        1,
                        each -> scan.forEachBatch(
                                stream.id(), each, () -> true, records -> copy.appendAll(batches.add(records, keep))))
                .thenCompose(done -> copy.appendAll(batches.finish()));
    }

    /** Returns whether the stream lists the ledger of this attempt as a segment. */
    public boolean isCommittedIn(StreamMetadata after) {
        SegmentInfo listed = after.segment(segment.seq());
        return listed != null && listed.ledger().equals(written);
    }

    private Promise<Tail> tail() {
        SegmentRecovery recovery = new SegmentRecovery(metadataHandle.store(), ledgers, options, loop, clock, stream);
        return recovery.tailAfter(segment)
                .recoverWith(
                        StreamException.DataLost.class,
                        lost -> segment.state() == SegmentInfo.State.LOST ? recovery.tailOfEnded() : loop.failed(lost));
    }

    /**
     * Finds by binary search the last cut point between {@code best} and entry {@code end} that removes at most
     * {@code lengthMax} bytes.
     */
    private Promise<Cut> findCut(SegmentSource source, Cut best, long end, long lengthMax) {
        if (end - best.entry() <= 1) {
            return loop.completed(best);
        }
        long middle = best.entry() + (end - best.entry()) / 2;
        return cutAfter(source, middle)
                .thenCompose(cut -> cut.length() <= lengthMax
                        ? findCut(source, cut, end, lengthMax)
                        : findCut(source, best, middle, lengthMax));
    }

    private Promise<Cut> cutAfter(SegmentSource source, long entry) {
        return loop.adopt(source.read(entry, entry)).thenApply(entries -> {
            try (entries) {
                LedgerEntry read = entries.entries().get(0);
                return new Cut(entry, read.length(), TailState.after(RecordFormat.readHeader(read.payload())));
            }
        });
    }

    private Promise<StreamMetadata> replace(
            TailState from, Tail tail, Function<ReplacementLedger, Promise<Void>> fill) {
        var ledgerOptions =
                SegmentLedgers.options(namespace, stream.id(), stream.config(), segment.seq(), segment.epoch());
        return loop.adopt(ledgers.create(ledgerOptions.withLoop(loop)))
                .thenCompose(ledger -> change(replacement.begin(ledger.ledger(), clock.latestMillis()))
                        .thenCompose(begun -> ledger.ledger().equals(begun.rewriteLedger())
                                ? fillAndCommit(
                                        new ReplacementLedger(ledger, stream, segment, from, scan, loop),
                                        replacement.label(begun),
                                        tail,
                                        fill)
                                : loop.adopt(ledger.close()).thenApply(closed -> begun))
                        .whenComplete((done, failure) -> {
                            if (failure != null) {
                                ledger.abandon();
                            }
                        }));
    }

    private Promise<StreamMetadata> fillAndCommit(
            ReplacementLedger copy,
            ReplacementLabel label,
            Tail tail,
            Function<ReplacementLedger, Promise<Void>> fill) {
        written = copy.id();
        return copy.appendStart(
                        SegmentOrigins.of(namespace, stream.name(), stream.head(), stream.config()), label, tail)
                .thenCompose(done -> fill.apply(copy))
                .thenCompose(done -> copy.finish(tail))
                .thenCompose(content -> copy.checkCopies()
                        .thenCompose(stored -> scan.withReader(copy.id(), copy::verify))
                        .thenCompose(verified -> change(replacement.commit(
                                copy.id(), label, content, firstTombstone.getAsLong(), clock.latestMillis()))));
    }

    private Promise<StreamMetadata> change(Mutation mutation) {
        return metadataHandle.change(mutation, Deadline.after(clock, TIMEOUT), () -> true);
    }
}
