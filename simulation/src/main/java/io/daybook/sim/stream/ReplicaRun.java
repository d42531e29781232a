package io.daybook.sim.stream;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.service.StreamRef;
import io.daybook.replica.Replica;
import io.daybook.replica.ReplicaOptions;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * One run of the leader scenario with {@link Replica}s, which connect directly or through proxies. A process can be paused
 * after any task or request, also for longer than its lease. Replicas and proxies are killed and cut off, and clients
 * that do not lead try to append. {@link TermLeaders} run in the same processes.
 */
final class ReplicaRun {
    private static final String LOG = "machine";
    private static final int STEPS = 24;
    private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(30);
    private static final long OUTAGE_NANOS_MAX = Duration.ofSeconds(90).toNanos();
    private static final List<String> PROXIES = List.of("http://p0", "http://p1");
    private static final List<String> NAMES = List.of("a", "b", "c");

    /** The running process of a replica. */
    private record Member(String name, Namespace namespace, CommandList machine, Replica<Integer> replica) {}

    private record Call(Member member, CompletableFuture<?> result) {}

    private final SimWorld sim;
    private final StreamWorld world;
    private final SimRandom random;
    private final SimProxies proxies;
    private final TermLeaders terms;
    private final LeaderHistory history = new LeaderHistory();
    private final TreeMap<String, Member> members = new TreeMap<>();
    private final TreeMap<String, Loops> cutOff = new TreeMap<>();
    private final TreeSet<String> refusedCommands = new TreeSet<>();
    private final List<Call> calls = new ArrayList<>();
    private final int pausesPerMillion;
    private long commands;
    private boolean healed;

    ReplicaRun(SimWorld sim) {
        this.sim = sim;
        this.world = new StreamWorld(sim);
        this.random = sim.random("story");
        this.proxies = new SimProxies(world, PROXIES);
        this.terms = new TermLeaders(sim);
        this.pausesPerMillion = (int) random.magnitude(100, 10_000);
        world.loopCount = 1 + random.below(2);
    }

    void run() {
        Namespace verifier = world.process("verifier");
        world.await(verifier.create(LOG));
        world.await(verifier.create(TermLeaders.STREAM));
        // Small records give a snapshot several parts.
        world.await(
                verifier.create(LOG + "/snapshots", StreamConfig.DEFAULT.withRecordSizeFitted(DataSize.bytes(400))));
        proxies.failureTimeout(Duration.ofSeconds(random.below(5) == 0 ? 2 : 60));
        PROXIES.forEach(proxies::restart);
        world.janitor();
        world.ledgers.cutOff(
                loop -> cutOff.values().stream().anyMatch(loops -> loops.all().contains(IsolatedLoop.unwrap(loop))));
        NAMES.forEach(this::start);
        if (random.flip()) {
            sim.faults().metaLostReply = (int) random.magnitude(1_000, 100_000);
            sim.faults().metaStaleRead = (int) random.magnitude(1_000, 500_000);
        }
        useReplicas();
        for (int step = 0; step < STEPS; step++) {
            step(NAMES.get(random.below(NAMES.size())), PROXIES.get(random.below(PROXIES.size())));
            sim.runFor(Duration.ofNanos(random.magnitude(50_000_000, 30_000_000_000L)));
            terms.checkProperty(verifier);
        }
        finish(verifier);
    }

    /** Starts a process with an empty state machine. If it cannot connect, it stays down until a later step. */
    private void start(String name) {
        SimNode node = sim.node(name);
        members.remove(name);
        if (node.alive()) {
            node.kill();
        }
        node.restart();
        Loop loop = node.loop("replica");
        Runnable mayPause = () -> pause(node, pausesPerMillion);
        CommandList machine = new CommandList(history, () -> pause(node, 20 * pausesPerMillion));
        ReplicaOptions options = ReplicaOptions.DEFAULT
                .withSnapshotAfter(DataSize.bytes(random.magnitude(100, 3_000)))
                .withExecutor(new LoopScheduler(loop, mayPause));
        CompletableFuture<Namespace> connected = random.flip()
                ? world.open(name, mayPause)
                : CompletableFuture.completedFuture(new SimProxyClient(proxies, loop, random, mayPause));
        connected
                .thenApply(client -> Daybook.of(client).namespace())
                .thenAccept(namespace -> Replica.startAsync(namespace, LOG, machine, options)
                        .thenAccept(replica -> {
                            Member member = new Member(name, namespace, machine, replica);
                            members.put(name, member);
                            replica.closed()
                                    .whenComplete(sim.checked((closed, failure) -> StreamHistory.require(
                                            failure == null || !member.equals(members.get(name)),
                                            "L5",
                                            "replica %s has stopped: %s",
                                            name,
                                            failure)));
                        }));
    }

    private void pause(SimNode node, int perMillion) {
        if (!healed && node.alive() && random.chance(perMillion)) {
            node.pause(Duration.ofNanos(random.magnitude(500_000_000, OUTAGE_NANOS_MAX)));
        }
    }

