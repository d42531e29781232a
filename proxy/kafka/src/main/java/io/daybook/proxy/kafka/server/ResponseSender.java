package io.daybook.proxy.kafka.server;

import io.daybook.proxy.kafka.api.ResponseFrame;
import io.daybook.proxy.kafka.server.Disconnect.Reason;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.netty.channel.Channel;
import io.netty.channel.ChannelProgressiveFuture;
import io.netty.channel.ChannelProgressiveFutureListener;
import java.util.function.Consumer;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;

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
        ResponseFrame frame = ResponseFrame.encode(request, response, channel.alloc());
        unflushed = true;
        if (frame.heldBytes() <= FREE_BYTES) {
            frame.parts().forEach(part -> channel.write(part, channel.voidPromise()));
            return;
        }
        Reservation memory = budget.newReservation();
        memory.resize(frame.heldBytes());
        memory.awaitClient(evict);
        var listener = new ChannelProgressiveFutureListener() {
            private int unsent = frame.parts().size();

            @Override
            public void operationProgressed(ChannelProgressiveFuture write, long progress, long total) {
                memory.awaitClient(evict);
            }

            @Override
            public void operationComplete(ChannelProgressiveFuture write) {
                if (--unsent == 0) {
                    memory.close();
                }
            }
        };
        frame.parts()
                .forEach(part ->
                        channel.write(part, channel.newProgressivePromise().addListener(listener)));
    }

    /** Queues a SASL message without a response header. */
    void writeBare(byte[] message) {
        unflushed = true;
        channel.write(
                channel.alloc()
                        .ioBuffer(Integer.BYTES + message.length)
                        .writeInt(message.length)
                        .writeBytes(message),
                channel.voidPromise());
    }

    void flush() {
        if (unflushed) {
            unflushed = false;
            channel.flush();
        }
    }
}
