package io.daybook.bookie.server;

import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.base.seam.TransportException;
import io.netty.buffer.ByteBuf;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Accepts the connections to the bookie's port, and closes them immediately unless the bookie is serving.
 *
 * <p>The port is bound as the first step of startup, so that a second bookie on the same port fails before it touches
 * any directory. Clients can therefore connect before the bookie is ready. The gate rejects those connections, and also
 * the ones that arrive during shutdown.
 *
 * <p>Thread safety: may be called from any loop.
 */
final class ConnectionGate implements Transport.Acceptor {
    private final Set<Conn> open = ConcurrentHashMap.newKeySet();
    // Null while the gate is closed.
    private volatile @Nullable RequestDispatcher target;

    /** Passes new connections to {@code dispatcher} from now on. */
    void open(RequestDispatcher dispatcher) {
        target = dispatcher;
    }

    /** Closes all open connections, and rejects new ones. */
    void close() {
        target = null;
        open.forEach(Conn::close);
    }

    @Override
    public ConnHandler accept(Conn conn) {
        open.add(conn);
        RequestDispatcher dispatcher = target;
        if (dispatcher == null) {
            conn.close();
            return new TrackingHandler(new DiscardingHandler());
        }
        return new TrackingHandler(dispatcher.accept(conn));
    }

    @Override
    public void onRefused(HostPort peer, TransportException cause) {
        RequestDispatcher dispatcher = target;
        if (dispatcher != null) {
            dispatcher.onRefused(peer, cause);
        }
    }

    /** Wraps a handler in order to remove the connection from the set when it closes. */
    private final class TrackingHandler implements ConnHandler {
        private final ConnHandler handler;

        TrackingHandler(ConnHandler handler) {
            this.handler = handler;
        }

        @Override
        public void onFrame(Conn conn, ByteBuf frame) {
            handler.onFrame(conn, frame);
        }

        @Override
        public void onWritable(Conn conn, boolean writable) {
            handler.onWritable(conn, writable);
        }

        @Override
        public void onSecured(Conn conn) {
            handler.onSecured(conn);
        }

        @Override
        public void onClosed(Conn conn, @Nullable Throwable cause) {
            open.remove(conn);
            handler.onClosed(conn, cause);
        }
    }

    /** The handler of a rejected connection, which discards all frames. */
    private static final class DiscardingHandler implements ConnHandler {
        @Override
        public void onFrame(Conn conn, ByteBuf frame) {
            frame.release();
        }

        @Override
        public void onWritable(Conn conn, boolean writable) {}

        @Override
        public void onClosed(Conn conn, @Nullable Throwable cause) {}
    }
}
