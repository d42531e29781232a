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
    private static final int ANSWER_BYTES_MAX = 256;

    private final Consumer<Answer> listener;
    private @Nullable ByteBuf begun;
    private boolean told;

    /** The result of the request. */
    enum Answer {
        /** The bookie expects a TLS handshake. */
        ACCEPTED,
        /** The bookie continues in plaintext. */
        REFUSED,
        /** No valid response arrived, and the connection is unusable. */
        NONE
    }

    UpgradeRequest(Consumer<Answer> listener) {
        this.listener = listener;
    }

    @Override
    // A failed write closes the connection.
    @SuppressWarnings("FutureReturnValueIgnored")
    public void handlerAdded(ChannelHandlerContext context) {
        ByteBuf request = WireV3.encode(new Request.StartTls(new Tag(Tag.V3, 0, 0)), context.alloc());
        begun = context.alloc().buffer(ANSWER_BYTES_MAX);
        context.write(context.alloc().buffer(LENGTH_SIZE).writeInt(request.readableBytes()));
        context.writeAndFlush(request);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        ByteBuf received = begun;
        try {
            if (received == null || received.readableBytes() + in.readableBytes() > ANSWER_BYTES_MAX) {
                tell(context, Answer.NONE);
                return;
            }
            received.writeBytes(in);
            if (received.readableBytes() < LENGTH_SIZE) {
                return;
            }
            int missing = LENGTH_SIZE + received.getInt(received.readerIndex()) - received.readableBytes();
            if (missing < 0) {
                // Plaintext after the response could have been injected by an attacker.
                tell(context, Answer.NONE);
            } else if (missing == 0) {
                tell(context, read(received.skipBytes(LENGTH_SIZE)));
            }
        } finally {
            in.release();
        }
    }

    private static Answer read(ByteBuf frame) {
        try {
            Response response = WireV3.decodeResponse(frame.retainedSlice());
            if (response.operation() == Operation.START_TLS) {
                return response.status() == Status.OK ? Answer.ACCEPTED : Answer.REFUSED;
            }
            response.release();
            return Answer.NONE;
        } catch (MalformedFrameException noAnswer) {
            return Answer.NONE;
        }
    }

    private void tell(ChannelHandlerContext context, Answer answer) {
        if (!told) {
            told = true;
            context.pipeline().remove(this);
            listener.accept(answer);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (begun != null) {
            begun.release();
            begun = null;
        }
        if (!told) {
            told = true;
            listener.accept(Answer.NONE);
        }
    }
}
