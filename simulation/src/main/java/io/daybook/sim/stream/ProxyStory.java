package io.daybook.sim.stream;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OtherProxies;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.SharedTails;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.StreamHistory.Append;
import io.daybook.sim.stream.StreamHistory.Reading;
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
 * One run: clients number their appends and send each, to whichever proxy they are told or guess, until it is answered; others follow the stream. Proxies are killed, paused, cut off and ended, ledgers break. Then
 * everything heals, and {@link StreamHistory} is asked.
 */
final class ProxyStory {
    private static final int STEPS = 16;
    private static final Duration HEALED = Duration.ofMinutes(5);
    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final List<String> PROXIES = List.of("http://p0", "http://p1", "http://p2");

    private final SimWorld sim;
    private final StreamWorld world;
    private final SimRandom random;
    private final StreamHistory history = new StreamHistory();
    private final TreeMap<String, OwnedStreams> proxies = new TreeMap<>();
    private final TreeMap<String, Long> killed = new TreeMap<>(); // how often
    private final List<Client> clients = new ArrayList<>();
    private final List<StreamReader> followers = new ArrayList<>();
    private @Nullable SessionClient sessions;
    private int counter;
    private boolean over;

    ProxyStory(SimWorld sim) {
        this.sim = sim;
        this.world = new StreamWorld(sim);
        this.random = sim.random("story");
    }

    void tell() {
        Namespace reading = world.process("reader");
        world.await(reading.create(
                "s",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE)));
        SharedTails tails = new SharedTails(reading, sim.node("reader").loop("proxy"));
        follow(tails);
        if (random.flip()) {
            world.ledgers.forgetFences();
        }
        faults();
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
            act(PROXIES.get(random.below(PROXIES.size())));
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

    private void faults() {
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
        SimNode node = sim.node(proxy);
        Loop loop = node.loop("proxy");
        world.open(proxy)
                .thenAccept(namespace -> loop.run(() -> {
                    Duration idle = random.flip() ? Duration.ofMillis(300) : Duration.ofMinutes(10);
                    Limits limits = new Limits(
                            idle, random.flip() ? 0 : 5_000, random.flip() ? 0 : 10_000, random.flip() ? 0 : 4_000);
                    OwnedStreams other =
                            proxies.put(proxy, new OwnedStreams(namespace, limits, proxy, links(proxy), loop));
                    if (other != null) { // two were starting
                        other.close();
                    }
                }));
    }

    private void act(String proxy) {
        switch (random.below(12)) {
            case 0 -> {
                sim.node(proxy).kill();
                lose(proxy);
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
                OwnedStreams ending = proxies.remove(proxy);
                if (ending != null) {
                    ending.close();
                    start(proxy);
                }
            }
            case 6 ->
                with(proxy, ending -> {
                    ending.transfers().drain();
                    sim.later(
                            random.magnitude(1_000_000, 5_000_000_000L),
                            () -> with(proxy, drained -> drained.transfers().resume()));
                });
            case 7 -> with(proxy, taking -> taking.transfers().fetch("s"));
            case 8 ->
                with(
                        proxy,
                        ending -> ending.transfers()
                                .drain()
                                .thenRun(
                                        () -> { // as a proxy that is told to end
                                            if (proxies.remove(proxy, ending)) {
                                                ending.close();
                                                start(proxy);
                                            }
                                        }));
            default -> {
                // the clients go on
            }
        }
    }

    private OtherProxies links(String caller) {
        long life = kills(caller);
        return new SimProxyLinks(sim, random, caller, proxies::get, () -> life == kills(caller));
    }

    private long kills(String proxy) {
        return killed.getOrDefault(proxy, 0L);
    }

    private void with(String proxy, Consumer<OwnedStreams> step) {
        OwnedStreams running = proxies.get(proxy);
        if (running != null) {
            step.accept(running);
        }
    }

    /** Nobody will answer what was handed to {@code proxy}. */
    private void lose(String proxy) {
        killed.merge(proxy, 1L, Long::sum);
        proxies.remove(proxy);
        clients.forEach(client -> client.lost(proxy));
    }

    /** Appends one request after the other. */
    private final class Client {
        private final String name;
        private long sequence;
        private @Nullable Append current;
        private @Nullable String asked; // the proxy that has the request
        private int attempt;
        private @Nullable Throwable refusal; // of the last attempt
        private int turn; // of those that were planned only the last counts

        Client(String name) {
            this.name = name;
        }

