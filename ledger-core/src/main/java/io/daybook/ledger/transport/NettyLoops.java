package io.daybook.ledger.transport;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.base.exec.FailureHandler;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Threads;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.Clock;
import io.daybook.base.time.Deadline;
import io.daybook.base.time.SystemClock;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The network event loops of a process. They use epoll if it is available, and Java NIO otherwise. Transports that use
 * them must be closed first.
 *
 * @hidden
 */
@Internal
public final class NettyLoops implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NettyLoops.class);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);

    private final MultiThreadIoEventLoopGroup group;
    private final List<NettyLoop> all;
    private final Loops loops;

    private NettyLoops(MultiThreadIoEventLoopGroup group, List<NettyLoop> all) {
        this.group = group;
        this.all = all;
        this.loops = new Loops(List.<Loop>copyOf(all));
    }

    /** Starts {@code count} loops named {@code name-0}, {@code name-1} and so on, whose failures are logged. */
    public static NettyLoops start(String name, int count, Clock clock) {
        return start(name, count, clock, FailureHandler.logging());
    }

    /**
     * Starts {@code count} loops named {@code name-0}, {@code name-1} and so on. {@code failures} receives any
     * exception that stops a loop.
     */
    public static NettyLoops start(String name, int count, Clock clock, FailureHandler failures) {
        Check.argument(count >= 1, "at least one loop is needed, not %d", count);
        IoHandlerFactory io = Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        var group = new FairEventLoop.Group(count, Threads.factory(name, failures), io);
        List<NettyLoop> all = new ArrayList<>();
        for (EventExecutor executor : group) {
            FairEventLoop events = (FairEventLoop) executor;
            NettyLoop loop = new NettyLoop(name + "-" + all.size(), clock, failures, events);
            events.onEnd(loop::onTerminated);
            all.add(loop);
        }
        return new NettyLoops(group, List.copyOf(all));
    }

    /** Returns the loops over which ledgers and streams are distributed. */
    public Loops loops() {
        return loops;
    }

    /** Registers a counter {@code name} with the CPU time of each loop in milliseconds, tagged with its number. */
    public void registerCpuTime(Metrics metrics, String name) {
        int index = 0;
        for (EventExecutor executor : group) {
            metrics.counter(name, ((FairEventLoop) executor).cpuTime()::millis, "loop", Integer.toString(index++));
        }
    }

    /**
     * Stops the loops after their queued tasks have run, and waits for their threads. If a callback blocks a loop, this
     * gives up after a few seconds and logs a warning. Must not be called on one of the loops.
     */
    @Override
    // The termination futures are awaited instead.
    @SuppressWarnings("FutureReturnValueIgnored")
    public void close() {
        Check.state(!inAnyLoop(), "a loop of %s cannot wait for its own termination", all);
        group.shutdownGracefully(0, SHUTDOWN_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        Deadline deadline = Deadline.after(SystemClock.INSTANCE, SHUTDOWN_TIMEOUT.plusSeconds(1));
        for (NettyLoop loop : all) {
            long nanos = Math.max(0, deadline.remainingNanos(SystemClock.INSTANCE));
            if (!loop.events().terminationFuture().awaitUninterruptibly(nanos, TimeUnit.NANOSECONDS)) {
                Throwable stack = new Throwable("current stack of " + loop.name());
                stack.setStackTrace(loop.events().threadProperties().stackTrace());
                LOG.warn(
                        "{} does not stop because a callback on it has not returned; do not block in callbacks, or run them on your own executor",
                        loop.name(),
                        stack);
            }
        }
    }

    /** Starts stopping the loops without waiting. Unlike {@link #close}, this may be called on one of the loops. */
    public void shutDown() {
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS);
    }

    /** Returns a bootstrap for a server whose connections are assigned to the loops in turn. */
    public ServerBootstrap newServerBootstrap() {
        return new ServerBootstrap().group(group).channel(serverChannelType());
    }

    /** Returns the loop of a connection that a server of {@link #newServerBootstrap} has accepted. */
    public Loop loopOf(Channel connection) {
        return of(connection.eventLoop());
    }

    /** Returns whether the current thread is one of the loops. */
    boolean inAnyLoop() {
        for (NettyLoop loop : all) {
            if (loop.inLoop()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the loop that accepts connections. */
    NettyLoop first() {
        return all.get(0);
    }

    /** Returns the group that assigns accepted connections to the loops in turn. */
    EventLoopGroup group() {
        return group;
    }

    /** Returns the loop that wraps {@code events}. */
    NettyLoop of(EventLoop events) {
        for (NettyLoop loop : all) {
            if (loop.events() == events) {
                return loop;
            }
        }
        throw new IllegalStateException("a connection belongs to a loop that is not one of " + all);
    }

    static Class<? extends Channel> channelType() {
        return Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    static Class<? extends ServerChannel> serverChannelType() {
        return Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }
}
