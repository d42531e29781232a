package io.daybook.benchmarks.micro;

import io.daybook.ledger.DigestType;
import io.daybook.ledger.Password;
import io.daybook.ledger.digest.EntryDigest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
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

/** Measures adding a digest to an entry and verifying it, with a plain CRC32C computation as the baseline. */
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
public class DigestsBenchmark {

    @Param({"CRC32C", "CRC32", "HMAC", "DUMMY"})
    public DigestType type = DigestType.CRC32C;

    @Param("1024")
    public int size = 1024;

    private final ByteBufAllocator buffers = PooledByteBufAllocator.DEFAULT;
    private final CRC32C plainCrc = new CRC32C();

    private EntryDigest digest = EntryDigest.of(DigestType.CRC32C, Password.EMPTY);
    private ByteBuf payload = buffers.buffer(0);
    private ByteBuf packed = buffers.buffer(0);
    private int end;
    private long entry;

    @Setup
    public void pack() {
        digest = EntryDigest.of(type, Password.of("benchmark"));
        payload.release();
        packed.release();
        payload = Bytes.direct(size);
        packed = digest.pack(7, 41, 40, size, payload.retain(), buffers);
        end = packed.writerIndex();
    }

    @TearDown
    public void release() {
        payload.release();
        packed.release();
    }

    @Benchmark
    public int packEntry() {
        ByteBuf packedEntry = digest.pack(7, ++entry, entry - 1, entry * size, payload.retain(), buffers);
        int bytes = packedEntry.readableBytes();
        packedEntry.release();
        return bytes;
    }

    @Benchmark
    public long unpackEntry() {
        var unpacked = digest.unpack(7, 41, packed.retain());
        long id = unpacked.entryId();
        unpacked.close();
        packed.setIndex(0, end);
        return id;
    }

    @Benchmark
    public long plainCrc32c() {
        plainCrc.reset();
        plainCrc.update(packed.internalNioBuffer(0, end));
        return plainCrc.getValue();
    }
}
