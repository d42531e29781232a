package io.daybook.sim.stream;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loops;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OtherProxies;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.StreamHistory.Append;
import io.daybook.sim.stream.StreamHistory.ReaderHistory;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamReader;
import io.daybook.stream.record.RecordBatch;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of the proxy scenario. Idempotent producers send each append to a random proxy, follow redirects, and retry
 * until it is acknowledged. Readers tail the stream. Meanwhile proxies are killed, paused, evicted, drained and closed,
 * and ledger writers fail. Then the faults end, and {@link StreamHistory} checks the results.
 */
final class ProxyRun {
    private static final int STEPS = 16;
    private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(100);
    private static final List<String> PROXIES = List.of("http://p0", "http://p1", "http://p2");

    private final SimWorld sim;
    private final StreamWorld world;
    private final SimRandom random;
    private final StreamHistory history = new StreamHistory();
    private final TreeMap<String, OwnedStreams> proxies = new TreeMap<>();
    // How often each proxy has been killed.
    private final TreeMap<String, Long> killed = new TreeMap<>();
    private final List<Client> clients = new ArrayList<>();
    private final List<StreamReader> followers = new ArrayList<>();
    private @Nullable SessionClient sessions;
    private int counter;
    private boolean finishing;

    ProxyRun(SimWorld sim) {
        this.sim = sim;
        this.world = new StreamWorld(sim);
        world.loopCount = 1 + sim.random("loops").below(3);
        this.random = sim.random("story");
    }

