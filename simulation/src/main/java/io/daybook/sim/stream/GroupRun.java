package io.daybook.sim.stream;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.grouplog.GroupLog;
import io.daybook.proxy.grouplog.GroupLogReader;
import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.grouplog.GroupRecord;
import io.daybook.proxy.grouplog.SnapshotPolicy;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.GroupHistory.Commit;
import io.daybook.stream.StreamException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One run of the consumer group scenario. The owners of two group streams (like Kafka's {@code __consumer_offsets})
 * append commits and snapshots, while proxies are killed, paused, evicted, drained and stopped, and writers fail.
 * {@link GroupHistory} checks each state that a new owner loads or that another process reads.
 */
final class GroupRun {
    private static final int STEPS = 12;
    private static final int STREAMS = 2;
    private static final int KEYS = 8;
    private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(5);
    private static final List<String> PROXIES = List.of("http://p0", "http://p1", "http://p2");

    /** The maximum age of the state that an owner reports: one second, plus a margin for clock drift. */
    private static final Duration STALENESS_MAX = Duration.ofMillis(1_100);

    private final SimWorld sim;
    private final StreamWorld world;
    private final SimRandom random;
    private final List<GroupHistory> histories = new ArrayList<>();
    // A proxy is absent while it starts.
    private final TreeMap<String, Proxy> proxies = new TreeMap<>();
    private int counter;

    GroupRun(SimWorld sim) {
        this.sim = sim;
        this.world = new StreamWorld(sim);
        world.loopCount = 1 + sim.random("loops").below(3);
        this.random = sim.random("story");
        for (int index = 0; index < STREAMS; index++) {
            histories.add(new GroupHistory(index));
        }
    }

    void run() {
        GroupLogReader reader = new GroupLogReader(
                world.process("reader"), world.loops("reader").of(0));
        PROXIES.forEach(this::start);
        sim.runUntil(() -> proxies.size() == PROXIES.size(), SETTLE_TIMEOUT);
        enableRandomFaults();
        for (int step = 0; step < STEPS; step++) {
            // A coordinator lookup creates the stream if it is missing, so several proxies may race to create it.
            proxies.values().forEach(proxy -> proxy.logs.coordinator(random.below(STREAMS)));
            sim.runFor(Duration.ofNanos(random.magnitude(10_000_000, 4_000_000_000L)));
            for (int burst = random.below(6); burst >= 0; burst--) {
                commitEverywhere();
                sim.runFor(Duration.ofNanos(random.magnitude(100_000, 30_000_000)));
            }
            reader.read().whenComplete(sim.checked(this::onRead));
            injectFault(PROXIES.get(random.below(PROXIES.size())));
        }
        world.ledgers.appendFailurePerMille(0);
        sim.heal();
        finish(reader);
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

    private void start(String name) {
        if (!sim.node(name).alive()) {
            sim.node(name).restart();
        }
        Loops loops = world.loops(name);
        world.open(name).whenComplete(sim.checked((namespace, failure) -> {
            if (failure == null) {
                loops.of(0).run(() -> proxies.put(name, new Proxy(name, namespace, loops)));
            } else {
                start(name);
            }
        }));
    }

    private void restart(String name) {
        if (random.flip()) {
            // Expire the session now, so that the next owner need not wait for its timeout.
            sim.metadata().expireSession(name);
        }
        sim.node(name).kill();
        proxies.remove(name);
        start(name);
    }

    private void injectFault(String name) {
        Proxy proxy = proxies.get(name);
        if (proxy == null) {
            return;
        }
        switch (random.below(11)) {
            case 0, 1, 2 -> restart(name);
            case 3 -> {
                sim.node(name).pause(Duration.ofNanos(random.magnitude(1_000_000, 20_000_000_000L)));
                sim.metadata().expireSession(name);
            }
            case 4 -> world.ledgers.breakHandles(random.flip());
            case 5 -> proxy.drainBriefly();
            case 6 -> proxy.stopGracefully();
            case 7 -> proxy.terms.values().forEach(term -> term.log.abandon());
            case 8 -> SimProxyLinks.evict(sim, world.layout(), proxy.owned);
            case 9 -> {
                sim.network().cutBoth(name, SimWorld.METADATA);
                SimProxyLinks.evict(sim, world.layout(), proxy.owned);
                sim.later(
                        random.magnitude(1_000_000_000, 20_000_000_000L),
                        () -> sim.network().healBoth(name, SimWorld.METADATA));
            }
            default -> {
                // No fault in this step.
            }
        }
    }

    /** Commits at every proxy that considers itself an owner, including those that have been replaced. */
    private void commitEverywhere() {
        for (Proxy proxy : proxies.values()) {
            proxy.loop.execute(() -> List.copyOf(proxy.terms.values()).forEach(term -> {
                term.respondFromMemory();
                for (int i = random.below(4); i >= 0; i--) {
                    term.commit();
                }
            }));
        }
    }

    private void onRead(List<GroupRecord> state, @Nullable Throwable failure) {
        guard(failure, () -> histories.forEach(history -> history.check(state, null)));
    }

    /** Runs the checks of a result, or verifies that the injected faults can explain its failure. */
    private void guard(@Nullable Throwable failure, Runnable checks) {
        if (failure == null) {
            checks.run();
        } else if (!(Futures.cause(failure) instanceof StreamException)) {
            sim.fail("an operation failed with an unexpected exception", failure);
        }
    }

    private void finish(GroupLogReader reader) {
        // Wait until the pauses and drains have ended, and the sessions of killed proxies have expired.
        sim.runFor(Duration.ofSeconds(25));
        for (int i = 0; i < STREAMS; i++) {
            int index = i;
            GroupHistory history = histories.get(index);
            Commit before = history.lastAcknowledged();
            long deadline = sim.now() + SETTLE_TIMEOUT.toNanos();
            while (history.lastAcknowledged().depth() == before.depth()) {
                StreamHistory.require(sim.now() < deadline, "G3", "stream %d accepts no commits", index);
                proxies.values().forEach(proxy -> proxy.logs.coordinator(index));
                commitEverywhere();
                sim.runFor(Duration.ofSeconds(1));
            }
            List<String> owners = proxies.values().stream()
                    .filter(proxy -> proxy.terms.containsKey(index))
                    .map(proxy -> proxy.name)
                    .toList();
            for (Proxy proxy : List.copyOf(proxies.values())) {
                String named = world.await(proxy.logs.coordinator(index));
                StreamHistory.require(
                        owners.equals(List.of(named)), "G3", "%s names %s, but %s own", proxy.name, named, owners);
            }
        }
        // Wait until the last commit is visible to readers in other processes.
        sim.runFor(Duration.ofSeconds(2));
        GroupLogReader fresh =
                new GroupLogReader(world.process("judge"), world.loops("judge").of(0));
        for (GroupLogReader each : List.of(fresh, reader)) {
            List<GroupRecord> state = world.await(each.read());
            histories.forEach(history -> history.check(state, history.lastAcknowledged()));
        }
    }

    /** One process of a proxy. */
    private final class Proxy implements GroupLogs.Listener {
        private final String name;
        private final Loop loop;
        private final OwnedStreams owned;
        private final GroupLogs logs;
        private final TreeMap<Integer, Term> terms = new TreeMap<>();

        Proxy(String name, Namespace namespace, Loops loops) {
            this.name = name;
            this.loop = loops.of(0);
            // The proxies own no other streams, so they need not reach each other.
            SimProxyLinks links = new SimProxyLinks(sim, random, name, other -> null, () -> false);
            this.owned = new OwnedStreams(namespace, new Limits(Duration.ofSeconds(2), 0, 0, 0), name, links, loops);
            SharedTails tails =
                    new SharedTails(namespace, loops, ProxyMemory.of(ProxyMemory.affordable(), loop.clock()));
            SnapshotPolicy policy = new SnapshotPolicy(random.below(1_000), 1 + random.below(100));
            this.logs = new GroupLogs(new ProxyComponents(namespace, owned, tails, loops), name, policy, this);
            namespace.registry().publishKafkaAddress(URI.create(name).getHost() + ":9092");
            namespace
                    .registry()
                    .allowEviction(Duration.ofSeconds(1), () -> CompletableFuture.completedFuture(null), () -> {});
            logs.start();
        }

        @Override
        public void onAcquired(GroupLog log) {
            Term term = new Term(log, loop);
            if (terms.put(log.index(), term) != null) {
                sim.fail("G3 is broken: %s acquired a stream that it owns".formatted(name), null);
            }
            term.load();
        }

        @Override
        public void onLost(GroupLog log) {
            if (terms.remove(log.index()) == null) {
                sim.fail("G3 is broken: %s lost a stream that it does not own".formatted(name), null);
            }
        }

        void drainBriefly() {
            owned.transfers().drain();
            loop.execute(() -> loop.schedule(
                    random.magnitude(1_000_000, 5_000_000_000L),
                    () -> owned.transfers().resume()));
        }

        void stopGracefully() {
            owned.transfers().drain().thenRun(() -> {
                logs.close();
                sim.later(random.magnitude(100_000, 100_000_000), () -> {
                    if (equals(proxies.get(name))) {
                        restart(name);
                    }
                });
            });
        }
    }

    /** One proxy's period of ownership of a group stream. Like a coordinator, it bases each commit on its last one. */
    private final class Term {
        private final GroupLog log;
        private final Loop loop;
        private final GroupHistory history;
        // Null until the log is loaded.
        private @Nullable Commit last;

        Term(GroupLog log, Loop loop) {
            this.log = log;
            this.loop = loop;
            this.history = histories.get(log.index());
        }

        void load() {
            Commit required = history.lastAcknowledged();
            loop.<List<GroupRecord>>adopt(log.load())
                    .whenComplete(sim.checked(
                            (state, failure) -> guard(failure, () -> last = history.check(state, required))));
        }

        void respondFromMemory() {
            Commit reported = last;
            if (reported == null) {
                return;
            }
            Commit required = history.lastAcknowledgedAt(sim.now() - STALENESS_MAX.toNanos());
            log.confirmOwnership()
                    .whenComplete(sim.checked((confirmed, failure) -> guard(
                            failure,
                            () -> StreamHistory.require(
                                    reported.includes(required),
                                    "G4",
                                    "a replaced owner of stream %d reported old state",
                                    log.index()))));
        }

        void commit() {
            if (last == null) {
                return;
            }
            List<GroupRecord> changes = new ArrayList<>();
            for (int i = random.below(3); i >= 0; i--) {
                changes.add(history.change("k" + random.below(KEYS), random.below(5) == 0 ? null : "v" + counter++));
            }
            Commit commit = history.commit(last, changes);
            last = commit;
            log.append(commit.changes())
                    .whenComplete(sim.checked(
                            (stored, failure) -> guard(failure, () -> history.acknowledged(commit, sim.now()))));
        }
    }
}
