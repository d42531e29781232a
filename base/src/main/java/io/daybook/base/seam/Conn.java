package io.daybook.base.seam;

import io.daybook.base.Internal;
import io.daybook.base.exec.Loop;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A connection that carries frames. Its methods must be called on its loop, except {@link #close()}, {@link #loop()}
 * and {@link #peer()}.
 *
 * @hidden
 */
@Internal
public interface Conn {

    /** Returns the loop that owns this connection. */
    Loop loop();

    /** Returns the remote address. */
    HostPort peer();

    /**
     * Sends one frame with a length prefix, and takes ownership of {@code frame}. Output is flushed at the end of the
     * loop's current pass. If the connection is closed, the buffer is just released.
     */
    void send(ByteBuf frame);

    /**
     * Sends {@code head} followed by {@code body} as one frame, and takes ownership of both. This lets the caller share
     * a body between connections without copying it.
     */
    void send(ByteBuf head, ByteBuf body);

    /** Returns whether {@link #send(ByteBuf, FileRanges)} is supported, which it is not with TLS. */
    default boolean sendsFiles() {
        return false;
    }

    /**
     * Sends {@code head} followed by {@code body} as one frame, and takes ownership of both. Closes the connection
     * unless it {@link #sendsFiles}.
     */
    default void send(ByteBuf head, FileRanges body) {
        head.release();
        body.release();
        close();
    }

    /** Returns false while the outbound buffer is full; see {@link ConnHandler#onWritable}. */
    boolean writable();

    /** Returns the number of bytes that were passed to {@link #send} but not yet written to the socket. */
    long queuedBytes();

    /** Resumes or pauses reading, to apply back-pressure. Frames that were already read may still be delivered. */
    void reading(boolean on);

    /** Returns the identity from the peer's certificate, such as {@code client/app}, or null if there is none. */
    default @Nullable String identity() {
        return null;
    }

    /** Returns why the peer's certificate has no identity, or null if it has one or the peer presented none. */
    default @Nullable String identityProblem() {
        return null;
    }

    /**
     * Sends {@code last} as the last plaintext frame, and upgrades the connection to TLS (STARTTLS). The peer's next
     * bytes must start the handshake, after which {@link ConnHandler#onSecured} is called. Takes ownership of
     * {@code last}.
     *
     * @return false, without sending anything, if the connection does not support TLS or already uses it
     */
    default boolean secureAfter(ByteBuf last) {
        last.release();
        return false;
    }

    /**
     * Limits the size of later inbound frames, including the length prefix. The transport's own limit still applies.
     */
    default void frameBytesMax(int bytes) {}

    /**
     * Closes the connection, after which {@link ConnHandler#onClosed} is called on the loop. Thread-safe and
     * idempotent.
     */
    void close();
}
