package io.daybook.base.seam;

import io.daybook.base.Internal;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Receives the events of a connection, on its loop. If a method throws, the connection is closed.
 *
 * @hidden
 */
@Internal
public interface ConnHandler {

    /** Called for each complete frame, without its length prefix. The handler takes ownership of {@code frame}. */
    void onFrame(Conn conn, ByteBuf frame);

    /** Called when {@link Conn#writable()} changes. */
    void onWritable(Conn conn, boolean writable);

    /**
     * Called when the handshake after {@link Conn#secureAfter} has completed, and {@link Conn#identity()} is available.
     */
    default void onSecured(Conn conn) {}

    /** Called last, when the connection has closed. {@code cause} is null if either side closed it gracefully. */
    void onClosed(Conn conn, @Nullable Throwable cause);
}