    private void step(String name, String proxy) {
        Member member = members.get(name);
        switch (random.below(20)) {
            case 0, 1 -> start(name);
            case 2, 3 -> {
                if (member != null) {
                    track(member, member.replica().closeAsync())
                            .thenRun(() -> sim.later(0, () -> {
                                if (member.equals(members.get(name)) && !healed) {
                                    start(name);
                                }
                            }));
                }
            }
            case 4, 5 -> cut(name);
            case 6 -> cut(proxy);
            case 7 -> {
                String paused = random.flip() ? proxy : name;
                sim.node(paused).pause(Duration.ofNanos(random.magnitude(1_000_000_000, OUTAGE_NANOS_MAX)));
                sim.metadata().expireSession(paused);
            }
            case 8 -> proxies.restart(proxy);
            case 9 -> proxies.evict(proxy);
            case 10 -> world.ledgers.breakHandles(random.flip());
            case 11 -> appendWithoutLeading(random.flip() ? LOG : TermLeaders.STREAM);
            case 12 ->
                members.values().forEach(each -> track(each, each.replica().snapshot()));
            case 13 -> {
                OwnedStreams owned = proxies.owned(proxy);
                if (owned != null) {
                    owned.transfers().fetch(LOG);
                }
            }
            default -> {
                if (member != null) {
                    terms.campaign(member.namespace());
                }
            }
        }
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

    /** Such an append succeeds only between a resignation and the next election. */
    private void appendWithoutLeading(String stream) {
        List<LogRecord> records = List.of(LogRecord.of("stranger-" + ++commands));
        AppendOptions once = AppendOptions.DEFAULT.withProducer(new ProducerSequence(-commands, 0, 0));
        proxies.call((service, caller) -> service.writes().append(caller, StreamRef.named(stream), records, once))
                .whenComplete(sim.checked((appended, failure) -> {}));
    }

    /** Sends commands to every replica that believes it leads, and exact reads to any replica. */
    private void useReplicas() {
        if (healed) {
            return;
        }
        for (Member member : List.copyOf(members.values())) {
            for (int i = member.replica().isLeader() ? random.below(4) : 0; i > 0; i--) {
                submit(member);
            }
            if (random.below(4) == 0) {
                read(member);
            }
        }
        sim.later(random.magnitude(2_000_000, 4_000_000_000L), this::useReplicas);
    }

    private CompletableFuture<Integer> submit(Member member) {
        String command = member.name() + "-" + ++commands;
        return track(member, member.replica().submit(LogRecord.of(command)))
                .whenComplete(sim.checked((position, failure) -> {
                    if (failure == null) {
                        history.onStored(command, position);
                        // Another replica cannot have heard of this command yet.
                        members.values().stream()
                                .filter(other -> random.below(8) == 0)
                                .forEach(this::read);
                    } else if (failure instanceof StreamException known && known.outcome() == Outcome.NOT_APPLIED) {
                        refusedCommands.add(command);
                    }
                }));
    }

    private CompletableFuture<List<String>> read(Member member) {
        long acknowledged = history.acknowledgedTail();
        return track(member, member.replica().read(member.machine()::commands))
                .whenComplete(sim.checked((seen, failure) -> {
                    if (seen != null) {
                        StreamHistory.require(
                                seen.size() >= acknowledged,
                                "L6",
                                "%s read %d commands after %d had completed or been read",
                                member.name(),
                                seen.size(),
                                acknowledged);
                        if (!seen.isEmpty()) {
                            history.onStored(seen.getLast(), seen.size() - 1);
                        }
                    }
                }));
    }

    private <T> CompletableFuture<T> track(Member member, CompletableFuture<T> result) {
        calls.add(new Call(member, result));
        return result;
    }

    private void finish(Namespace verifier) {
        if (random.flip()) {
            // The new replica must then recover both streams alone, possibly in the middle of a snapshot.
            members.values().forEach(member -> member.replica().snapshot());
            sim.runFor(Duration.ofNanos(random.magnitude(1_000_000, 500_000_000)));
            members.clear();
            NAMES.forEach(name -> sim.node(name).kill());
        }
        healed = true;
        terms.stop();
        List.copyOf(cutOff.keySet()).forEach(this::reconnect);
        sim.heal();
        proxies.heal();
        // Let the last pauses and delayed duplicates end.
        sim.runFor(Duration.ofSeconds(240));
        terms.checkProperty(verifier);

        start("new");
        StreamHistory.require(
                sim.runUntil(() -> members.containsKey("new") && leader().isPresent(), SETTLE_TIMEOUT),
                "L4",
                "no replica leads although the faults have ended");
        CompletableFuture<Integer> last = submit(leader().orElseThrow());
        StreamHistory.require(
                sim.runUntil(last::isDone, SETTLE_TIMEOUT) && !last.isCompletedExceptionally(),
                "L4",
                "the leader completes no command although the faults have ended: %s",
                last);
        calls.removeIf(call -> !members.containsValue(call.member()));
        StreamHistory.require(
                calls.stream().allMatch(call -> sim.runUntil(call.result()::isDone, SETTLE_TIMEOUT)),
                "L4",
                "a call of a replica never ends");
        List<String> expected = awaitRead(Objects.requireNonNull(members.get("new")));
        for (Member member : members.values()) {
            StreamHistory.require(
                    member.replica().closed().isDone() || awaitRead(member).equals(expected),
                    "L3",
                    "replica %s differs from a new replica",
                    member.name());
        }
        refusedCommands.retainAll(expected);
        StreamHistory.require(refusedCommands.isEmpty(), "L3", "%s were refused, but are applied", refusedCommands);
    }

    private Optional<Member> leader() {
        return members.values().stream()
                .filter(member -> member.replica().isLeader())
                .findFirst();
    }

    private List<String> awaitRead(Member member) {
        CompletableFuture<List<String>> read = read(member);
        StreamHistory.require(
                sim.runUntil(read::isDone, SETTLE_TIMEOUT) && !read.isCompletedExceptionally(),
                "L4",
                "replica %s serves no read although the faults have ended: %s",
                member.name(),
                read);
        return sim.await(read);
    }
}
