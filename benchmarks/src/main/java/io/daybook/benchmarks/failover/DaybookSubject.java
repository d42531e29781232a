package io.daybook.benchmarks.failover;

import io.daybook.base.seam.HostPort;
import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.load.LocalCluster.RunningProxy;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamOwner;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A Daybook cluster under faults. Before each fault, every proxy owns and serves streams of every kind of client. The
 * victim is the proxy that also coordinates the Kafka groups. For use by one thread.
 */
final class DaybookSubject implements FailoverSubject {
    private static final int JAVA_STREAMS = 2 * FailoverCluster.PROXIES;
    private static final String EVICTIONS = "daybook_proxy_evictions_total";

    private final FailoverPlan plan;
    private final FailoverCluster cluster;
    private final Daybook direct;
    private final OwnerLayout layout;
    private final KafkaClientLoad kafka;
    private final List<HostPort> proxies;
    private final List<CheckedLog> javaLogs = CheckedLog.numbered("java", JAVA_STREAMS, true);
    // A commit over HTTP takes several ZooKeeper writes, so only the streams with forwarded appends have consumers.
    private final List<CheckedLog> httpLogs = Stream.concat(
                    CheckedLog.numbered("http-direct", FailoverCluster.PROXIES, false).stream(),
                    CheckedLog.numbered("http-forwarded", FailoverCluster.PROXIES, true).stream())
            .toList();
    private final List<CheckedLog> victimLogs;

    private int victim;
    private long victimFollowers;
    private Map<String, StreamOwner> ownersBefore = Map.of();
    private Map<Child, Long> evictionsBefore = Map.of();

    /**
     * Creates the subject for a running cluster.
     *
     * @param direct a client that does not use the proxies
     * @param victimStreams how many additional streams the victim owns; they have no consumers
     */
    DaybookSubject(
            FailoverPlan plan,
            FailoverCluster cluster,
            Daybook direct,
            OwnerLayout layout,
            KafkaClientLoad kafka,
            int victimStreams) {
        this.plan = plan;
        this.cluster = cluster;
        this.direct = direct;
        this.layout = layout;
        this.kafka = kafka;
        this.proxies = cluster.proxies().stream().map(RunningProxy::http).toList();
        this.victimLogs = CheckedLog.numbered("many", victimStreams, false);
    }

    @Override
    public Map<String, List<CheckedLog>> logs() {
        Map<String, List<CheckedLog>> logs = new LinkedHashMap<>();
        logs.put("java", Stream.concat(javaLogs.stream(), victimLogs.stream()).toList());
        logs.put("http", httpLogs);
        logs.putAll(kafka.logs());
        return logs;
    }

    private List<CheckedLog> nativeLogs() {
        return Stream.of(javaLogs, httpLogs, victimLogs).flatMap(List::stream).toList();
    }

    @Override
    public void create(LoadSession session) {
        session.forEach(nativeLogs(), log -> direct.async().create(log.name()));
        kafka.create(session);
        session.forEach(logs().values().stream().flatMap(List::stream).toList(), log -> layout.add(log.name()));
    }

    @Override
    public String prepare(LoadSession session) throws IOException {
        cluster.repair();
        // Clients that start after the moves connect to the new owners.
        layout.arrange(wantedOwners(List.of()), session);
        kafka.start(session);
        HttpClientLoad.start(session, proxies, httpLogs);
        JavaClientLoad java = new JavaClientLoad(session, proxies);
        java.start(javaLogs, plan.fullLoad());
        session.awaitResumed();
        victim = coordinator();
        if (!victimLogs.isEmpty()) {
            layout.arrange(wantedOwners(victimLogs), session);
            java.start(victimLogs, false);
        }
        session.runFor(plan.warmup());
        session.await(() -> isSettled(session), () -> "streams keep moving without a fault");

        evictionsBefore = cluster.metric(EVICTIONS);
        ownersBefore = layout.owners();
        Child process = cluster.proxies().get(victim).process();
        victimFollowers = cluster.metric("daybook_proxy_followers").getOrDefault(process, 0L);
        return describeVictim(process);
    }

    /** Undoes the moves of the proxies' balancers, and returns true if there were none. */
    private boolean isSettled(LoadSession session) {
        victim = coordinator();
        session.awaitResumed();
        return layout.arrange(wantedOwners(victimLogs), session);
    }

    private int coordinator() {
        return cluster.proxies().stream()
                .map(proxy -> proxy.kafka().port())
                .toList()
                .indexOf(kafka.coordinatorPort());
    }

    private Map<String, HostPort> wantedOwners(List<CheckedLog> atVictim) {
        Map<String, HostPort> wanted = new HashMap<>();
        Stream.concat(Stream.of(javaLogs, httpLogs), kafka.logs().values().stream())
                .forEach(logs -> {
                    for (int i = 0; i < logs.size(); i++) {
                        wanted.put(logs.get(i).name(), proxies.get(FailoverCluster.owningProxy(i)));
                    }
                });
        atVictim.forEach(log -> wanted.put(log.name(), proxies.get(victim)));
        return wanted;
    }

    @Override
    public boolean victimHasReaders() {
        return victimFollowers > 0;
    }

    private String describeVictim(Child process) {
        long owned = ownersBefore.values().stream()
                .filter(owner -> OwnerLayout.isAt(owner, proxies.get(victim)))
                .count();
        return "%s is the coordinator, owns %d streams and serves %d followers"
                .formatted(process.name(), owned, victimFollowers);
    }

    @Override
    public void inject(FailoverFault fault, LoadSession session) throws IOException {
        cluster.inject(fault, victim, session);
    }

    @Override
    public FailoverReport.Takeovers takeovers() throws IOException {
        cluster.checkRunning();
        Long evictions = cluster.metric(EVICTIONS).entrySet().stream()
                .map(each -> each.getValue() - evictionsBefore.getOrDefault(each.getKey(), 0L))
                .reduce(Long::sum)
                .orElse(null);
        return new FailoverReport.Takeovers(layout.movedSince(ownersBefore), evictions);
    }

    @Override
    public void readBack(LoadSession session) {
        kafka.readBack(session);
        for (CheckedLog log : nativeLogs()) {
            session.checkNotFailed();
            long next = 0;
            try (LogReader reader = direct.openReader(log.name())) {
                for (ReadRecord record : reader.toTail()) {
                    log.checkRecord(next++, record.offset(), record.text());
                }
            }
            log.checkStored(next);
            if (log.isConsumed()) {
                log.checkCommitted(direct.cursors(log.name()).stream()
                        .mapToLong(CursorInfo::offset)
                        .findFirst()
                        .orElse(0));
            }
        }
    }
}
