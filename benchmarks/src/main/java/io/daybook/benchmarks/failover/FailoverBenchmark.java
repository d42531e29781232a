package io.daybook.benchmarks.failover;

import io.daybook.base.file.Directories;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.compare.ComparisonWorkspace;
import io.daybook.benchmarks.compare.KafkaCluster;
import io.daybook.benchmarks.compare.PeerRun;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.namespace.Daybook;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Injects faults into temporary clusters under verified load, and measures the pauses of the clients. The faults that
 * need a ZooKeeper ensemble or many streams each run on a separate cluster.
 *
 * <p>Thread safety: for use by one thread. An instance can run once.
 */
public final class FailoverBenchmark {
    private static final int ENSEMBLE_SIZE = 3;
    private static final int PREPARATIONS_MAX = 3;

    private final Clock clock = SystemClock.INSTANCE;
    private final FailoverPlan plan;
    private final FailoverSetup setup;
    private final ComparisonWorkspace workspace;
    private final FailoverReport report;
    private volatile boolean aborted;
    private volatile boolean clientsRunning;

    /** @param report receives each result immediately, so a failed run keeps its earlier results */
    public FailoverBenchmark(
            FailoverPlan plan, FailoverSetup setup, ComparisonWorkspace workspace, FailoverReport report) {
        this.plan = plan;
        this.setup = setup;
        this.workspace = workspace;
        this.report = report;
    }

    /**
     * Runs the benchmark.
     *
     * @throws IOException if a server does not start, or exits by itself
     * @throws VerificationException if a record is lost, duplicated or reordered, or a client fails or stalls
     * @throws io.daybook.benchmarks.compare.ComparisonAborted if the process is interrupted or the disk is almost full
     */
    public void run() throws IOException {
        Map<String, List<FailoverFault>> clusters = plan.faults().stream()
                .collect(
                        Collectors.groupingBy(FailoverBenchmark::clusterName, LinkedHashMap::new, Collectors.toList()));
        for (Map.Entry<String, List<FailoverFault>> each : clusters.entrySet()) {
            inDirectory(each.getKey(), (directory, adapters) -> runDaybook(each.getValue(), directory, adapters));
        }
        StockRelease kafka = setup.kafka();
        if (kafka != null) {
            for (Map.Entry<String, List<FailoverFault>> each : clusters.entrySet()) {
                List<FailoverFault> faults = each.getValue().stream()
                        .filter(FailoverFault::appliesToBrokers)
                        .toList();
                if (!faults.isEmpty()) {
                    inDirectory(
                            each.getKey().replace(FailoverReport.DAYBOOK, FailoverReport.KAFKA),
                            (directory, adapters) -> runKafka(kafka, faults, directory, adapters));
                }
            }
        }
    }

    private static String clusterName(FailoverFault fault) {
        return switch (fault) {
            case HANG_WITH_LEADER -> "daybook-ensemble";
            case KILL_MANY -> "daybook-many";
            default -> "daybook";
        };
    }

    private interface ClusterRun {
        void run(Path directory, ClassLoader adapters) throws IOException;
    }

    private void inDirectory(String name, ClusterRun work) throws IOException {
        workspace.run(directory -> {
            System.err.printf("starting the cluster '%s' in %s%n", name, directory);
            workspace.onAbort(() -> aborted = true);
            try (URLClassLoader adapters = PeerRun.loaderOf(KafkaClientLoad.ADAPTER, directory)) {
                work.run(directory, adapters);
            } finally {
                keepLogs(name, directory);
            }
            return report;
        });
    }

