package io.daybook.benchmarks.micro;

import io.daybook.bookie.storage.WriteCacheAccess;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** Measures a bookie's write cache: sequential puts that go round robin to the ledgers, and random gets. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(
        value = 1,
        jvmArgsAppend = {
            LoopThreads.CUSTOM_EXECUTOR,
            LoopThreads.EXECUTOR_CLASS,
            LoopThreads.OPEN_NIO,
            LoopThreads.NETTY_REFLECTION,
            LoopThreads.NO_LEAK_DETECTION
        })
public class WriteCacheBenchmark {
    private static final long CACHE_BYTES = 64 << 20;
    // The number of entries in the cache that get() reads from.
    private static final int CACHED_ENTRIES = 16_384;

    @Param("1024")
    public int size = 1024;

    @Param({"1", "1000"})
    public int ledgers = 1;

    private final ByteBufAllocator buffers = PooledByteBufAllocator.DEFAULT;
    private final SplittableRandom random = new SplittableRandom(7);
    private final WriteCacheAccess filling = new WriteCacheAccess(CACHE_BYTES);
    private final WriteCacheAccess full = new WriteCacheAccess(CACHE_BYTES);

    private ByteBuf body = buffers.buffer(0);
    private long next;

    @Setup
    public void fill() {
        body.release();
        body = Bytes.direct(size + 36);
        full.reset();
        for (int i = 0; i < CACHED_ENTRIES; i++) {
            if (!full.put(i % ledgers, i / ledgers, body)) {
                throw new AssertionError("the cache is full at entry " + i);
            }
        }
    }

    @TearDown
    public void release() {
        body.release();
    }

    @Benchmark
    public boolean put() {
        boolean fits = filling.put(next % ledgers, next / ledgers, body);
        if (!fits) {
            filling.reset();
            fits = filling.put(next % ledgers, next / ledgers, body);
        }
        next++;
        return fits;
    }

    @Benchmark
    public int get() {
        int at = random.nextInt(CACHED_ENTRIES);
        ByteBuf found = Objects.requireNonNull(full.get(at % ledgers, at / ledgers, buffers));
        int bytes = found.readableBytes();
        found.release();
        return bytes;
    }
}
