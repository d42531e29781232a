package io.daybook.stream.rewrite;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.source.SegmentSource;
import io.daybook.stream.source.SegmentSources;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads closed segments for a rewrite, at a limited rate. It never skips an entry. Confined to one loop. */
public final class RewriteScan {
    private static final int READ_ENTRIES_MAX = 1_000;
    private static final long READ_BYTES_MAX = 4 << 20;

    /** After decoding this much, the scan yields to the writers and readers that share its loop. */
    private static final int TURN_BYTES = 32 << 10;

    private final SegmentSources sources;
    private final LedgerClient ledgers;
    private final LongFunction<Promise<Void>> pace;
    private final Loop loop;
    private long turnBytes;

    /**
     * Creates a scan.
     *
     * @param pace is called with the size of each read, and completes when the scan may continue
     */
    public RewriteScan(SegmentSources sources, LedgerClient ledgers, LongFunction<Promise<Void>> pace, Loop loop) {
        this.sources = sources;
        this.ledgers = ledgers;
        this.pace = pace;
        this.loop = loop;
    }

    /**
     * Passes a segment's data batches, which follow the start marker in entry 0, to {@code step} while {@code wanted}
     * is true. Fails unless the batches cover the segment's offsets exactly.
     */
    public Promise<Void> forEachBatch(
            StreamId stream, SegmentInfo segment, BooleanSupplier wanted, Function<RecordCursor, Promise<Void>> step) {
        AtomicLong position = new AtomicLong(segment.startOffset());
        Function<LedgerEntry, Promise<Void>> decode = entry -> {
            try (RecordBatch batch = RecordBatch.parse(entry.payload().retainedSlice())) {
                BatchHeader header = batch.header();
                if (header.streamId() != stream.value()
                        || header.seq() != segment.seq()
                        || !position.compareAndSet(header.baseOffset(), header.endOffset())) {
                    throw new StreamException.Corrupt(
                            "entry %d of %s does not continue at offset %d"
                                    .formatted(entry.entryId(), segment, position.get()),
                            null);
                }
                return header.control()
                        ? loop.completed(null)
                        : step.apply(RecordCursor.ofVerified(batch.stored()))
                                .thenCompose(done -> yieldAfter(header.bodyLengthUncompressed()));
            }
        };
        return withReader(segment, source -> forEachEntry(source, 1, segment.lastEntry(), wanted, decode))
                .thenRun(() -> {
                    if (wanted.getAsBoolean() && position.get() != segment.endOffset()) {
                        throw new StreamException.DataLost(
                                "the records of %s end at offset %d; append the current values of its keys again, and give it up with 'daybook stream force-close NAME --segment SEQ --accept-loss'"
                                        .formatted(segment, position.get()));
                    }
                });
    }

    private Promise<Void> yieldAfter(int bytes) {
        turnBytes += bytes;
        if (turnBytes < TURN_BYTES) {
            return loop.completed(null);
        }
        turnBytes = 0;
        return Async.delay(loop, Duration.ZERO);
    }

    /** Passes all entries of a segment to {@code step}, which borrows them. */
    public Promise<Void> forEachEntry(SegmentInfo segment, Function<LedgerEntry, Promise<Void>> step) {
        return withReader(segment, source -> forEachEntry(source, 0, segment.lastEntry(), () -> true, step));
    }

    <T extends @Nullable Object> Promise<T> withReader(SegmentInfo segment, Function<SegmentSource, Promise<T>> use) {
        return using(sources.open(segment, ledgers), use);
    }

    <T extends @Nullable Object> Promise<T> withReader(LedgerId ledger, Function<SegmentSource, Promise<T>> use) {
        return using(
                loop.adopt(ledgers.open(ledger, OpenOptions.DEFAULT.withLoop(loop)))
                        .thenApply(SegmentSource::of),
                use);
    }

    private <T extends @Nullable Object> Promise<T> using(
            Promise<SegmentSource> opened, Function<SegmentSource, Promise<T>> use) {
        return opened.thenCompose(
                reader -> Async.on(loop, () -> use.apply(reader)).whenComplete((done, failure) -> reader.close()));
    }

    /** Passes the entries {@code first} to {@code last} to {@code step}, which borrows them, while {@code wanted}. */
    Promise<Void> forEachEntry(
            SegmentSource source,
            long first,
            long last,
            BooleanSupplier wanted,
            Function<LedgerEntry, Promise<Void>> step) {
        AtomicLong next = new AtomicLong(first);
        Iterable<SegmentSource> repeatedly = () -> Stream.generate(() -> source).iterator();
        return Async.forEachWhile(loop, repeatedly, 1, () -> next.get() <= last && wanted.getAsBoolean(), reader -> {
            int count = (int) Math.min(READ_ENTRIES_MAX, last - next.get() + 1);
            return loop.adopt(reader.readBatch(next.get(), count, READ_BYTES_MAX))
                    .thenCompose(read -> pace.apply(read.entries().stream()
                                    .mapToLong(entry -> entry.payload().readableBytes())
                                    .sum())
                            .thenCompose(paced -> Async.forEachWhile(loop, read.entries(), 1, wanted, step))
                            .thenRun(() -> next.addAndGet(read.size()))
                            .whenComplete((done, failure) -> read.close()));
        });
    }
}
