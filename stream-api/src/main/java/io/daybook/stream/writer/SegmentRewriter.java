package io.daybook.stream.writer;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.RecordFormat;
import io.daybook.stream.record.TailState;
import io.daybook.stream.writer.SegmentRecovery.Tail;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Frees the oldest records of a closed or lost segment by replacing its ledger with a smaller one. The new ledger has a
 * start marker, the remaining batches if there are any, and a snapshot of the producers. Readers and writers of all
 * versions see it as an ordinary segment.
 *
 * <p>A rewrite does not need to own the stream. The stream's metadata names the new ledger before it is filled, so an
 * interrupted rewrite leaves no orphaned ledger.
 *
 * <p>Thread safety: confined to one loop. An instance rewrites one segment, once.
 */
public final class SegmentRewriter {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Backoff WINDOW_BACKOFF = Backoff.exponential(Duration.ofMillis(1), Duration.ofMillis(100));
    private static final int READ_ENTRIES_MAX = 1_000;
    private static final long READ_BYTES_MAX = 4 << 20;
    private static final ByteBufAllocator ALLOCATOR = ByteBufAllocator.DEFAULT;

    /**
     * A possible cut point, directly after {@code entry}.
     *
     * @param length the length of the ledger up to the cut point, in bytes
     * @param state the state of the stream at the cut point
     */
    private record Cut(long entry, long length, TailState state) {}

    private final String namespace;
    private final StreamMetadata stream;
    private final SegmentInfo segment;
    private final StreamMetadataHandle metadataHandle;
    private final LedgerClient ledgers;
    private final UpkeepMutations mutations;
    private final CheckedClock clock;
    private final Loop loop;
    private final OpenOptions options;

    /** Prepares the rewrite of a closed or lost segment. The rewrite also truncates all earlier segments. */
    public SegmentRewriter(
            String namespace,
            StreamMetadata stream,
            SegmentInfo segment,
            StreamMetadataHandle metadataHandle,
            LedgerClient ledgers,
            UpkeepMutations mutations,
            CheckedClock clock,
            Loop loop) {
        this.namespace = namespace;
        this.stream = stream;
        this.segment = segment;
        this.metadataHandle = metadataHandle;
        this.ledgers = ledgers;
        this.mutations = mutations;
        this.clock = clock;
        this.loop = loop;
        this.options = OpenOptions.DEFAULT.withLoop(loop);
    }

    /**
     * Removes all records of the segment, and completes with the stream's metadata. If the segment is lost, no closed
     * or lost segment may follow it.
     */
    public Promise<StreamMetadata> keepNothing() {
        return tail().thenCompose(tail -> replace(tail.state(), tail, copy -> loop.completed(null)));
    }

    /**
     * Keeps the newest batches of a closed segment, at least {@code keepBytes} of them. Completes with the stream's
     * metadata, which is unchanged if less than {@code gainBytesMin} would be freed.
     */
    public Promise<StreamMetadata> keepNewest(long keepBytes, long gainBytesMin) {
        long lengthMax = segment.recordBytes() - keepBytes;
        return loop.adopt(ledgers.open(segment.ledger(), options))
                .thenCompose(source -> cutAfter(source, 0)
                        .thenCompose(start -> findCut(source, start, segment.lastEntry(), lengthMax))
                        .thenCompose(cut -> cut.length() < gainBytesMin
                                        || cut.state().nextOffset() == segment.startOffset()
                                ? loop.completed(stream)
                                : tail().thenCompose(tail -> replace(
                                        cut.state(), tail, copy -> copy.appendBatches(source, cut.entry() + 1))))
                        .whenComplete((done, failure) -> source.close()));
    }

    private Promise<Tail> tail() {
        SegmentRecovery recovery = new SegmentRecovery(ledgers, options, loop, clock, stream);
        return recovery.tailAfter(segment)
                .recoverWith(
                        StreamException.DataLost.class,
                        lost -> segment.state() == SegmentInfo.State.LOST ? recovery.tailOfEnded() : loop.failed(lost));
    }

    /**
     * Finds by binary search the last cut point between {@code best} and entry {@code end} that removes at most
     * {@code lengthMax} bytes.
     */
    private Promise<Cut> findCut(LedgerReader source, Cut best, long end, long lengthMax) {
        if (end - best.entry() <= 1) {
            return loop.completed(best);
        }
        long middle = best.entry() + (end - best.entry()) / 2;
        return cutAfter(source, middle)
                .thenCompose(cut -> cut.length() <= lengthMax
                        ? findCut(source, cut, end, lengthMax)
                        : findCut(source, best, middle, lengthMax));
    }

    private Promise<Cut> cutAfter(LedgerReader source, long entry) {
        return loop.adopt(source.read(entry, entry)).thenApply(entries -> {
            try (entries) {
                LedgerEntry read = entries.entries().get(0);
                return new Cut(entry, read.length(), TailState.after(RecordFormat.readHeader(read.payload())));
            }
        });
    }

    private Promise<StreamMetadata> replace(TailState from, Tail tail, Function<Copy, Promise<Void>> fill) {
        var ledgerOptions =
                SegmentLedgers.options(namespace, stream.id(), stream.config(), segment.seq(), segment.epoch());
        return loop.adopt(ledgers.create(ledgerOptions.withLoop(loop))).thenCompose(ledger -> {
            LedgerId id = ledger.ledger();
            Copy copy = new Copy(ledger, from);
            return change(mutations.beginRewrite(id, clock.latestMillis()))
                    .thenCompose(begun -> copy.appendStart(tail))
                    .thenCompose(done -> fill.apply(copy))
                    .thenCompose(done -> copy.finish(tail))
                    .thenCompose(content ->
                            change(mutations.finishRewrite(stream, segment, id, content, clock.latestMillis())))
                    .whenComplete((done, failure) -> {
                        if (failure != null) {
                            ledger.abandon();
                        }
                    });
        });
    }

