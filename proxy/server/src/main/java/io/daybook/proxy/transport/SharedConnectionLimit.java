package io.daybook.proxy.transport;

import io.netty.channel.Channel;
import java.util.concurrent.Semaphore;

/** Limits the client connections of all of a proxy's ports together. Thread-safe. */
public final class SharedConnectionLimit {
    private final Semaphore free;

    /**
     * Creates a limit without any connections.
     *
     * @param max the largest number of open connections
     */
    public SharedConnectionLimit(int max) {
        this.free = new Semaphore(max);
    }

    /**
     * Counts a new connection until it closes, or closes it if the limit is reached.
     *
     * @param channel the accepted connection
     * @return whether the connection stays open
     */
    // Nothing depends on the outcome of the close.
    @SuppressWarnings("FutureReturnValueIgnored")
    public boolean admit(Channel channel) {
        if (!free.tryAcquire()) {
            channel.close();
            return false;
        }
        channel.closeFuture().addListener(closed -> free.release());
        return true;
    }
}
