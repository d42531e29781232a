package io.daybook.sim.stream;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.service.StreamRef;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.StreamHistory.Append;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;

/**
 * One run of the failover scenario. Clients append, with and without sequence numbers, and request the tail through any
 * proxy. Proxies are killed, paused, partitioned in one direction, cut off from the bookies, and evicted at any moment.
 * {@link StreamHistory} checks the records.
 */
final class FailoverRun {
    private static final String STREAM = "s";
    private static final int STEPS = 14;
    private static final Duration FAULT_MAX = Duration.ofSeconds(15);
    private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(5);
    private static final List<String> PROXIES = List.of("http://p0", "http://p1", "http://p2");

    private final SimWorld sim;
    private final StreamWorld world;
    private final SimRandom random;
    private final SimProxies proxies;
    private final StreamHistory history = new StreamHistory();
    private int runningClients;
    private long acknowledgedTail;
    private boolean finishing;

    FailoverRun(SimWorld sim) {
        this.sim = sim;
        this.world = new StreamWorld(sim);
        this.random = sim.random("story");
        this.proxies = new SimProxies(world, PROXIES);
    }

    void run() {
        Namespace verifier = world.process("verifier");
        StreamId id = world.await(verifier.create(STREAM)).id();
        PROXIES.forEach(proxies::restart);
        if (random.flip()) {
            sim.faults().metaLostReply = (int) random.magnitude(1_000, 100_000);
            sim.faults().metaStaleRead = (int) random.magnitude(1_000, 500_000);
            sim.faults().metaLateWatch = (int) random.magnitude(1_000, 500_000);
        }
        for (int client = 0; client < 6; client++) {
            runningClients++;
            next("c" + client, client % 2 == 0, 0);
        }
        // A fetch recovers the stream of a failed owner. Some runs do not fetch, so that an append must recover it.
        if (random.below(4) > 0) {
            PROXIES.forEach(proxy -> pollEnd(proxy, id));
        }
        for (int step = 0; step < STEPS; step++) {
            sim.runFor(Duration.ofMillis(random.magnitude(100, 6_000)));
            PROXIES.forEach(this::checkTail);
            injectFault(anyProxy(), random.magnitude(500_000_000, FAULT_MAX.toNanos()));
        }
        finish(verifier);
    }

    private String anyProxy() {
        return PROXIES.get(random.below(PROXIES.size()));
    }

    private void injectFault(String proxy, long nanos) {
        switch (random.below(11)) {
            case 0 -> proxies.restart(proxy);
            case 1 -> {
                proxies.kill(proxy);
                sim.later(nanos, () -> proxies.restart(proxy));
            }
            case 2, 3 -> sim.node(proxy).pause(Duration.ofNanos(nanos));
            case 4, 5 -> SimProxyLinks.partition(sim, proxy, anyProxy(), nanos);
            case 6 -> {
                SimProxyLinks.partition(sim, SimWorld.METADATA, proxy, nanos);
                proxies.evict(proxy);
            }
            case 7 -> {
                sim.metadata().outage(true);
                sim.later(nanos, () -> sim.metadata().outage(false));
            }
            // The cut-off lasts until the next one, so the other proxies may have to finish the run.
            case 8 -> proxies.cutOffFromBookies(List.of(proxy));
            default -> proxies.evict(proxy);
        }
    }

    private void next(String client, boolean sequenced, long number) {
        if (finishing) {
            runningClients--;
            return;
        }
        Append append = history.append(List.of(client + "-" + number), sim.now(), sequenced ? client : null, number);
        AppendOptions options = sequenced
                ? AppendOptions.DEFAULT.withProducer(new ProducerSequence(ProducerSequence.idOf(client), 0, number))
                : AppendOptions.DEFAULT;
        send(append, options, () -> next(client, sequenced, number + 1));
    }

    /** Repeats an append for as long as that is safe, and then runs {@code then}. */
    private void send(Append append, AppendOptions options, Runnable then) {
        List<LogRecord> records = append.payloads().stream().map(LogRecord::of).toList();
        append.sent();
        proxies.callOnce(
                        anyProxy(),
                        (service, caller) -> service.writes().append(caller, StreamRef.named(STREAM), records, options))
                .whenComplete(sim.checked((appended, thrown) -> {
                    long pause = random.magnitude(10_000_000, 1_000_000_000);
                    if (appended != null) {
                        append.acknowledged(sim.now(), appended.result().firstOffset(), 0);
                        acknowledgedTail =
                                Math.max(acknowledgedTail, appended.result().firstOffset() + 1);
                        sim.later(pause, then);
                        return;
                    }
                    Throwable failure = Futures.cause(thrown);
                    StreamHistory.require(
                            failure instanceof StreamException.Unavailable || failure instanceof StreamException.Owned,
                            "F3",
                            "an append has failed permanently: %s",
                            failure);
                    boolean notApplied = ((StreamException) failure).outcome() == Outcome.NOT_APPLIED;
                    append.failed(notApplied);
                    sim.later(
                            pause, notApplied || options.producer() != null ? () -> send(append, options, then) : then);
                }));
    }

    private void checkTail(String proxy) {
        long before = acknowledgedTail;
        proxies.callOnce(proxy, (service, caller) -> service.writes().tail(caller, StreamRef.named(STREAM)))
                .whenComplete(sim.checked((info, failure) -> StreamHistory.require(
                        info == null || info.tail() >= before,
                        "F1",
                        "%s reports %s after offset %d was acknowledged",
                        proxy,
                        info,
                        before - 1)));
    }

    private void pollEnd(String proxy, StreamId id) {
        EndProbe probe = proxies.endProbe(proxy);
        if (probe != null) {
            probe.check(
                    STREAM,
                    id,
                    acknowledgedTail,
                    random.below(5) == 0,
                    problem -> StreamHistory.require(false, "F7", "at %s, %s", proxy, problem));
        }
        sim.later(random.magnitude(20_000_000, 2_000_000_000), () -> {
            if (!finishing) {
                pollEnd(proxy, id);
            }
        });
    }

    private void finish(Namespace verifier) {
        finishing = true;
        sim.runFor(FAULT_MAX);
        sim.heal();
        proxies.heal();
        StreamHistory.require(
                sim.runUntil(() -> runningClients == 0, SETTLE_TIMEOUT), "SI41", "an append never succeeded");
        StreamHistory.require(
                sim.runUntil(() -> PROXIES.stream().allMatch(proxies::isRegistered), SETTLE_TIMEOUT),
                "F2",
                "a running proxy is not registered");
        // The takeover makes the last records of a killed owner readable.
        world.await(world.await(verifier.openWriter(STREAM, WriterOptions.takingOver()))
                .barrier());
        history.check(world.readAll(verifier, STREAM));
    }
}
