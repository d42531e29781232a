package io.daybook.benchmarks.micro;

import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.RequestDecoder;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.ResponseDecoder;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.protocol.WireV2;
import io.daybook.ledger.protocol.WireV3;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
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

/** Measures encoding and decoding of add requests and their responses, in both versions of the wire protocol. */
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
public class CodecsBenchmark {
    static final byte[] KEY = Bytes.array(20);
    static final long LEDGER = 1234;

    @Param({"V2", "V3"})
    public String wire = "V3";

    @Param("1024")
    public int size = 1024;

    private final ByteBufAllocator buffers = PooledByteBufAllocator.DEFAULT;
    private final RequestDecoder requests = new RequestDecoder();

    private boolean v3;
    private ResponseDecoder responses = new ResponseDecoder(true);
    private ByteBuf add = buffers.buffer(0);
    private ByteBuf response = buffers.buffer(0);
    private int end;
    private long entry;

    @Setup
    public void encode() {
        v3 = wire.equals("V3");
        responses = new ResponseDecoder(v3);
        add.release();
        response.release();
        add = addFrame(v3, size, buffers);
        end = add.writerIndex();
        response = encodeResponse(v3, 77, 1 << 20, buffers);
    }

    @TearDown
    public void release() {
        add.release();
        response.release();
    }

    /** Encodes only the head of the frame, because the body is sent without copying. */
    @Benchmark
    public int encodeAdd() {
        ByteBuf head = encodeAddHead(v3, ++entry, size, buffers);
        int bytes = head.readableBytes();
        head.release();
        return bytes;
    }

    @Benchmark
    public long decodeAdd() {
        Request.Add decoded = (Request.Add) requests.decode(add.retain());
        long id = decoded.entryId();
        decoded.release();
        add.setIndex(0, end);
        return id;
    }

    @Benchmark
    public int encodeResponse() {
        ByteBuf frame = encodeResponse(v3, ++entry, entry, buffers);
        int bytes = frame.readableBytes();
        frame.release();
        return bytes;
    }

    @Benchmark
    public Response decodeResponse() {
        Response decoded = responses.decode(response.retain());
        response.readerIndex(0);
        return decoded;
    }

    static ByteBuf encodeAddHead(boolean v3, long entry, int size, ByteBufAllocator buffers) {
        return v3
                ? WireV3.encodeAddHead(new Tag(Tag.V3, entry, 0), LEDGER, entry, KEY, size, false, false, buffers)
                : WireV2.encodeAddHead(KEY, false, buffers);
    }

    /** Returns a complete add frame in one buffer, as a bookie receives it. */
    static ByteBuf addFrame(boolean v3, int size, ByteBufAllocator buffers) {
        ByteBuf head = encodeAddHead(v3, 1 << 20, size, buffers);
        ByteBuf frame = buffers.directBuffer(head.readableBytes() + size).writeBytes(head);
        head.release();
        int body = frame.writerIndex();
        frame.writeBytes(Bytes.array(size));
        frame.setLong(body, LEDGER).setLong(body + 8, 1 << 20);
        return frame;
    }

    static ByteBuf encodeResponse(boolean v3, long txn, long entry, ByteBufAllocator buffers) {
        Tag tag = v3 ? new Tag(Tag.V3, txn, 0) : Tag.V2;
        Response response = new Response.Add(tag, Status.OK, LEDGER, entry);
        return v3 ? WireV3.encode(response, buffers) : WireV2.encode(response, buffers);
    }
}