        void next() {
            if (over && current == null) {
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

        /** @param hops how often the request may still be sent on */
        private void send(Append append, String proxy, int hops) {
            OwnedStreams owned = proxies.get(proxy);
            if (owned == null) {
                again();
                return;
            }
            asked = proxy;
            int mine = ++attempt;
            append.sent();
            ProducerSequence number = new ProducerSequence(ProducerSequence.idOf(name), 0, sequence);
            CompletableFuture<AppendResult> answer = owned.append(
                    new Target("s", 0, random.below(4) == 0 ? PROXIES.get(random.below(PROXIES.size())) : "")
                            .withCaller(name),
                    append.payloads().stream().map(LogRecord::of).toList(),
                    AppendOptions.DEFAULT.withProducer(number));
            answer.whenComplete((result, failure) -> {
                if (mine != attempt) {
                    StreamHistory.require(false, "SI41", "%s was answered twice", name);
                }
                asked = null;
                if (result != null) {
                    append.acknowledged(sim.now(), result.firstOffset(), 0);
                    sequence++;
                    current = null;
                    later(random.magnitude(5_000_000, 1_000_000_000));
                    return;
                }
                Throwable cause = Futures.cause(failure);
                refusal = cause;
                append.failed(cause instanceof StreamException known && known.outcome() == Outcome.NOT_APPLIED);
                if (cause instanceof StreamException.SequenceGap || cause instanceof StreamException.UnknownProducer) {
                    StreamHistory.require(false, "SI8", "the stream forgot producer %s: %s", name, cause);
                }
                StreamOwner owner = cause instanceof StreamException.Owned owns ? owns.owner() : null;
                if (owner != null && hops > 0 && !owner.address().equals(proxy)) {
                    send(append, owner.address(), hops - 1);
                } else {
                    again();
                }
            });
        }

        private void again() {
            later(PAUSE.toNanos());
        }

        private void later(long nanos) {
            int mine = ++turn;
            sim.later(nanos, () -> {
                if (mine == turn) {
                    next();
                }
            });
        }

        @Override
        public String toString() {
            return "%s (attempt %d, asked %s, refused with %s)".formatted(name, attempt, asked, refusal);
        }

        void lost(String proxy) {
            if (proxy.equals(asked) && current != null) {
                asked = null;
                attempt++;
                current.abandoned();
                again();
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

    private void follow(StreamReader from, Reading into) {
        long next = from.offset();
        from.next(1 + random.below(50), 1 << 16, Duration.ofSeconds(5)).whenComplete((records, failure) -> {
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
        });
    }

    /** What a client does with batches that it gets as they are stored. */
    private static void decode(List<StoredBatch> batches, long from, Reading into) {
        long next = from;
        for (StoredBatch stored : batches) {
            try (RecordBatch batch = RecordBatch.parse(Unpooled.wrappedBuffer(stored.bytes()))) {
                batch.records(next).forEach(into::record);
                next = batch.header().endOffset();
            }
        }
    }

    private void finish() {
        over = true;
        SessionClient sending = sessions;
        if (sending != null) {
            sending.end();
        }
        proxies.values().forEach(proxy -> proxy.transfers().resume());
        for (String proxy : PROXIES) {
            if (!proxies.containsKey(proxy)) {
                start(proxy);
            }
        }
        boolean answered = sim.runUntil(() -> clients.stream().allMatch(client -> client.current == null), HEALED);
        StreamHistory.require(answered, "SI41", "an append was never answered: %s", clients);
        StreamHistory.require(
                sending == null || sim.runUntil(sending::isIdle, HEALED), "SI41", "a session was never answered");
        Client last = clients.get(0);
        over = false;
        last.turn++;
        last.next();
        over = true;
        StreamHistory.require(
                sim.runUntil(() -> last.current == null, HEALED),
                "SI41",
                "the last append was never answered: %s",
                last);
        Namespace judge = world.process("judge");
        sim.runFor(Duration.ofSeconds(2)); // until readers elsewhere may see it
        long end = world.await(judge.describe("s")).tail();
        for (StreamReader reader : List.copyOf(followers)) {
            StreamHistory.require(
                    sim.runUntil(() -> reader.offset() >= end, HEALED),
                    "SI35",
                    "a reader is at %d and the stream ends at %d",
                    reader.offset(),
                    end);
        }
        history.head(0);
        history.check(world.readAll(judge, "s"));
    }
}