    private void keepLogs(String name, Path directory) throws IOException {
        Path logs = setup.logs();
        if (logs == null) {
            return;
        }
        Path target = Directories.create(logs.resolve(name));
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.log")) {
            for (Path file : files) {
                Files.copy(file, target.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private void runDaybook(List<FailoverFault> faults, Path directory, ClassLoader adapters) throws IOException {
        try (FailoverCluster cluster = new FailoverCluster(plan, directory, setup.mainClass())) {
            closeOnAbort(cluster::close);
            cluster.start(setup.initializer(), faults.contains(FailoverFault.HANG_WITH_LEADER) ? ENSEMBLE_SIZE : 1);
            try (Daybook direct = Daybook.connect(cluster.uri())) {
                DaybookSubject subject = new DaybookSubject(
                        plan,
                        cluster,
                        direct,
                        new OwnerLayout(direct, setup.movers()),
                        new KafkaClientLoad(adapters, cluster.kafkaAddresses()),
                        faults.contains(FailoverFault.KILL_MANY) ? plan.streams() : 0);
                Duration share = plan.repeatFor()
                        .multipliedBy(faults.size())
                        .dividedBy(plan.faults().size());
                runRounds(FailoverReport.DAYBOOK, subject, faults, share);
            }
        }
    }

    private void runKafka(StockRelease release, List<FailoverFault> faults, Path directory, ClassLoader adapters)
            throws IOException {
        try (KafkaCluster cluster = new KafkaCluster(release, directory)) {
            closeOnAbort(cluster::close);
            KafkaClientLoad clients = new KafkaClientLoad(adapters, cluster.start(FailoverCluster.PROXIES, Map.of()));
            int partitions = faults.contains(FailoverFault.KILL_MANY) ? plan.streams() : 0;
            runRounds(
                    FailoverReport.KAFKA, new KafkaSubject(plan, cluster, clients, partitions), faults, Duration.ZERO);
        }
    }

    /**
     * Closes the cluster on an abort, unless clients are running. They notice the abort by themselves, and would wait
     * for timeouts if their servers were killed first.
     */
    private void closeOnAbort(Runnable closeCluster) {
        clientsRunning = false;
        workspace.onAbort(() -> {
            if (!clientsRunning) {
                closeCluster.run();
            }
        });
    }

    private void runRounds(String system, FailoverSubject subject, List<FailoverFault> faults, Duration atLeast)
            throws IOException {
        System.err.println("starting the clients");
        clientsRunning = true;
        try (LoadSession session = newSession()) {
            subject.create(session);
        }
        long endNanos = clock.nanos() + atLeast.toNanos();
        for (int i = 0; i / faults.size() < plan.rounds() || endNanos - clock.nanos() > 0; i++) {
            measure(system, subject, faults.get(i % faults.size()), i / faults.size() + 1);
        }
        try (LoadSession session = newSession()) {
            subject.readBack(session);
        }
        System.err.printf(
                "read back and verified %d records%n",
                allLogs(subject).mapToLong(CheckedLog::sent).sum());
    }

    private void measure(String system, FailoverSubject subject, FailoverFault fault, int round) throws IOException {
        for (int attempt = 0; attempt < PREPARATIONS_MAX; attempt++) {
            if (tryMeasure(system, subject, fault, round)) {
                return;
            }
            System.err.println("the readers have left the victim before the fault");
        }
        throw new IOException("the readers keep leaving their proxy without a fault; use an idle machine");
    }

    /** Measures one fault. Returns false without injecting it if the server to fail has no readers. */
    private boolean tryMeasure(String system, FailoverSubject subject, FailoverFault fault, int round)
            throws IOException {
        try (LoadSession session = newSession()) {
            String victim = subject.prepare(session);
            if (fault != FailoverFault.NONE && !subject.victimHasReaders()) {
                session.finish();
                return false;
            }
            System.err.printf("%tT.%<tL %s, round %d: %s%n", clock.millis(), fault, round, victim);
            allLogs(subject).forEach(CheckedLog::resetMeasurements);
            subject.inject(fault, session);
            session.awaitResumed();

            Map<String, FailoverReport.Pauses> pauses = new LinkedHashMap<>();
            subject.logs().forEach((client, logs) -> pauses.put(client, FailoverReport.Pauses.of(logs)));
            System.err.println("  append/delivery/commit: " + report.add(system, fault, pauses, subject.takeovers()));
            session.finish();
            return true;
        }
    }

    private LoadSession newSession() {
        return new LoadSession(clock, () -> aborted);
    }

    private static Stream<CheckedLog> allLogs(FailoverSubject subject) {
        return subject.logs().values().stream().flatMap(List::stream);
    }
}
