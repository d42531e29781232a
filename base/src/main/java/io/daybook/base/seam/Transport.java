package io.daybook.base.seam;

import io.daybook.base.Internal;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.time.Duration;

/**
 * Opens connections that carry frames between processes. A frame is a 4-byte big-endian length followed by that many
 * bytes. Frames on a connection are delivered in order.
 *
 * <p>The maximum frame size, which includes the length prefix, is set when the transport is created. A frame that is
 * too large, or whose length is zero or negative, closes the connection as soon as its length has been read.
 *
 * @hidden
 */
@Internal
public interface Transport extends AutoCloseable {

    /**
     * Starts to accept connections at {@code at}. Each connection is assigned to one of the transport's loops, on which
     * {@code acceptor} creates its handler. The promise completes on {@code loop}, and fails with
     * {@link TransportException} if the address cannot be bound.
     */
    Promise<Listener> listen(HostPort at, Acceptor acceptor, Loop loop);

    /**
     * Opens a connection that belongs to {@code loop}. The handler is called, and the promise completes, on that loop.
     * Fails with {@link TransportException} if no connection is established within {@code timeout}.
     */
    Promise<Conn> connect(HostPort to, Loop loop, ConnHandler handler, Duration timeout);

    /**
     * Opens a connection to a specific bookie. A transport with TLS verifies the bookie's identity. A transport without
     * TLS, such as the simulator's, just connects to the address.
     *
     * @see #connect(HostPort, Loop, ConnHandler, Duration)
     */
    default Promise<Conn> connect(Peer to, Loop loop, ConnHandler handler, Duration timeout) {
        return connect(to.address(), loop, handler, timeout);
    }

    /**
     * A bookie to connect to.
     *
     * @param id the bookie's id, which must match its certificate if that contains an id
     * @param tls whether the bookie accepts only TLS, starting with the first byte
     * @hidden
     */
    record Peer(HostPort address, String id, boolean tls) {}

    /** Closes all listeners and connections, and waits until they are closed. */
    @Override
    void close();

    /**
     * Creates the handlers of accepted connections.
     *
     * @hidden
     */
    interface Acceptor {

        /** Returns the handler for a new connection. Called on the connection's loop, before any frame is delivered. */
        ConnHandler accept(Conn conn);

        /**
         * Called on the connection's loop when the transport rejects a peer before {@link #accept}, for example because
         * it has no valid certificate.
         */
        default void onRefused(HostPort peer, TransportException reason) {}
    }

    /**
     * A listening socket.
     *
     * @hidden
     */
    interface Listener {

        /** Returns the bound address, with the actual port. */
        HostPort address();

        /** Stops accepting connections. Existing connections stay open. Thread-safe. */
        void close();
    }
}
