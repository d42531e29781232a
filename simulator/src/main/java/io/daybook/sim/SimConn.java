package io.daybook.sim;

import io.daybook.base.error.Check;
import io.daybook.base.error.DaybookException;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.base.seam.TransportException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One end of a simulated connection. It owns the frames that have arrived but have not been passed to the handler yet.
 */
final class SimConn implements Conn {
    private final SimWorld world;
    private final SimTransport transport;
    private final SimLoop loop;
    private final HostPort peer;
    private final ArrayDeque<SimPipe.Segment> inbox = new ArrayDeque<>();
    private @Nullable SimConn other;
    private @Nullable SimPipe out;
    private @Nullable ConnHandler handler;
    private boolean reading = true;
    private boolean delivering;
    private boolean closed;
    private boolean closeNotified;

    SimConn(SimWorld world, SimTransport transport, SimLoop loop, HostPort peer) {
        this.world = world;
        this.transport = transport;
        this.loop = loop;
        this.peer = peer;
    }

    void join(SimConn other, SimLink link) {
        this.other = other;
        this.out = new SimPipe(world, link, this, other);
    }

    private SimConn other() {
        return Objects.requireNonNull(other, "the connection has not been joined");
    }

    private SimPipe out() {
        return Objects.requireNonNull(out, "the connection has not been joined");
    }

    /** Obtains the handler of the accepting end from {@code acceptor}. */
    void accept(Transport.Acceptor acceptor) {
        loop.executeIfAlive(() -> {
            if (!closed) {
                start(acceptor.accept(this));
            }
        });
    }

    /** Starts delivering frames to {@code handler}. */
    void start(ConnHandler handler) {
        this.handler = handler;
        if (closed) {
            notifyClosed(null);
        } else {
            deliverSoon();
        }
    }

    @Override
    public SimLoop loop() {
        return loop;
    }

    @Override
    public HostPort peer() {
        return peer;
    }

    @Override
    public void send(ByteBuf frame) {
        Check.state(loop.inLoop(), "send must be called on %s", loop);
        if (!closed && transport.process().alive()) {
            ByteBuf copy = world.allocator().heapBuffer(Math.max(1, frame.readableBytes()));
            // The peer gets a copy, so it does not see later changes to the sender's buffer.
            copy.writeBytes(frame);
            out().send(copy);
        }
        frame.release();
    }

    @Override
    public void send(ByteBuf head, ByteBuf body) {
        Check.state(loop.inLoop(), "send must be called on %s", loop);
        if (!closed && transport.process().alive()) {
            ByteBuf copy = world.allocator().heapBuffer(Math.max(1, head.readableBytes() + body.readableBytes()));
            copy.writeBytes(head, head.readerIndex(), head.readableBytes());
            copy.writeBytes(body, body.readerIndex(), body.readableBytes());
            out().send(copy);
        }
        head.release();
        body.release();
    }

    @Override
    public boolean writable() {
        return !closed && out().writable();
    }

    @Override
    public long queuedBytes() {
        return out().queuedBytes();
    }

    @Override
    public void reading(boolean on) {
        reading = on;
        if (on) {
            deliverSoon();
        }
    }

    @Override
    public void close() {
        if (!closed && transport.process().alive()) {
            out().sendEnd();
            finish(null);
        }
    }

    @Override
    public String toString() {
        return transport.node() + " to " + peer;
    }

    // ---- for the network

    SimNode node() {
        return transport.node();
    }

    SimNode peerNode() {
        return other().node();
    }

    SimTransport transport() {
        return transport;
    }

    boolean isClosed() {
        return closed;
    }

    void arrived(SimPipe.Segment segment) {
        inbox.add(segment);
        deliverSoon();
    }

    void notifyWritable(boolean writable) {
        loop.executeIfAlive(() -> {
            ConnHandler current = handler;
            if (!closed && current != null) {
                call(() -> current.onWritable(this, writable));
            }
        });
    }

    /** Closes this end with an I/O error. */
    void fail(String reason) {
        if (!closed) {
            out().drop();
            finish(new IOException(reason + ": " + this));
        }
    }

    /** Sends a reset in response to a frame that arrived after this end was closed. */
    void respondWithReset() {
        if (!node().poweredOff()) {
            out().sendReset();
        }
    }

    /** Closes this end without notifying the handler, because the process died or the connection was never used. */
    void died(boolean poweredOff) {
        if (!closed) {
            closed = true;
            releaseInbox();
            if (poweredOff) {
                out().drop();
            } else if (world.chaos().flip()) {
                // The operating system still delivers the data that the process had already written.
                out().endUnsent();
            } else {
                out().drop();
                out().sendReset();
            }
        }
    }

    // ---- on the loop

    private void deliverSoon() {
        if (!delivering && reading && !closed && handler != null && !inbox.isEmpty()) {
            delivering = true;
            loop.executeIfAlive(this::deliver);
        }
    }

    private void deliver() {
        delivering = false;
        // One read from a socket may return several frames.
        int frames = 1 + world.schedule().below(8);
        while (frames-- > 0 && reading && !closed && !inbox.isEmpty()) {
            ByteBuf frame = inbox.poll().frame();
            if (frame == null) {
                out().drop();
                finish(null);
            } else {
                onFrame(frame);
            }
        }
        deliverSoon();
    }

    private void onFrame(ByteBuf frame) {
        int size = frame.readableBytes();
        other().out().consumed(size);
        if (size == 0 || size + 4 > transport.frameSizeMax()) {
            frame.release();
            abort(new TransportException(
                    "%s announced a frame of %d bytes; from 1 to %d are allowed"
                            .formatted(peer, size, transport.frameSizeMax() - 4),
                    null));
            return;
        }
        call(() -> Objects.requireNonNull(handler).onFrame(this, frame));
    }

    /** Runs a handler callback. A {@link DaybookException} closes the connection; any other exception fails the run. */
    private void call(Runnable step) {
        try {
            step.run();
        } catch (DaybookException refused) {
            abort(refused);
        }
    }

    private void abort(Throwable cause) {
        if (!closed) {
            out().drop();
            out().sendReset();
            finish(cause);
        }
    }

    private void finish(@Nullable Throwable cause) {
        closed = true;
        releaseInbox();
        loop.executeIfAlive(() -> notifyClosed(cause));
    }

    private void notifyClosed(@Nullable Throwable cause) {
        if (handler != null && !closeNotified) {
            closeNotified = true;
            handler.onClosed(this, cause);
        }
    }

    private void releaseInbox() {
        for (SimPipe.Segment segment : inbox) {
            if (segment.frame() != null) {
                segment.frame().release();
            }
        }
        inbox.clear();
    }
}
