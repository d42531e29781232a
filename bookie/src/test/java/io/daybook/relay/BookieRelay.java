package io.daybook.relay;

import io.daybook.base.error.Check;
import io.daybook.base.exec.FailureHandler;
import io.daybook.base.exec.Threads;
import io.daybook.base.seam.HostPort;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * A TCP relay that injects network faults between clients and one bookie. It listens on a loopback port and forwards
 * each connection to the bookie, frame by frame. Each frame is offered to the matching rules in the order of their
 * creation, until one consumes it. A frame that no rule consumes is forwarded unchanged.
 *
 * <p>The relay cannot decode TLS connections.
 *
 * <p>Thread safety: the public methods may be called from any thread except the relay's event loop, and have taken
 * effect when they return.
 */
public final class BookieRelay implements AutoCloseable {
    private static final long HELD_BYTES_MAX = 64 << 20;
    // Small, so that a bandwidth limit soon causes back-pressure on the sender.
    private static final int RECEIVE_BUFFER_BYTES = 64 << 10;

    private final HostPort bookie;
    private final MultiThreadIoEventLoopGroup group;
    private final PooledByteBufAllocator allocator = new PooledByteBufAllocator(true, 0, 1, 8192, 9);
    private final Channel listener;

    // This field and the following ones are confined to the event loop.
    private final List<Rule> rules = new ArrayList<>();
    private final Set<RelayedConnection> openConnections = new LinkedHashSet<>();
    private final Map<Direction, LinkSpeed> speeds = new EnumMap<>(Direction.class);
    private final Map<Direction, Chunking> chunkings = new EnumMap<>(Direction.class);
    private final Map<Direction, Long> busyUntilNanos = new EnumMap<>(Direction.class);
    private final Set<Direction> silent = EnumSet.noneOf(Direction.class);
    private long heldBytes;

