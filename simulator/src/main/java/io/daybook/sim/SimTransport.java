package io.daybook.sim;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.base.seam.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The {@link Transport} of one simulated process. It opens connections over the {@link SimNetwork}. */
public final class SimTransport implements Transport {
    static final int FRAME_SIZE_MAX = 5 << 20;
    private static final long SYN_RETRY_NANOS = 1_000_000_000L;

    private final SimWorld world;
    private final SimNode node;
    private final SimProcess process;
    private final int frameSizeMax;
    private final @Nullable Loops accepting;
    private final List<SimListener> listeners = new ArrayList<>();
    private boolean closed;

    SimTransport(SimWorld world, SimNode node, SimProcess process, int frameSizeMax, @Nullable Loops accepting) {
        this.world = world;
        this.node = node;
        this.process = process;
        this.frameSizeMax = frameSizeMax;
        this.accepting = accepting;
    }

    @Override
    public Promise<Listener> listen(HostPort at, Acceptor acceptor, Loop loop) {
        Promise<Listener> promise = loop.promise();
        Loops loops = accepting == null ? new Loops(List.of(loop)) : accepting;
        ((SimLoop) loop).executeIfAlive(() -> {
            SimListener listener = new SimListener(node, this, at, acceptor, loops);
            HostPort bound = closed ? null : world.network().bind(node, at, listener);
            if (bound == null) {
                promise.completeExceptionally(new TransportException(
                        closed
                                ? "cannot listen at %s: the transport is closed".formatted(at)
                                : "cannot listen at %s: the address is in use; choose another port".formatted(at),
                        null));
                return;
            }
            listener.bound(bound);
            listeners.add(listener);
            world.note(node.name(), "listen", bound.port(), 0);
            promise.complete(listener);
        });
        return promise;
    }

    @Override
    public Promise<Conn> connect(HostPort to, Loop loop, ConnHandler handler, Duration timeout) {
        Check.argument(!timeout.isNegative(), "the timeout must not be negative, but is %s", timeout);
        Promise<Conn> promise = loop.promise();
        SimLoop owner = (SimLoop) loop;
        SimNode target = world.network().resolve(to.host(), node);
        if (closed || !process.alive()) {
            fail(promise, owner, "cannot connect to %s: the transport is closed".formatted(to));
        } else if (target == null) {
            fail(promise, owner, "cannot connect to %s: there is no host of that name".formatted(to));
        } else {
            new Attempt(to, owner, handler, target, promise, timeout).start();
        }
        return promise;
    }

    @Override
    public void close() {
        closed = true;
        List.copyOf(listeners).forEach(SimListener::close);
        listeners.clear();
        for (SimConn conn : world.network().connections()) {
            if (conn.transport() == this) {
                conn.close();
            }
        }
    }

    SimNode node() {
        return node;
    }

    SimProcess process() {
        return process;
    }

    int frameSizeMax() {
        return frameSizeMax;
    }

    boolean isClosed() {
        return closed;
    }

    private static void fail(Promise<Conn> promise, SimLoop loop, String message) {
        loop.executeIfAlive(() -> promise.completeExceptionally(new TransportException(message, null)));
    }

    /**
     * One connection attempt: a handshake request and its response. The request is retransmitted every second while the
     * link is cut or the target is powered off.
     */
    private final class Attempt {
        private final HostPort to;
        private final SimLoop loop;
        private final ConnHandler handler;
        private final SimNode target;
        private final Promise<Conn> promise;
        private final Duration timeout;
        private final SimLink requestLink;
        private final SimLink responseLink;
        private @Nullable SimEvent timeoutEvent;
        private boolean finished;
        private @Nullable SimConn connection;

        Attempt(
                HostPort to,
                SimLoop loop,
                ConnHandler handler,
                SimNode target,
                Promise<Conn> promise,
                Duration timeout) {
            this.to = to;
            this.loop = loop;
            this.handler = handler;
            this.target = target;
            this.promise = promise;
            this.timeout = timeout;
            this.requestLink = world.network().link(node.name(), target.name());
            this.responseLink = world.network().link(target.name(), node.name());
        }

        void start() {
            timeoutEvent = world.after(timeout.toNanos(), true, this::timedOut);
            world.after(requestLink.delay(), false, this::arrive);
        }

        private void arrive() {
            if (finished || !process.alive()) {
                return;
            }
            if (requestLink.isCut() || target.poweredOff()) {
                world.after(SYN_RETRY_NANOS, true, this::arrive);
                return;
            }
            SimListener listener = world.network().listener(target, to.port());
            if (listener == null || listener.transport().isClosed()) {
                world.after(responseLink.delay(), false, this::refused);
                return;
            }
            world.note(requestLink.name(), "connect", to.port(), 0);
            SimConn clientEnd = new SimConn(world, SimTransport.this, loop, to);
            SimConn serverEnd = new SimConn(
                    world,
                    listener.transport(),
                    listener.nextLoop(),
                    new HostPort(node.name(), world.network().freshPort()));
            clientEnd.join(serverEnd, requestLink);
            serverEnd.join(clientEnd, responseLink);
            connection = clientEnd;
            world.network().opened(clientEnd);
            world.network().opened(serverEnd);
            serverEnd.accept(listener.acceptor());
            respond();
        }

        private void respond() {
            if (responseLink.isCut()) {
                responseLink.whenUp(this::respond);
            } else {
                world.after(responseLink.delay(), false, this::connected);
            }
        }

        private void connected() {
            if (finished) {
                return;
            }
            if (responseLink.isCut()) {
                responseLink.whenUp(this::respond);
                return;
            }
            end();
            SimConn conn = Objects.requireNonNull(connection);
            if (closed || conn.isClosed()) {
                conn.died(false);
                fail(promise, loop, "cannot connect to %s: the connection was closed at once".formatted(to));
                return;
            }
            loop.executeIfAlive(() -> {
                promise.complete(conn);
                conn.start(handler);
            });
        }

        private void end() {
            finished = true;
            world.remove(Objects.requireNonNull(timeoutEvent));
        }

        private void refused() {
            if (!finished) {
                end();
                fail(promise, loop, "cannot connect to %s: connection refused".formatted(to));
            }
        }

        private void timedOut() {
            if (!finished) {
                finished = true;
                if (connection != null) {
                    connection.died(false);
                }
                fail(promise, loop, "cannot connect to %s: no answer within %s".formatted(to, timeout));
            }
        }
    }
}
