package io.daybook.base.seam;

import io.daybook.base.Internal;
import io.daybook.base.exec.Loop;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * One connection. All methods are for its loop only, but {@link #close()}, {@link #loop()} and {@link #peer()}.
 *
 * @hidden
 */
@Internal
public interface Conn {

    /** The loop that owns this connection. */
    Loop loop();

    /** The other side's address. */
    HostPort peer();

    /**
     * Sends one frame of these bytes; the length is put before it. Takes {@code frame} over. Output is flushed at the end of
     * the loop's pass. After the connection has closed the buffer is released and nothing happens.
     */
    void send(ByteBuf frame);

    /**
     * Sends one frame of two parts, {@code head} then {@code body}; takes both over. Spares the caller from joining a header of its own
     * with bytes it shares with other connections.
     */
    void send(ByteBuf head, ByteBuf body);

    /** False while more is queued for the peer than it takes off; see {@link ConnHandler#onWritable}. */
    boolean writable();

    /** Bytes handed to {@link #send} that the operating system has not taken yet. */
    long queuedBytes();

    /** Stops or resumes reading from the peer: back-pressure towards it. Frames already read may still be delivered. */
    void reading(boolean on);

    /** Who the peer has proved to be by its certificate, such as {@code client/app}; null if it has shown none. */
    default @Nullable String identity() {
        return null;
    }

    /**
     * Sends {@code last} as the last frame in clear and takes it over; from the peer's next byte on TLS is expected, and {@link ConnHandler#onSecured} follows. False,
     * with {@code last} released and nothing sent, if this connection cannot change to TLS, or has done so already.
     */
    default boolean secureAfter(ByteBuf last) {
        last.release();
        return false;
    }

    /** From the next frame on, takes none of more than {@code bytes}, its length included; the transport's own limit holds in any case. */
    default void frameBytesMax(int bytes) {}

    /** Closes; {@link ConnHandler#onClosed} follows on the loop. Safe from any thread; closing twice is harmless. */
    void close();
}
