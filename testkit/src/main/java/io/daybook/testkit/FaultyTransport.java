package io.daybook.testkit;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.base.seam.TransportException;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Wraps a bookie's transport so that a test can close the connections from clients. */
record FaultyTransport(Transport real, Faults faults) implements Transport {

    @Override
    public Promise<Listener> listen(HostPort at, Acceptor acceptor, Loop loop) {
        return real.listen(at, new TrackingAcceptor(acceptor, faults), loop);
    }

    @Override
    public Promise<Conn> connect(HostPort to, Loop loop, ConnHandler handler, Duration timeout) {
        return real.connect(to, loop, handler, timeout);
    }

    @Override
    public Promise<Conn> connect(Peer to, Loop loop, ConnHandler handler, Duration timeout) {
        return real.connect(to, loop, handler, timeout);
    }

    @Override
    public void close() {
        real.close();
    }

    /** Registers each accepted connection with {@link Faults}. */
    private record TrackingAcceptor(Acceptor acceptor, Faults faults) implements Acceptor {
        @Override
        public ConnHandler accept(Conn conn) {
            ConnHandler handler = acceptor.accept(conn);
            faults.opened(conn);
            return new TrackingHandler(handler, faults);
        }

        @Override
        public void onRefused(HostPort peer, TransportException why) {
            acceptor.onRefused(peer, why);
        }
    }

    /** Removes its connection from {@link Faults} when the connection closes. */
    private record TrackingHandler(ConnHandler handler, Faults faults) implements ConnHandler {
        @Override
        public void onFrame(Conn conn, ByteBuf frame) {
            handler.onFrame(conn, frame);
        }

        @Override
        public void onSecured(Conn conn) {
            handler.onSecured(conn);
        }

        @Override
        public void onWritable(Conn conn, boolean writable) {
            handler.onWritable(conn, writable);
        }

        @Override
        public void onClosed(Conn conn, @Nullable Throwable cause) {
            faults.closed(conn);
            handler.onClosed(conn, cause);
        }
    }
}
