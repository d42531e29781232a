package io.daybook.benchmarks.streams;

import io.daybook.base.error.Check;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.transport.Buffers;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.Namespaces;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A program that measures the cost of idle streams. It opens many streams for writing, appends one record to each, and
 * prints the time taken and the memory per stream (live heap and pooled direct memory). It then appends to every stream
 * again, to prove that the writers were still open.
 *
 * <p>The arguments are the cluster's URI and the number of streams (10,000 by default). The cluster must run in another
 * process, such as {@code daybook dev}.
 */
public final class IdleStreams {
    // Limits concurrent operations, so that the queues of the metadata store stay bounded.
    private static final int PARALLELISM = 512;

    private final Namespace namespace;
    private final AtomicReferenceArray<@Nullable StreamWriter> writers;

    private IdleStreams(Namespace namespace, int count) {
        this.namespace = namespace;
        this.writers = new AtomicReferenceArray<>(count);
    }

    public static void main(String[] args) throws InterruptedException {
        Check.argument(args.length >= 1 && args.length <= 2, "usage: IdleStreams URI [COUNT]");
        int count = args.length == 2 ? Integer.parseInt(args[1]) : 10_000;
        try (Namespace namespace = Namespaces.connect(args[0]).join()) {
            new IdleStreams(namespace, count).run(System.out);
        }
    }

    private void run(PrintStream out) throws InterruptedException {
        int count = writers.length();
        // Warm up first, so that classes, compiled code, connections and buffer arenas are not counted as per-stream
        // memory.
        forEach(Math.min(count, 200), this::openWarmUp);
        Memory before = Memory.now();

        long startNanos = SystemClock.INSTANCE.nanos();
        forEach(count, this::open);
        double openSeconds = (SystemClock.INSTANCE.nanos() - startNanos) / 1e9;
        Memory after = Memory.now();
        out.printf(
                Locale.ROOT,
                "streams=%d openSeconds=%.2f opensPerS=%.0f heapBytesPerStream=%d directBytesPerStream=%d%n",
                count,
                openSeconds,
                count / openSeconds,
                (after.heap - before.heap) / count,
                (after.direct - before.direct) / count);

        startNanos = SystemClock.INSTANCE.nanos();
        forEach(count, this::append);
        out.printf(
                Locale.ROOT,
                "one append to each: %.2f s, all acknowledged%n",
                (SystemClock.INSTANCE.nanos() - startNanos) / 1e9);
        Memory afterAppend = Memory.now();
        out.printf(
                Locale.ROOT,
                "after the second append: heapBytesPerStream=%d directBytesPerStream=%d%n",
                (afterAppend.heap - before.heap) / count,
                (afterAppend.direct - before.direct) / count);

        startNanos = SystemClock.INSTANCE.nanos();
        forEach(count, i -> writer(i).close());
        out.printf(Locale.ROOT, "closed: %.2f s%n", (SystemClock.INSTANCE.nanos() - startNanos) / 1e9);
    }

    private CompletableFuture<?> openWarmUp(int i) {
        return createAndOpen("warm-up-", i)
                .thenCompose(writer -> writer.append(record()).thenCompose(done -> writer.close()));
    }

    private CompletableFuture<?> open(int i) {
        return createAndOpen("idle-", i).thenCompose(writer -> {
            writers.set(i, writer);
            return writer.append(record());
        });
    }

    private CompletableFuture<StreamWriter> createAndOpen(String prefix, int i) {
        String name = prefix + ProcessHandle.current().pid() + "-" + i;
        return namespace
                .create(name, StreamConfig.DEFAULT.withCodec(Codec.NONE))
                .thenCompose(stream -> stream.openWriter(WriterOptions.DEFAULT));
    }

    private CompletableFuture<AppendResult> append(int i) {
        return writer(i).append(record());
    }

    private StreamWriter writer(int i) {
        StreamWriter writer = writers.get(i);
        Check.state(writer != null, "stream %s is not open", i);
        return Objects.requireNonNull(writer);
    }

    private static LogRecord record() {
        return LogRecord.of(new byte[100]);
    }

    /**
     * Runs {@code step} for each index below {@code count} with bounded parallelism, and waits for all of them. Throws
     * the first failure.
     */
    private static void forEach(int count, Step step) throws InterruptedException {
        Semaphore permits = new Semaphore(PARALLELISM);
        AtomicReference<@Nullable Throwable> failed = new AtomicReference<>();
        for (int i = 0; i < count && failed.get() == null; i++) {
            permits.acquire();
            step.run(i).whenComplete((done, failure) -> {
                if (failure != null) {
                    failed.compareAndSet(null, failure);
                }
                permits.release();
            });
        }
        permits.acquire(PARALLELISM);
        Throwable first = failed.get();
        if (first != null) {
            throw new IllegalStateException("an operation on a stream failed: " + first.getMessage(), first);
        }
    }

    /** An asynchronous operation on the stream with the given index. */
    private interface Step {
        CompletableFuture<?> run(int i);
    }

    /** The bytes in use after a garbage collection. */
    private record Memory(long heap, long direct) {
        static Memory now() {
            MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
            memory.gc();
            // The second collection frees objects that only became unreachable during the first.
            memory.gc();
            return new Memory(
                    memory.getHeapMemoryUsage().getUsed(), Buffers.POOL.metric().usedDirectMemory());
        }
    }
}
