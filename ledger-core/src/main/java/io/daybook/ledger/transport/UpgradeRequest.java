package io.daybook.ledger.transport;

import io.daybook.ledger.protocol.MalformedFrameException;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.protocol.WireV3;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A channel handler that sends BookKeeper's STARTTLS request to a bookie, reports the response, and then removes
 * itself. It owns the partially received response.
 */
final class UpgradeRequest extends ChannelInboundHandlerAdapter {
    private static final int LENGTH_SIZE = 4;
    // The response consists only of a header and a status.
    private static final int RESPONSE_BYTES_MAX = 256;

    private final Consumer<Result> listener;
    private @Nullable ByteBuf partial;
    private boolean notified;

    /** The result of the request. */
    enum Result {
        /** The bookie expects a TLS handshake. */
        ACCEPTED,
        /** The bookie continues in plaintext. */
        REFUSED,
        /** No valid response arrived, and the connection is unusable. */
        NONE
    }

    UpgradeRequest(Consumer<Result> listener) {
        this.listener = listener;
    }

    @Override
    // A failed write closes the connection.
    @SuppressWarnings("FutureReturnValueIgnored")
    public void handlerAdded(ChannelHandlerContext context) {
        ByteBuf request = WireV3.encode(new Request.StartTls(new Tag(Tag.V3, 0, 0)), context.alloc());
        partial = context.alloc().buffer(RESPONSE_BYTES_MAX);
        context.write(context.alloc().buffer(LENGTH_SIZE).writeInt(request.readableBytes()));
        context.writeAndFlush(request);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        ByteBuf received = partial;
        try {
            if (received == null || received.readableBytes() + in.readableBytes() > RESPONSE_BYTES_MAX) {
                finish(context, Result.NONE);
                return;
            }
            received.writeBytes(in);
            if (received.readableBytes() < LENGTH_SIZE) {
                return;
            }
            int missing = LENGTH_SIZE + received.getInt(received.readerIndex()) - received.readableBytes();
            if (missing < 0) {
                // Plaintext after the response could have been injected by an attacker.
                finish(context, Result.NONE);
            } else if (missing == 0) {
                finish(context, read(received.skipBytes(LENGTH_SIZE)));
            }
        } finally {
            in.release();
        }
    }

    private static Result read(ByteBuf frame) {
        try {
            Response response = WireV3.decodeResponse(frame.retainedSlice());
            if (response.operation() == Operation.START_TLS) {
                return response.status() == Status.OK ? Result.ACCEPTED : Result.REFUSED;
            }
            response.release();
            return Result.NONE;
        } catch (MalformedFrameException malformed) {
            return Result.NONE;
        }
    }

    private void finish(ChannelHandlerContext context, Result result) {
        if (!notified) {
            notified = true;
            context.pipeline().remove(this);
            listener.accept(result);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (partial != null) {
            partial.release();
            partial = null;
        }
        if (!notified) {
            notified = true;
            listener.accept(Result.NONE);
        }
    }
}