    private BookieRelay(HostPort bookie) {
        this.bookie = bookie;
        this.group = new MultiThreadIoEventLoopGroup(
                1, Threads.factory("relay-" + bookie.port(), FailureHandler.logging()), NioIoHandler.newFactory());
        for (Direction direction : Direction.values()) {
            speeds.put(direction, LinkSpeed.UNLIMITED);
            chunkings.put(direction, Chunking.NONE);
            busyUntilNanos.put(direction, nanos());
        }
        this.listener = new ServerBootstrap()
                .group(group)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_RCVBUF, RECEIVE_BUFFER_BYTES)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.ALLOCATOR, allocator)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        onClient(client);
                    }
                })
                .bind(new InetSocketAddress("127.0.0.1", 0))
                .syncUninterruptibly()
                .channel();
    }

    /** Starts a relay to {@code bookie} on a free port. */
    public static BookieRelay start(HostPort bookie) {
        return new BookieRelay(bookie);
    }

    /** Returns the address that clients connect to. */
    public HostPort address() {
        return new HostPort("127.0.0.1", ((InetSocketAddress) listener.localAddress()).getPort());
    }

    public HostPort bookie() {
        return bookie;
    }

    // ---- rules

    /** Adds a rule that only counts the matching frames, and leaves them to the next rule. */
    public Rule watch(Match match) {
        return addRule(new Rule(this, match, (lane, frame) -> false));
    }

    /** Holds back the matching frames until the test releases or drops them. */
    public HoldRule hold(Match match) {
        HoldRule held = HoldRule.of(this, match);
        run(() -> rules.add(held));
        return held;
    }

    /** Drops the matching frames. */
    public Rule drop(Match match) {
        return addRule(new Rule(this, match, (lane, frame) -> frame.release()));
    }

    /** Drops each matching frame with the given probability, using random numbers from {@code seed}. */
    public Rule dropRandomly(Match match, double probability, long seed) {
        Random random = new Random(seed);
        return addRule(new Rule(this, match, (lane, frame) -> random.nextDouble() < probability && frame.release()));
    }

    /** Delays the matching frames. Later frames may overtake them. */
    public Rule delay(Match match, Duration delay) {
        return addRule(new Rule(this, match, (lane, frame) -> {
            lane.forwardLater(frame, delay.toNanos());
            return true;
        }));
    }

    /** Delivers each matching frame twice. */
    public Rule duplicate(Match match) {
        return addRule(new Rule(this, match, (lane, frame) -> {
            lane.forward(frame.copy());
            lane.forward(frame);
            return true;
        }));
    }

    /** Drops each matching frame and resets its connection. */
    public Rule reset(Match match) {
        return addRule(new Rule(this, match, (lane, frame) -> {
            frame.release();
            lane.reset();
            return true;
        }));
    }

    /**
     * Resets the connection of each matching frame with the given probability, using random numbers from {@code seed}.
     */
    public Rule resetRandomly(Match match, double probability, long seed) {
        Random random = new Random(seed);
        return addRule(new Rule(this, match, (lane, frame) -> {
            if (random.nextDouble() >= probability) {
                return false;
            }
            frame.release();
            lane.reset();
            return true;
        }));
    }

    /**
     * Delivers only the first {@code bytes} bytes of each matching frame, counting the length prefix, and then closes
     * the connection.
     */
    public Rule truncate(Match match, int bytes) {
        return addRule(new Rule(this, match, (lane, frame) -> {
            lane.forwardTruncated(frame, bytes);
            return true;
        }));
    }

    /**
     * Replaces the matching frames. {@code change} takes ownership of a frame and returns the replacement. Neither
     * buffer includes the length prefix.
     */
    public Rule change(Match match, UnaryOperator<ByteBuf> change) {
        return addRule(new Rule(this, match, (lane, frame) -> {
            ByteBuf changed = change.apply(frame.skipBytes(4));
            lane.forward(allocator
                    .buffer(4 + changed.readableBytes())
                    .writeInt(changed.readableBytes())
                    .writeBytes(changed));
            changed.release();
            return true;
        }));
    }

    private Rule addRule(Rule rule) {
        run(() -> rules.add(rule));
        return rule;
    }

    // ---- link conditions

    /**
     * Sets the bandwidth and latency of one direction. Frames that the previous setting delayed are sent immediately.
     */
    public void speed(Direction direction, LinkSpeed speed) {
        run(() -> {
            speeds.put(direction, speed);
            busyUntilNanos.put(direction, nanos());
            openConnections.forEach(RelayedConnection::sendQueuedNow);
        });
    }

    public void chunking(Direction direction, Chunking chunking) {
        run(() -> chunkings.put(direction, chunking));
    }

    /**
     * Silently discards all further traffic in one direction, and does not propagate closed connections in that
     * direction.
     */
    public void silence(Direction direction) {
        run(() -> silent.add(direction));
    }

    /**
     * Silently discards all further traffic on the existing connections, and does not propagate their closing. New
     * connections are not affected.
     */
    public void freeze() {
        run(() -> openConnections.forEach(RelayedConnection::freeze));
    }

    /** Resets all connections. */
    public void reset() {
        run(() -> List.copyOf(openConnections).forEach(RelayedConnection::reset));
    }

    /**
     * Removes all rules and restores normal link conditions. Frames that rules were holding are dropped, and
     * connections that were silenced or frozen are reset.
     */
    public void heal() {
        run(() -> {
            dropRules();
            for (Direction direction : Direction.values()) {
                speeds.put(direction, LinkSpeed.UNLIMITED);
                chunkings.put(direction, Chunking.NONE);
                busyUntilNanos.put(direction, nanos());
            }
            openConnections.forEach(RelayedConnection::sendQueuedNow);
            boolean all = !silent.isEmpty();
            silent.clear();
            for (RelayedConnection connection : List.copyOf(openConnections)) {
                if (all || connection.frozen()) {
                    connection.reset();
                }
            }
        });
    }

    /** Returns the number of relayed connections. */
    public int connections() {
        return call(openConnections::size);
    }

    /** Returns the size of the buffers in the relay, which contain held, delayed and queued frames. */
    public long bufferedBytes() {
        return allocator.pinnedDirectMemory();
    }

    /** Closes all connections, and fails if a buffer has leaked. */
    @Override
    // The method waits for the termination future instead.
    @SuppressWarnings("FutureReturnValueIgnored")
    public void close() {
        if (group.isShuttingDown()) {
            return;
        }
        listener.close().syncUninterruptibly();
        run(() -> {
            dropRules();
            silent.clear();
            List.copyOf(openConnections).forEach(RelayedConnection::close);
        });
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS);
        group.terminationFuture().syncUninterruptibly();
        Check.state(bufferedBytes() == 0, "the relay to %s leaked %s bytes", bookie, bufferedBytes());
    }

    private void dropRules() {
        for (Rule rule : List.copyOf(rules)) {
            if (rule instanceof HoldRule held) {
                held.discardFrames();
            }
        }
        rules.clear();
    }

    // ---- event loop

    void run(Runnable task) {
        group.submit(task).syncUninterruptibly();
    }

    <T> T call(Callable<T> task) {
        return group.submit(task).syncUninterruptibly().getNow();
    }

    private void onClient(Channel client) {
        RelayedConnection connection = new RelayedConnection(this, client);
        openConnections.add(connection);
        // A placeholder: the RelayLane is added once the channel is connected.
        new Bootstrap()
                .group(client.eventLoop())
                .channel(NioSocketChannel.class)
                .option(ChannelOption.AUTO_READ, false)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.ALLOCATOR, allocator)
                .handler(new ChannelInboundHandlerAdapter())
                .connect(new InetSocketAddress(bookie.host(), bookie.port()))
                .addListener((ChannelFuture connected) -> {
                    if (connected.isSuccess()) {
                        connection.open(connected.channel());
                    } else {
                        connection.reset();
                        openConnections.remove(connection);
                    }
                });
    }

    boolean applyRules(RelayLane lane, FrameInfo info, ByteBuf frame) {
        for (int i = 0; i < rules.size(); i++) {
            if (rules.get(i).apply(lane, info, frame)) {
                return true;
            }
        }
        return false;
    }

    void remove(Rule rule) {
        rules.remove(rule);
    }

    void remove(RelayedConnection connection) {
        openConnections.remove(connection);
    }

    PooledByteBufAllocator allocator() {
        return allocator;
    }

    LinkSpeed speed(Direction direction) {
        return speeds.get(direction);
    }

    Chunking chunking(Direction direction) {
        return chunkings.get(direction);
    }

    boolean silent(Direction direction) {
        return silent.contains(direction);
    }

    /** Reserves bandwidth for {@code bytes} bytes, and returns their delivery time on the {@link #nanos()} clock. */
    long deliveryTimeNanos(Direction direction, int bytes) {
        LinkSpeed speed = speeds.get(direction);
        long free = Math.max(nanos(), busyUntilNanos.get(direction)) + speed.transmitNanos(bytes);
        busyUntilNanos.put(direction, free);
        return free + speed.latency().toNanos();
    }

    void adjustHeldBytes(int bytes) {
        heldBytes += bytes;
        if (bytes < 0) {
            openConnections.forEach(RelayedConnection::resumeReading);
        }
    }

    boolean isHeldLimitExceeded() {
        return heldBytes > HELD_BYTES_MAX;
    }

    long nanos() {
        return System.nanoTime();
    }

    // A failure closes the affected channel.
    @SuppressWarnings("FutureReturnValueIgnored")
    void schedule(long delayNanos, Runnable task) {
        group.next().schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    @SuppressWarnings("FutureReturnValueIgnored")
    void execute(Runnable task) {
        group.next().execute(task);
    }
}
