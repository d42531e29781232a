package io.daybook.benchmarks.micro;

import io.daybook.ledger.protocol.AddOutcomes;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.RequestDecoder;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.ResponseDecoder;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.protocol.WireV3;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures the codecs for group adds of {@value #GROUP} entries, which Daybook clients send to Daybook bookies, and for
 * their responses. One operation is one entry.
 */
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
public class GroupCodecsBenchmark {
    static final int GROUP = 64;

    @Param("1024")
    public int size = 1024;

    private final ByteBufAllocator buffers = PooledByteBufAllocator.DEFAULT;
    private final RequestDecoder requests = new RequestDecoder();
    private final ResponseDecoder responses = new ResponseDecoder(true);

    private ByteBuf add = buffers.buffer(0);
    private ByteBuf response = buffers.buffer(0);
    private int end;

    @Setup
    public void encode() {
        add.release();
        response.release();
        ByteBuf entries = group(size, 0);
        add = WireV3.encode(new Request.GroupAdd(new Tag(Tag.V3, 77, 0), CodecsBenchmark.KEY, GROUP, entries), buffers);
        end = add.writerIndex();
        response = responseFrame();
    }

    @TearDown
    public void release() {
        add.release();
        response.release();
    }

    /** Decodes the request and iterates over its entries. */
    @Benchmark
    @OperationsPerInvocation(GROUP)
    public long decodeAdds() {
        Request.GroupAdd decoded = (Request.GroupAdd) requests.decode(add.retain());
        ByteBuf entries = decoded.entries();
        EntryGroup iterator = new EntryGroup(entries);
        long sum = 0;
        while (iterator.next()) {
            sum += entries.getLong(entries.readerIndex() + 8);
        }
        iterator.rewind();
        decoded.release();
        add.setIndex(0, end);
        return sum;
    }

    @Benchmark
    @OperationsPerInvocation(GROUP)
    public int encodeResponse() {
        ByteBuf frame = responseFrame();
        int bytes = frame.readableBytes();
        frame.release();
        return bytes;
    }

    @Benchmark
    @OperationsPerInvocation(GROUP)
    public Response decodeResponse() {
        Response decoded = responses.decode(response.retain());
        response.readerIndex(0);
        return decoded;
    }

    private ByteBuf responseFrame() {
        return WireV3.encode(
                new Response.GroupAdd(new Tag(Tag.V3, 77, 0), Status.OK, AddOutcomes.all(Status.OK, GROUP)), buffers);
    }

    /** Builds a group of length-prefixed entries of {@code size} bytes, with ids that start at {@code first}. */
    static ByteBuf group(int size, long first) {
        ByteBuf entries = PooledByteBufAllocator.DEFAULT.directBuffer(GROUP * (size + EntryGroup.LENGTH_SIZE));
        byte[] entry = Bytes.array(size);
        for (int i = 0; i < GROUP; i++) {
            entries.writeInt(size);
            int at = entries.writerIndex();
            entries.writeBytes(entry);
            entries.setLong(at, CodecsBenchmark.LEDGER).setLong(at + 8, first + i);
        }
        return entries;
    }
}
