package io.daybook.proxy.kafka.server;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.transport.UnauthenticatedLimit;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Listener;
import io.daybook.proxy.kafka.security.Passwords;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.ProxyMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** Connections without sockets and threads, whose time and handlers a test controls. */
final class EmbeddedConnections implements Clock, AutoCloseable {
    static final int BUDGET_BYTES = 1 << 20;

    /** A request that has reached its handler. */
    record Call(KafkaRequest request, CompletableFuture<AbstractResponse> response) {}

    final List<Call> calls = new ArrayList<>();
    final List<String> log = new ArrayList<>();
    final Metrics metrics = new Metrics();
    final MemoryBudget requests = new MemoryBudget("requests", BUDGET_BYTES, this);
    final MemoryBudget responses = new MemoryBudget("responses", BUDGET_BYTES, this);
    final UnacknowledgedProducers unacknowledged;

    private final List<EmbeddedChannel> channels = new ArrayList<>();
    private final ConnectionResources resources;
    private long nanos;

    EmbeddedConnections(Authenticator authenticator) {
        this(authenticator, SecurityProtocol.SASL_PLAINTEXT, Map.of(ApiKeys.PRODUCE, 13, ApiKeys.METADATA, 9));
    }

    /**
     * @param secured the protocol that a port with authentication reports; the channels are never encrypted
     * @param maxVersions the APIs of the port
     */
    EmbeddedConnections(Authenticator authenticator, SecurityProtocol secured, Map<ApiKeys, Integer> maxVersions) {
        EmbeddedChannel mainLoop = new EmbeddedChannel();
        mainLoop.freezeTime();
        channels.add(mainLoop);
        unacknowledged = new UnacknowledgedProducers(new ChannelLoop(mainLoop, this));
        ApiRegistry registry = new ApiRegistry();
        for (ApiKeys key : maxVersions.keySet()) {
            registry.add(key, 0, maxVersions.get(key), request -> {
                Call call = new Call(request, new CompletableFuture<>());
                calls.add(call);
                return call.response();
            });
        }
        resources = new ConnectionResources(
                new AnnouncedApis(registry),
                authenticator,
                new Passwords(authenticator::users, authenticator::seed, Runnable::run, this),
                authenticator.isEnabled() ? secured : SecurityProtocol.PLAINTEXT,
                new UnauthenticatedLimit(this),
                new ProxyMemory(responses, requests, new MemoryBudget("readers", 0, this), DataSize.bytes(0)),
                unacknowledged,
                new DisconnectLog(log::add));
    }

    EmbeddedChannel connect() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.freezeTime();
        InetSocketAddress client = new InetSocketAddress(InetAddress.getLoopbackAddress(), channels.size());
        channel.pipeline()
                .addLast(new KafkaConnection(
                        channel,
                        client,
                        Listener.INTERNAL,
                        new ChannelLoop(channel, this),
                        resources,
                        new KafkaPortMetrics(metrics)))
                .fireChannelActive();
        channels.add(channel);
        return channel;
    }

    static void send(EmbeddedChannel channel, byte[] bytes) {
        channel.writeInbound(Unpooled.wrappedBuffer(bytes));
    }

    /** Returns the responses that were sent since the last call, without their size fields. */
    static List<ByteBuffer> received(EmbeddedChannel channel) {
        channel.runPendingTasks();
        List<ByteBuffer> frames = new ArrayList<>();
        for (ByteBuf frame = channel.readOutbound(); frame != null; frame = channel.readOutbound()) {
            if (frame.isReadable()) {
                ByteBuffer copy = ByteBuffer.allocate(frame.readInt());
                frame.readBytes(copy);
                frames.add(copy.flip());
            }
            frame.release();
        }
        return frames;
    }

    /** Advances the time of all connections, second by second. */
    void pass(Duration time) {
        for (long second = 0; second < time.toSeconds(); second++) {
            nanos += TimeUnit.SECONDS.toNanos(1);
            channels.forEach(channel -> channel.advanceTimeBy(1, TimeUnit.SECONDS));
            // A channel runs its timers after its tasks, so the tasks that they queue need a second round.
            runTasks();
            runTasks();
        }
    }

    void runTasks() {
        channels.forEach(EmbeddedChannel::runPendingTasks);
    }

    long metric(String name, String... tags) {
        return metrics.series().stream()
                .filter(series -> series.name().equals(name) && series.tags().equals(List.of(tags)))
                .mapToLong(Metrics.Series::value)
                .sum();
    }

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public long millis() {
        return SystemClock.INSTANCE.millis();
    }

    @Override
    public void close() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    private record ChannelLoop(EmbeddedChannel channel, Clock clock) implements Loop {
        @Override
        public String name() {
            return "embedded";
        }

        @Override
        public boolean inLoop() {
            return true;
        }

        @Override
        public boolean mayBlock() {
            return false;
        }

        @Override
        public void execute(Runnable task) {
            channel.eventLoop().execute(task);
        }

        @Override
        public void afterPass(Runnable task) {
            execute(task);
        }

        @Override
        public Timer schedule(long delayNanos, Runnable task) {
            Future<?> scheduled = channel.eventLoop().schedule(task, delayNanos, TimeUnit.NANOSECONDS);
            return () -> scheduled.cancel(false);
        }
    }
}
