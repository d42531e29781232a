package io.daybook.stream.rewrite;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerWriter;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.TailState;
import io.daybook.stream.record.proto.ReplacementLabel;
import io.daybook.stream.record.proto.SegmentOrigin;
import io.daybook.stream.source.SegmentSource;
import io.daybook.stream.writer.SegmentRecovery.Tail;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/** Writes and verifies the ledger that replaces one or more adjacent segments. Confined to one loop. */
final class ReplacementLedger {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Backoff WINDOW_BACKOFF = Backoff.exponential(Duration.ofMillis(1), Duration.ofMillis(100));
    private static final long LAG_CHECK_BYTES = 1 << 20;
    private static final Duration POLL_INTERVAL_MIN = Duration.ofMillis(1);
    private static final Duration POLL_INTERVAL_MAX = Duration.ofMillis(32);
    private static final ByteBufAllocator ALLOCATOR = ByteBufAllocator.DEFAULT;

    private final StreamMetadata stream;
    private final SegmentInfo segment;
    private final RewriteScan scan;
    private final Loop loop;
    private final LedgerWriter ledger;
    private final TailState from;
    private CompletableFuture<Long> lastAppend = CompletableFuture.completedFuture(-1L);
    private final CRC32C written = new CRC32C();
    private long nextOffset;
    private long entries;
    private long bytes;
    private long controlBytes;

    /** @param segment the last of the segments that are replaced */
    ReplacementLedger(
            LedgerWriter ledger,
            StreamMetadata stream,
            SegmentInfo segment,
            TailState from,
            RewriteScan scan,
            Loop loop) {
        this.stream = stream;
        this.segment = segment;
        this.scan = scan;
        this.loop = loop;
        this.ledger = ledger;
        this.from = from;
        this.nextOffset = from.nextOffset();
    }

    LedgerId id() {
        return ledger.ledger();
    }

    /**
     * Appends the start marker. The marker includes the final producer state, so that this state survives if the
     * last entry is lost.
     */
    Promise<Void> appendStart(SegmentOrigin origin, ReplacementLabel label, Tail tail) {
        return appendControl(
                new ControlRecord.SegmentStart(
                        stream.id().value(),
                        segment.seq(),
                        segment.epoch(),
                        from,
                        tail.producers().snapshot(List.of()),
                        origin,
                        label),
                from);
    }

    /** Copies the data batches among the entries {@code first} to {@code last}, and skips the control batches. */
    Promise<Void> appendBatches(SegmentSource source, long first, long last) {
        return scan.forEachEntry(source, first, last, () -> true, this::appendIfRecords);
    }

    Promise<Void> appendAll(List<RecordBatch> batches) {
        return Async.forEach(loop, batches, 1, this::append);
    }

    /** Reads the closed ledger back. Fails with Corrupt if it differs from what was written. */
    Promise<Void> verify(SegmentSource reader) {
        CRC32C read = new CRC32C();
        return scan.forEachEntry(reader, 0, entries - 1, () -> true, entry -> {
                    read.update(entry.payload().nioBuffer());
                    return loop.completed(null);
                })
                .thenRun(() -> {
                    if (read.getValue() != written.getValue()) {
                        throw new StreamException.Corrupt(
                                "ledger %s of stream %s differs from what was written to it"
                                        .formatted(id(), stream.name()),
                                null);
                    }
                });
    }

    private Promise<Void> appendIfRecords(LedgerEntry entry) {
        try (RecordBatch batch = RecordBatch.parse(entry.payload().retainedSlice())) {
            return batch.header().control()
                    ? loop.completed(null)
                    : append(batch.movedTo(segment.seq(), 0, false, ALLOCATOR));
        }
    }

    /**
     * Waits for all bookies of the closed ledger, and fails with NotEnoughBookies if any of them lacks entries. An ack
     * quorum is not enough, because the rewrite would then replace fully replicated segments with fewer copies.
     */
    Promise<Void> checkCopies() {
        return loop.adopt(ledger.finalRepairHints()).thenAccept(missing -> {
            if (!missing.isEmpty()) {
                throw new LedgerException.NotEnoughBookies(
                        LedgerException.Outcome.NOT_APPLIED,
                        "bookie %s has not stored its copy of the rewritten segment; start it, or add a bookie"
                                .formatted(missing.get(0).bookie()),
                        null);
            }
        });
    }

    /** Appends the producer snapshot and closes the ledger. */
    Promise<SegmentEnding> finish(Tail tail) {
        TailState end = tail.state();
        return appendControl(new ControlRecord.Snapshot(tail.producers().snapshot(List.of())), end)
                .thenCompose(accepted -> loop.adopt(lastAppend))
                .thenCompose(confirmed -> awaitBookies(ledger::hasAddsInFlight, POLL_INTERVAL_MIN))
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
     * Appends a start marker or snapshot. Both contain the producer state, so the batch header points to its own entry
     * as the latest producer snapshot.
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

    /** Takes ownership of {@code batch}. Completes when the ledger has accepted it, before it is stored. */
    private Promise<Void> append(RecordBatch batch) {
        long before = bytes;
        return Retry.<Void>until(
                        loop,
                        Deadline.after(loop.clock(), TIMEOUT),
                        WINDOW_BACKOFF,
                        failure -> failure instanceof LedgerException.WindowFull,
                        () -> tryAppend(batch))
                .whenComplete((done, failure) -> batch.close())
                .thenCompose(accepted -> bytes / LAG_CHECK_BYTES == before / LAG_CHECK_BYTES
                        ? loop.completed(null)
                        : awaitBookies(ledger::hasLaggingBookie, POLL_INTERVAL_MIN));
    }

    /** Polls with backoff until {@code behind} is false, which happens at the latest when the slow adds time out. */
    private Promise<Void> awaitBookies(Supplier<CompletableFuture<Boolean>> behind, Duration delay) {
        Duration next = delay.compareTo(POLL_INTERVAL_MAX) < 0 ? delay.multipliedBy(2) : delay;
        return loop.adopt(behind.get())
                .thenCompose(waits -> waits
                        ? Async.delay(loop, delay).thenCompose(waited -> awaitBookies(behind, next))
                        : loop.completed(null));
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
        ByteBuf frame = batch.frame();
        try {
            written.update(frame.nioBuffer());
        } finally {
            frame.release();
        }
        nextOffset = batch.header().endOffset();
        entries++;
        bytes += batch.size();
        controlBytes += batch.header().control() ? batch.size() : 0;
        return loop.completed(null);
    }
}