    private Promise<StreamMetadata> change(Mutation mutation) {
        return metadataHandle.change(mutation, Deadline.after(clock, TIMEOUT), () -> true);
    }

    /** Writes the replacement ledger. */
    private final class Copy {
        private final LedgerWriter ledger;
        private final TailState from;
        private CompletableFuture<Long> lastAppend = CompletableFuture.completedFuture(-1L);
        private long nextOffset;
        private long entries;
        private long bytes;
        private long controlBytes;

        Copy(LedgerWriter ledger, TailState from) {
            this.ledger = ledger;
            this.from = from;
            this.nextOffset = from.nextOffset();
        }

        /**
         * Appends the start marker. The marker includes the final producer state, so that this state survives if the
         * last entry is lost.
         */
        Promise<Void> appendStart(Tail tail) {
            return appendControl(
                    new ControlRecord.SegmentStart(
                            stream.id().value(),
                            segment.seq(),
                            segment.epoch(),
                            from,
                            tail.producers().snapshot(List.of())),
                    from);
        }

        /** Copies the batches with records, from entry {@code first} to the end of the segment. */
        Promise<Void> appendBatches(LedgerReader source, long first) {
            Promise<Void> done = loop.promise();
            appendBatches(source, first, done);
            return done;
        }

        private void appendBatches(LedgerReader source, long first, Promise<Void> done) {
            if (first > segment.lastEntry()) {
                done.complete(null);
                return;
            }
            int count = (int) Math.min(READ_ENTRIES_MAX, segment.lastEntry() - first + 1);
            loop.adopt(source.readBatch(first, count, READ_BYTES_MAX))
                    .thenCompose(read -> Async.forEach(loop, read.entries(), 1, this::appendIfRecords)
                            .thenApply(appended -> first + read.size())
                            .whenComplete((next, failure) -> read.close()))
                    .thenAccept(next -> appendBatches(source, next, done))
                    .onComplete(continued -> {}, done::completeExceptionally);
        }

        private Promise<Void> appendIfRecords(LedgerEntry entry) {
            try (RecordBatch batch = RecordBatch.parse(entry.payload().retainedSlice())) {
                return batch.header().control()
                        ? loop.completed(null)
                        : append(batch.movedTo(segment.seq(), 0, false, ALLOCATOR));
            }
        }

        /** Appends the producer snapshot and closes the ledger. */
        Promise<SegmentEnding> finish(Tail tail) {
            TailState end = tail.state();
            return appendControl(new ControlRecord.Snapshot(tail.producers().snapshot(List.of())), end)
                    .thenCompose(accepted -> loop.adopt(lastAppend))
                    .thenCompose(stored -> loop.adopt(ledger.close()))
                    .thenApply(closed -> {
                        Check.state(
                                closed.lastEntry() == entries - 1 && nextOffset == segment.endOffset(),
                                "ledger %s is an incomplete copy of %s",
                                ledger.ledger(),
                                segment);
                        return new SegmentEnding(
                                segment.seq(),
                                from.nextOffset(),
                                nextOffset,
                                entries - 1,
                                bytes,
                                from.timestamp(),
                                end.timestamp(),
                                end.txid(),
                                false,
                                0,
                                controlBytes,
                                end.maxEventTime());
                    });
        }

        /**
         * Appends a start marker or snapshot. Both contain the producers, so each names its own entry as the latest
         * snapshot.
         */
        private Promise<Void> appendControl(ControlRecord control, TailState state) {
            BatchStamp stamp = new BatchStamp(
                    stream.id().value(),
                    segment.seq(),
                    segment.epoch(),
                    Math.toIntExact(entries),
                    false,
                    state.timestamp(),
                    state.txid(),
                    state.fence(),
                    stream.config().eventTimes() ? state.maxEventTime() : LogRecord.NO_EVENT_TIME);
            return append(ControlRecord.encode(control, state.nextOffset(), stamp, ALLOCATOR));
        }

        /**
         * Takes ownership of {@code batch}. Completes when the ledger has accepted it, which is before it is stored.
         */
        private Promise<Void> append(RecordBatch batch) {
            return Retry.<Void>until(
                            loop,
                            Deadline.after(clock, TIMEOUT),
                            WINDOW_BACKOFF,
                            failure -> failure instanceof LedgerException.WindowFull,
                            () -> tryAppend(batch))
                    .whenComplete((done, failure) -> batch.close());
        }

        private Promise<Void> tryAppend(RecordBatch batch) {
            if (batch.header().baseOffset() != nextOffset) {
                throw new StreamException.Corrupt(
                        "%s of stream %s does not continue at offset %d".formatted(segment, stream.name(), nextOffset),
                        null);
            }
            CompletableFuture<Long> appended = ledger.append(batch.frame());
            if (appended.isCompletedExceptionally()) {
                return loop.adopt(appended).thenAccept(entry -> {});
            }
            lastAppend = appended;
            nextOffset = batch.header().endOffset();
            entries++;
            bytes += batch.size();
            controlBytes += batch.header().control() ? batch.size() : 0;
            return loop.completed(null);
        }
    }
}