    void run() {
        Namespace reading = world.process("reader");
        world.await(reading.create(
                "s",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE)));
        SharedTails tails = new SharedTails(
                reading,
                world.loops("reader"),
                ProxyMemory.of(ProxyMemory.affordable(), sim.node("reader").clock()));
        follow(tails);
        if (random.flip()) {
            world.ledgers.forgetFences();
        }
        enableRandomFaults();
        PROXIES.forEach(this::start);
        for (String name : List.of("p", "q", "r")) {
            Client client = new Client(name);
            clients.add(client);
            client.next();
        }
        if (random.flip()) {
            sessions = new SessionClient(
                    sim,
                    random,
                    history,
                    PROXIES,
                    proxies::get,
                    (proxy, target) -> new SimSession(sim, random, () -> proxies.get(proxy), target, 0),
                    () -> counter++);
            sessions.begin();
        }
        for (int step = 0; step < STEPS; step++) {
            injectFault(PROXIES.get(random.below(PROXIES.size())));
            if (random.below(10) == 0) {
                follow(tails);
            }
            sim.runFor(Duration.ofNanos(random.magnitude(100_000, 2_000_000_000L)));
        }
        world.ledgers.appendFailurePerMille(0);
        world.ledgers.failCreates(0);
        sim.heal();
        finish();
    }

    private void enableRandomFaults() {
        SimFaults faults = sim.faults();
        if (random.flip()) {
            faults.metaLostReply = (int) random.magnitude(1_000, 100_000);
            faults.metaUnavailable = (int) random.magnitude(1_000, 100_000);
            faults.metaStaleRead = (int) random.magnitude(1_000, 500_000);
        }
        if (random.flip()) {
            world.ledgers.appendFailurePerMille(random.below(40));
        }
    }

    private void start(String proxy) {
        if (!sim.node(proxy).alive()) {
            sim.node(proxy).restart();
        }
        Loops loops = world.loops(proxy);
        world.open(proxy)
                .thenAccept(namespace -> loops.of(0).run(() -> {
                    Duration idle = random.flip() ? Duration.ofMillis(300) : Duration.ofMinutes(10);
                    Limits limits = new Limits(
                            idle, random.flip() ? 0 : 5_000, random.flip() ? 0 : 10_000, random.flip() ? 0 : 4_000);
                    OwnedStreams owned = new OwnedStreams(namespace, limits, proxy, links(proxy), loops);
                    owned.detectFailures(Duration.ofSeconds(2));
                    OwnedStreams other = proxies.put(proxy, owned);
                    if (other != null) {
                        // Two instances of this proxy were starting concurrently.
                        other.close();
                    }
                }));
    }

    private void injectFault(String proxy) {
        switch (random.below(12)) {
            case 0 -> {
                sim.node(proxy).kill();
                onProxyKilled(proxy);
                start(proxy);
            }
            case 1 -> {
                sim.node(proxy).pause(Duration.ofNanos(random.magnitude(1_000_000, 20_000_000_000L)));
                if (random.flip()) {
                    sim.metadata().expireSession(proxy);
                }
            }
            case 2 -> sim.metadata().expireSession(proxy);
            case 3 -> world.ledgers.failCreates(random.below(3));
            case 4 -> world.ledgers.breakHandles(random.flip());
            case 5 -> {
                OwnedStreams service = proxies.remove(proxy);
                if (service != null) {
                    service.close();
                    start(proxy);
                }
            }
            case 6 ->
                ifRunning(proxy, service -> {
                    service.transfers().drain();
                    sim.later(
                            random.magnitude(1_000_000, 5_000_000_000L),
                            () -> ifRunning(
                                    proxy, drained -> drained.transfers().resume()));
                });
            case 7 -> ifRunning(proxy, service -> service.transfers().fetch("s"));
            case 8 ->
                ifRunning(
                        proxy,
                        service -> service.transfers().drain().thenRun(() -> {
                            // Close the proxy after the drain, as a graceful shutdown does.
                            if (proxies.remove(proxy, service)) {
                                service.close();
                                start(proxy);
                            }
                        }));
            case 9 -> ifRunning(proxy, service -> SimProxyLinks.evict(sim, world.layout(), service));
            default -> {
                // No fault in this step.
            }
        }
    }

    private OtherProxies links(String caller) {
        long killsAtStart = kills(caller);
        return new SimProxyLinks(sim, random, caller, proxies::get, () -> killsAtStart == kills(caller));
    }

    private long kills(String proxy) {
        return killed.getOrDefault(proxy, 0L);
    }

    private void ifRunning(String proxy, Consumer<OwnedStreams> step) {
        OwnedStreams running = proxies.get(proxy);
        if (running != null) {
            step.accept(running);
        }
    }

    /** Notifies the clients that their requests to a killed proxy will get no response. */
    private void onProxyKilled(String proxy) {
        killed.merge(proxy, 1L, Long::sum);
        proxies.remove(proxy);
        clients.forEach(client -> client.lost(proxy));
    }

    /** An idempotent producer with one request in flight at a time. */
    private final class Client {
        private final String name;
        private long sequence;
        private @Nullable Append current;
        // The proxy that has the request in flight.
        private @Nullable String currentProxy;
        private int attempt;
        // The failure of the last attempt.
        private @Nullable Throwable lastFailure;
        // Identifies the latest scheduled send; earlier ones are ignored.
        private int timerGeneration;

        Client(String name) {
            this.name = name;
        }

        void next() {
            if (finishing && current == null) {
                return;
            }
            Append append = current;
            if (append == null) {
                List<String> payloads = new ArrayList<>();
                for (int i = random.below(3); i >= 0; i--) {
                    payloads.add(counter++ + "-" + "x".repeat(random.below(4_000)));
                }
                append = history.append(payloads, sim.now(), name, sequence);
                current = append;
            }
            send(append, PROXIES.get(random.below(PROXIES.size())), 3);
        }

        /**
         * Sends an append to a proxy.
         *
         * @param hops how many more redirects the request may follow
         */
        private void send(Append append, String proxy, int hops) {
            OwnedStreams owned = proxies.get(proxy);
            if (owned == null) {
                retry();
                return;
            }
            currentProxy = proxy;
            int generation = ++attempt;
            append.sent();
            ProducerSequence number = new ProducerSequence(ProducerSequence.idOf(name), 0, sequence);
            CompletableFuture<AppendResult> response = owned.append(
                    new Target("s", 0, random.below(4) == 0 ? PROXIES.get(random.below(PROXIES.size())) : "")
                            .withCaller(name),
                    append.payloads().stream().map(LogRecord::of).toList(),
                    AppendOptions.DEFAULT.withProducer(number));
            response.whenComplete(sim.checked((result, failure) -> {
                if (generation != attempt) {
                    // The client has given up on this attempt, because its proxy was killed.
                    return;
                }
                currentProxy = null;
                if (result != null) {
                    append.acknowledged(sim.now(), result.firstOffset(), 0);
                    sequence++;
                    current = null;
                    later(random.magnitude(5_000_000, 1_000_000_000));
                    return;
                }
                Throwable cause = Futures.cause(failure);
                lastFailure = cause;
                append.failed(cause instanceof StreamException known && known.outcome() == Outcome.NOT_APPLIED);
                if (cause instanceof StreamException.SequenceGap || cause instanceof StreamException.UnknownProducer) {
                    StreamHistory.require(false, "SI8", "the stream forgot producer %s: %s", name, cause);
                }
                StreamOwner owner = cause instanceof StreamException.Owned owns ? owns.owner() : null;
                if (owner != null && hops > 0 && !owner.address().equals(proxy)) {
                    send(append, owner.address(), hops - 1);
                } else {
                    retry();
                }
            }));
        }

        private void retry() {
            later(RETRY_BACKOFF.toNanos());
        }

        private void later(long nanos) {
            int generation = ++timerGeneration;
            sim.later(nanos, () -> {
                if (generation == timerGeneration) {
                    next();
                }
            });
        }

        @Override
        public String toString() {
            return "%s (attempt %d, sent to %s, last failure %s)".formatted(name, attempt, currentProxy, lastFailure);
        }

        void lost(String proxy) {
            if (proxy.equals(currentProxy) && current != null) {
                currentProxy = null;
                attempt++;
                current.abandoned();
                retry();
            }
        }
    }

    private void follow(SharedTails tails) {
        boolean fromTail = random.flip();
        ReaderOptions options = ReaderOptions.DEFAULT.withStored(random.flip());
        tails.open("s", fromTail ? StartPosition.tail() : StartPosition.head(), options)
                .thenAccept(reader -> {
                    followers.add(reader);
                    follow(reader, history.reading(reader.offset()));
                });
    }

    private void follow(StreamReader from, ReaderHistory into) {
        long next = from.offset();
        from.next(1 + random.below(50), 1 << 16, Duration.ofSeconds(5)).whenComplete(sim.checked((records, failure) -> {
            if (failure == null) {
                records.forEach(into::record);
                decode(records.batches(), next, into);
                follow(from, into);
            } else if (Futures.cause(failure) instanceof StreamException.ReadStalled
                    || Futures.cause(failure) instanceof StreamException.Unavailable) {
                follow(from, into);
            } else {
                sim.fail("SI35 is broken: a reader stopped at offset " + from.offset(), failure);
            }
        }));
    }

    /** Decodes batches that were returned in their stored format, as a client does. */
    private static void decode(List<StoredBatch> batches, long from, ReaderHistory into) {
        long next = from;
        for (StoredBatch stored : batches) {
            try (RecordBatch batch = RecordBatch.parse(Unpooled.wrappedBuffer(stored.bytes()))) {
                batch.records(next).forEach(into::record);
                next = batch.header().endOffset();
            }
        }
    }

    private void finish() {
        finishing = true;
        SessionClient sessionClient = sessions;
        if (sessionClient != null) {
            sessionClient.end();
        }
        proxies.values().forEach(proxy -> proxy.transfers().resume());
        for (String proxy : PROXIES) {
            if (!proxies.containsKey(proxy)) {
                start(proxy);
            }
        }
        boolean completed =
                sim.runUntil(() -> clients.stream().allMatch(client -> client.current == null), SETTLE_TIMEOUT);
        StreamHistory.require(completed, "SI41", "an append never got a response: %s", clients);
        StreamHistory.require(
                sessionClient == null || sim.runUntil(sessionClient::isIdle, SETTLE_TIMEOUT),
                "SI41",
                "a session never got a response");
        Client last = clients.get(0);
        finishing = false;
        last.timerGeneration++;
        last.next();
        finishing = true;
        StreamHistory.require(
                sim.runUntil(() -> last.current == null, SETTLE_TIMEOUT),
                "SI41",
                "the last append never got a response: %s",
                last);
        Namespace verifier = world.process("judge");
        // Wait until the last append is visible to readers in other processes.
        sim.runFor(Duration.ofSeconds(2));
        long end = world.await(verifier.describe("s")).tail();
        for (StreamReader reader : List.copyOf(followers)) {
            StreamHistory.require(
                    sim.runUntil(() -> reader.offset() >= end, SETTLE_TIMEOUT),
                    "SI35",
                    "a reader is at %d and the stream ends at %d",
                    reader.offset(),
                    end);
        }
        history.head(0);
        history.check(world.readAll(verifier, "s"));
    }
}
