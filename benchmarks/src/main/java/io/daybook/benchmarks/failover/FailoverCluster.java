package io.daybook.benchmarks.failover;

import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.compare.LoopbackPorts;
import io.daybook.benchmarks.load.LocalCluster;
import io.daybook.benchmarks.load.LocalCluster.RunningProxy;
import io.daybook.benchmarks.load.ServerProbes;
import io.daybook.benchmarks.load.VerificationException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The servers of a failover benchmark, and the faults that can be injected into them.
 *
 * <p>Thread safety: for use by one thread, but {@link #close} may be called from any thread. All methods block.
 */
final class FailoverCluster implements AutoCloseable {
    static final int PROXIES = 3;

    private static final int BOOKIES = 4;
    private static final List<String> HEAP = List.of("-Xmx1g");
    private static final Duration PAUSE = Duration.ofSeconds(1);
    private static final Duration PAUSE_OF_ALL = Duration.ofSeconds(4);
    // Appends continue on the ack quorum. This time is long enough for the writers to replace the bookie.
    private static final Duration BOOKIE_HANG = Duration.ofSeconds(12);
    // Peers could take streams while the proxies reconnect and register again.
    private static final Duration AFTER_OUTAGE = Duration.ofSeconds(12);

    private final FailoverPlan plan;
    private final LocalCluster servers;
    private final List<LocalCluster.MemberPorts> members = new ArrayList<>();
    private final List<RunningProxy> proxies = new ArrayList<>();
    // The processes that repair() replaces.
    private final List<Child> victims = new ArrayList<>();
    private int bookieFaults;

    FailoverCluster(FailoverPlan plan, Path directory, String mainClass) {
        this.plan = plan;
        this.servers = new LocalCluster(directory, mainClass, BOOKIES, HEAP);
    }

    /** Returns the proxy that owns the stream with the given index before a fault. */
    static int owningProxy(int stream) {
        return stream % PROXIES;
    }

    /** Returns the proxy to which a stream's clients connect: the owner for the first three, another for the next three. */
    static int entryProxy(int stream) {
        return (stream + stream / PROXIES) % PROXIES;
    }

    void start(LocalCluster.MetadataInitializer initializer, int zooKeeperServers) throws IOException {
        List<Integer> ports = LoopbackPorts.free(3 * zooKeeperServers);
        for (int i = 0; i < ports.size(); i += 3) {
            members.add(new LocalCluster.MemberPorts(ports.get(i), ports.get(i + 1), ports.get(i + 2)));
        }
        servers.startWithMembers(initializer, members);
        for (int i = 0; i < PROXIES; i++) {
            proxies.add(servers.addProxy("proxy-" + i, HEAP));
        }
    }

    String uri() {
        return servers.uri();
    }

    List<RunningProxy> proxies() {
        return List.copyOf(proxies);
    }

    String kafkaAddresses() {
        return proxies.stream().map(proxy -> proxy.kafka().toString()).collect(Collectors.joining(","));
    }

    /** Injects a fault. If it affects one proxy, that is the one with the index {@code victim}. */
    void inject(FailoverFault fault, int victim, LoadSession session) throws IOException {
        Child proxy = proxies.get(victim).process();
        switch (fault) {
            case NONE -> session.runFor(plan.baseline());
            case KILL, KILL_MANY -> replaceLater(proxy).kill();
            case KILL_RESTART -> {
                replaceLater(proxy).kill();
                repair();
            }
            case TERM -> replaceLater(proxy).stop();
            // A proxy that survives an eviction gets a longer timeout, which would distort its next fault.
            case HANG -> Suspension.untilResumed(List.of(replaceLater(proxy)), session);
            case HANG_WITH_BOOKIE -> Suspension.untilResumed(List.of(replaceLater(proxy), nextBookie()), session);
            case HANG_WITH_LEADER ->
                Suspension.untilResumed(List.of(replaceLater(proxy), nextBookie(), zooKeeperLeader(session)), session);
            case BOOKIE_KILL -> replaceLater(nextBookie()).kill();
            case BOOKIE_HANG -> Suspension.lasting(BOOKIE_HANG, List.of(nextBookie()), session);
            case BOOKIE_ROLL -> {
                for (int i = 0; i < BOOKIES; i++) {
                    servers.restartBookie(bookieFaults++ % BOOKIES);
                }
            }
            case ZOOKEEPER_DOWN -> {
                servers.zooKeeperServers().forEach(Child::kill);
                try {
                    session.runFor(plan.outage());
                } finally {
                    // Even after Ctrl-C or a failure, the clients need ZooKeeper to close without timeouts.
                    servers.restartZooKeeper();
                }
                session.runFor(AFTER_OUTAGE);
            }
            case PAUSE -> Suspension.lasting(PAUSE, List.of(proxy), session);
            case PAUSE_ALL ->
                Suspension.lasting(
                        PAUSE_OF_ALL,
                        proxies.stream().map(RunningProxy::process).toList(),
                        session);
        }
    }

    private Child replaceLater(Child process) {
        victims.add(process);
        return process;
    }

    /** Returns the bookies in turn, because the writers have left the one that failed last. */
    private Child nextBookie() {
        return servers.bookie(bookieFaults++ % BOOKIES);
    }

    /** Waits until all members serve clients, so that a quorum remains without the leader, and returns the leader. */
    private Child zooKeeperLeader(LoadSession session) {
        session.await(
                () -> members.stream().allMatch(member -> status(member).contains("Mode: ")),
                () -> "a ZooKeeper server has not joined the ensemble");
        return IntStream.range(0, members.size())
                .filter(i -> status(members.get(i)).contains("Mode: leader"))
                .mapToObj(servers.zooKeeperServers()::get)
                .findFirst()
                .orElseThrow(() -> new VerificationException("ZooKeeper has lost its leader without a fault"));
    }

    private static String status(LocalCluster.MemberPorts member) {
        try {
            return ServerProbes.zooKeeper("127.0.0.1", member.client());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the status of ZooKeeper on port " + member.client(), e);
        }
    }

    /** Restarts the victims of the last fault. */
    void repair() throws IOException {
        for (int i = 0; i < BOOKIES; i++) {
            if (victims.remove(servers.bookie(i))) {
                servers.restartBookie(i);
            }
        }
        for (int i = 0; i < PROXIES; i++) {
            if (victims.remove(proxies.get(i).process())) {
                proxies.set(i, servers.restartProxy(proxies.get(i), HEAP));
            }
        }
    }

    /** Fails if a server that was not a victim has exited. */
    void checkRunning() throws IOException {
        for (Child server : servers.processes()) {
            if (!victims.contains(server) && server.waitForExit(0)) {
                throw new IOException("%s exited with status %d: %s"
                        .formatted(server.name(), server.exitCode(), server.lastLogLine()));
            }
        }
    }

    /** Returns the value of a metric, summed over its labels, for each running proxy that reports it. */
    Map<Child, Long> metric(String name) throws IOException {
        Pattern sample = Pattern.compile("(?m)^" + name + "(?:\\{.*})? (\\S+)$");
        Map<Child, Long> values = new HashMap<>();
        for (RunningProxy proxy : proxies) {
            if (!proxy.process().waitForExit(0)) {
                Matcher found = sample.matcher(ServerProbes.metrics(proxy.admin()));
                while (found.find()) {
                    values.merge(proxy.process(), Math.round(Double.parseDouble(found.group(1))), Long::sum);
                }
            }
        }
        return values;
    }

    @Override
    public void close() {
        servers.kill();
    }
}
