package io.daybook.proxy.kafka.server;

import io.daybook.proxy.kafka.api.ResponseRecords;
import io.daybook.proxy.kafka.server.Disconnect.Reason;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelProgressiveFuture;
import io.netty.channel.ChannelProgressiveFutureListener;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.ResponseHeader;

/**
 * Encodes responses directly into the buffers that the socket sends, and charges large ones to the memory budget for
 * responses until they are sent. The channel's water mark bounds the small ones.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
// A failed write closes the channel.
@SuppressWarnings("FutureReturnValueIgnored")
final class ResponseSender {
    private static final int FREE_BYTES = 4 << 10;

    private final Channel channel;
    private final MemoryBudget budget;
    private final Runnable evict;
    private boolean unflushed;

    /** @param disconnect closes the connection; called on any thread */
    ResponseSender(Channel channel, MemoryBudget budget, Consumer<Disconnect> disconnect) {
        this.channel = channel;
        this.budget = budget;
        this.evict = () -> disconnect.accept(
                new Disconnect(Reason.TIMEOUT, "the client did not read its response while memory was scarce"));
    }

    /** Queues a response until the next {@link #flush}. */
    void write(RequestHeader request, AbstractResponse response) {
        ByteBuf frame = encode(request, response);
        unflushed = true;
        if (frame.readableBytes() <= FREE_BYTES) {
            channel.write(frame, channel.voidPromise());
            return;
        }
        Reservation memory = budget.newReservation();
        memory.resize(frame.readableBytes());
        memory.awaitClient(evict);
        channel.write(frame, channel.newProgressivePromise().addListener(new ChannelProgressiveFutureListener() {
            @Override
            public void operationProgressed(ChannelProgressiveFuture write, long progress, long total) {
                memory.awaitClient(evict);
            }

            @Override
            public void operationComplete(ChannelProgressiveFuture write) {
                memory.close();
            }
        }));
    }

    /** Queues the empty frame that accepts a bare SASL token. */
    void writeEmptyFrame() {
        unflushed = true;
        channel.write(channel.alloc().ioBuffer(Integer.BYTES).writeInt(0), channel.voidPromise());
    }

    private ByteBuf encode(RequestHeader request, AbstractResponse response) {
        ResponseHeader header = request.toResponseHeader();
        ObjectSerializationCache cache = new ObjectSerializationCache();
        int size = header.data().size(cache, header.headerVersion())
                + response.data().size(cache, request.apiVersion());
        int total = Integer.BYTES + size;
        ByteBuf frame = channel.alloc().ioBuffer(total, total);
        try {
            ByteBufferAccessor output = new Output(frame.nioBuffer(0, total));
            output.writeInt(size);
            header.data().write(output, cache, header.headerVersion());
            response.data().write(output, cache, request.apiVersion());
            return frame.writerIndex(total);
        } catch (RuntimeException failure) {
            frame.release();
            throw failure;
        }
    }

    void flush() {
        if (unflushed) {
            unflushed = false;
            channel.flush();
        }
    }

    private static final class Output extends ByteBufferAccessor {
        Output(ByteBuffer frame) {
            super(frame);
        }

        @Override
        public void writeRecords(BaseRecords records) {
            if (records instanceof ResponseRecords batches) {
                batches.writeTo(buffer());
            } else {
                super.writeRecords(records);
            }
        }
    }
}
