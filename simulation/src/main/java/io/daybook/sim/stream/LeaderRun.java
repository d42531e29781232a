package io.daybook.sim.stream;

import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loops;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.service.StreamRef;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * One run of the leader scenario. Replicas take the log over, directly or through proxies, and sometimes a client without
 * a takeover appends to it. Replicas and proxies are paused and cut off, also for longer than every timeout, proxies are evicted, and a janitor
 * recovers the log of absent writers. {@link LeaderHistory} checks the results.
 */
final class LeaderRun {
    private static final String STREAM = "wal";
    private static final int STEPS = 24;
    private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(30);
    private static final long OUTAGE_NANOS_MAX = Duration.ofMinutes(6).toNanos();
    private static final List<String> PROXIES = List.of("http://p0", "http://p1");

    private final SimWorld sim;
    private final StreamWorld world;
    private final SimRandom random;
    private final SimProxies proxies;
    private final LeaderHistory history = new LeaderHistory();
    private final List<ReplayingLeader> replicas = new ArrayList<>();

    // The processes that cannot reach the metadata store or the bookies.
    private final TreeMap<String, Loops> cutOff = new TreeMap<>();

    private long strangers;

    LeaderRun(SimWorld sim) {
        this.sim = sim;
        this.world = new StreamWorld(sim);
        this.random = sim.random("story");
        this.proxies = new SimProxies(world, PROXIES);
        world.loopCount = 1 + random.below(2);
    }

    void run() {
        Namespace verifier = world.process("verifier");
        StreamRef stream =
                StreamRef.of(STREAM, world.await(verifier.create(STREAM)).id());
        for (String name : List.of("a", "b", "c")) {
            replicas.add(new ReplayingLeader(
                    name, sim, Daybook.of(world.process(name)).namespace(), STREAM, history));
        }
        // With a short timeout, most events of a run are pings.
        proxies.failureTimeout(Duration.ofSeconds(random.below(5) == 0 ? 2 : 60));
        PROXIES.forEach(proxies::restart);
        world.janitor();
        world.ledgers.cutOff(
                loop -> cutOff.values().stream().anyMatch(loops -> loops.all().contains(IsolatedLoop.unwrap(loop))));
        if (random.flip()) {
            sim.faults().metaLostReply = (int) random.magnitude(1_000, 100_000);
            sim.faults().metaStaleRead = (int) random.magnitude(1_000, 500_000);
        }
        for (int step = 0; step < STEPS; step++) {
            step(replicas.get(random.below(replicas.size())), PROXIES.get(random.below(PROXIES.size())), stream);
            sim.runFor(Duration.ofNanos(random.magnitude(50_000_000, 60_000_000_000L)));
        }
        finish(verifier, stream);
    }

    private void step(ReplayingLeader replica, String proxy, StreamRef stream) {
        switch (random.below(20)) {
            case 0, 1, 2, 3, 4 -> lead(replica, stream, random.below(4) > 0);
            case 5, 6 -> replica.resign();
            case 7, 8, 9 -> cut(replica.name());
            case 10 -> cut(proxy);
            case 11 -> {
                String paused = random.flip() ? proxy : replica.name();
                sim.node(paused).pause(Duration.ofNanos(random.magnitude(1_000_000_000, OUTAGE_NANOS_MAX)));
                sim.metadata().expireSession(paused);
            }
            case 12 -> proxies.restart(proxy);
            case 13 -> {
                OwnedStreams owned = proxies.owned(proxy);
                if (owned != null) {
                    owned.transfers().fetch(STREAM);
                }
            }
            case 14 -> world.ledgers.breakHandles(random.flip());
            case 15, 16 -> proxies.evict(proxy);
            case 17 -> sim.node(proxy).pause(Duration.ofMillis(random.between(500, 8_000)));
            case 18 ->
                SimProxyLinks.partition(
                        sim,
                        proxy,
                        PROXIES.get(1 - PROXIES.indexOf(proxy)),
                        random.magnitude(1_000_000_000, OUTAGE_NANOS_MAX));
            default -> appendWithoutTakeover(stream);
        }
    }

    /** @param takesOver false lets a direct writer wait for the stream instead */
    private void lead(ReplayingLeader replica, StreamRef stream, boolean takesOver) {
        WriterOptions options =
                takesOver ? WriterOptions.takingOver().withOrdered(random.flip()) : WriterOptions.ORDERED;
        boolean direct = !takesOver || random.flip();
        replica.lead(() -> direct
                ? LeaderLog.direct(replica.namespace(), STREAM, options)
                : ProxiedLeaderLog.takeOver(sim, proxies, stream, 0));
    }

    private void cut(String name) {
        if (cutOff.putIfAbsent(name, world.loops(name)) == null) {
            sim.network().cut(name, SimWorld.METADATA);
            sim.later(random.between(1_000_000_000, OUTAGE_NANOS_MAX), () -> reconnect(name));
        }
    }

    private void reconnect(String name) {
        cutOff.remove(name);
        sim.network().heal(name, SimWorld.METADATA);
    }

    private void appendWithoutTakeover(StreamRef stream) {
        String command = "stranger-" + ++strangers;
        AppendOptions once = AppendOptions.DEFAULT.withProducer(new ProducerSequence(-strangers, 0, 0));
        proxies.call((service, caller) -> service.writes().append(caller, stream, List.of(LogRecord.of(command)), once))
                .whenComplete(sim.checked((appended, failure) -> {
                    if (appended != null) {
                        history.onStored(command, appended.result().firstOffset());
                    }
                }));
    }

    private void finish(Namespace verifier, StreamRef stream) {
        List.copyOf(cutOff.keySet()).forEach(this::reconnect);
        sim.heal();
        proxies.heal();
        awaitResigned();
        // Let the last pauses and delayed duplicates end.
        sim.runFor(Duration.ofNanos(OUTAGE_NANOS_MAX));

        ReplayingLeader last = replicas.get(random.below(replicas.size()));
        int before = last.acknowledged();
        lead(last, stream, true);
        StreamHistory.require(
                sim.runUntil(() -> last.acknowledged() > before, SETTLE_TIMEOUT),
                "L4",
                "%s cannot lead although the faults have ended",
                last.name());
        awaitResigned();

        sim.runFor(Duration.ofSeconds(2));
        long tail = world.await(verifier.describe(STREAM)).tail();
        StreamHistory.require(
                tail >= history.acknowledgedTail(), "L3", "the log ends at %d, before an acknowledged record", tail);
        world.readAll(verifier, STREAM).forEach(record -> history.onRead(record.offset(), record.text()));
    }

    private void awaitResigned() {
        replicas.forEach(ReplayingLeader::resign);
        StreamHistory.require(
                sim.runUntil(() -> replicas.stream().noneMatch(ReplayingLeader::isBusy), SETTLE_TIMEOUT),
                "L4",
                "a request of a replica never got a response");
    }
}
