package io.daybook.benchmarks.scale;

import io.daybook.base.seam.HostPort;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.compare.ComparisonWorkspace;
import io.daybook.benchmarks.compare.PeerRun;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.benchmarks.load.LocalCluster;
import io.daybook.benchmarks.load.LocalCluster.RunningProxy;
import io.daybook.benchmarks.load.ProgressMonitor;
import io.daybook.benchmarks.load.VerificationException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the selected parts of the scale benchmark. Parts whose streams would distort each other's figures run on separate
 * temporary clusters, one after the other.
 *
 * <p>Thread safety: for use by one thread.
 */
public final class ScaleBenchmark {
    private static final int PARTITIONS_TARGET = 10_000;
    private static final String MISMATCH = "mismatch: ";

    private final ScalePlan plan;
    private final String mainClass;
    private final LocalCluster.MetadataInitializer initializer;
    private final ComparisonWorkspace workspace;
    private final ProgressMonitor progress;
    private final Clock clock = SystemClock.INSTANCE;
    private final ScaleReport report = new ScaleReport();

    /**
     * Creates a benchmark that can run once.
     *
     * @param mainClass the main class whose commands run the servers
     */
    public ScaleBenchmark(
            ScalePlan plan,
            String mainClass,
            LocalCluster.MetadataInitializer initializer,
            ComparisonWorkspace workspace,
            ProgressMonitor progress) {
        this.plan = plan;
        this.mainClass = mainClass;
        this.initializer = initializer;
        this.workspace = workspace;
        this.progress = progress;
    }

    /**
     * Runs the benchmark. A part whose requests fail is reported as failed, and the other parts still run.
     *
     * @throws IOException if a cluster does not start
     * @throws VerificationException if a record that was read differs from the acknowledged one
     * @throws io.daybook.benchmarks.compare.ComparisonAborted if the process is interrupted or the disk is almost full
     */
    public ScaleReport run() throws IOException {
        onCluster(this::runStreamCountParts, ScalePart.STREAMS, ScalePart.LATENCY, ScalePart.IDLE, ScalePart.BALANCE);
        onCluster(this::runClientParts, ScalePart.SEGMENTS, ScalePart.READ, ScalePart.CLIENTS, ScalePart.KAFKA);
        onCluster(
                cluster -> attempt(ScalePart.FAIRNESS, cluster, new FairnessPart(plan, cluster, report)::run),
                ScalePart.FAIRNESS);
        return report;
    }

    private interface PartWork {
        void run(ClientFleet fleet) throws IOException;
    }

    private void onCluster(Consumer<ScaleCluster> work, ScalePart... parts) throws IOException {
        if (Stream.of(parts).noneMatch(plan.parts()::contains)) {
            return;
        }
        workspace.run(directory -> {
            System.err.println("starting ZooKeeper, three bookies and two proxies in " + directory);
            try (ScaleCluster cluster = new ScaleCluster(directory, mainClass)) {
                workspace.onAbort(cluster::close);
                cluster.start(initializer);
                try {
                    work.accept(cluster);
                } finally {
                    cluster.printLogProblems();
                }
                return report;
            }
        });
    }

    private void runStreamCountParts(ScaleCluster cluster) {
        StreamCountParts parts = new StreamCountParts(plan, cluster, report, clock);
        if (attempt(ScalePart.STREAMS, cluster, parts::populate)) {
            attemptIfSelected(ScalePart.LATENCY, cluster, parts::latency);
            attemptIfSelected(ScalePart.IDLE, cluster, parts::idle);
            attemptIfSelected(ScalePart.BALANCE, cluster, parts::balance);
        } else {
            Stream.of(ScalePart.LATENCY, ScalePart.IDLE, ScalePart.BALANCE)
                    .filter(plan.parts()::contains)
                    .forEach(part -> report.addFailure(part, "the streams could not be written and read back"));
        }
    }

    private void runClientParts(ScaleCluster cluster) {
        ClientParts parts = new ClientParts(plan, cluster, report, clock);
        attemptIfSelected(ScalePart.SEGMENTS, cluster, parts::segments);
        attemptIfSelected(ScalePart.READ, cluster, parts::read);

        attemptIfSelected(ScalePart.CLIENTS, cluster, parts::clients);
        attemptIfSelected(ScalePart.KAFKA, cluster, fleet -> kafka(cluster));
    }

    private void attemptIfSelected(ScalePart part, ScaleCluster cluster, PartWork work) {
        if (plan.parts().contains(part)) {
            attempt(part, cluster, work);
        }
    }

    /** Runs a part with new clients, and returns whether it completed. */
    private boolean attempt(ScalePart part, ScaleCluster cluster, PartWork work) {
        System.err.println("part " + part);
        List<HostPort> proxies =
                cluster.proxies().stream().map(RunningProxy::http).toList();
        try (ClientFleet fleet = new ClientFleet(proxies, clock, progress)) {
            cluster.checkRunning();
            work.run(fleet);
            cluster.checkRunning();
            return true;
        } catch (IOException | CompletionException | IllegalStateException failure) {
            Throwable cause = failure instanceof CompletionException
                    ? Objects.requireNonNullElse(failure.getCause(), failure)
                    : failure;
            if (cause instanceof VerificationException mismatch) {
                throw mismatch;
            }
            // An abort kills the servers, which is not a failure of this part.
            if (progress.isCancelled() || cluster.isClosed()) {
                throw new CancellationException("the run was cancelled");
            }
            report.addFailure(part, reason(cluster, cause));
            return false;
        }
    }

    /** Returns the exit of a server if there was one, because it explains the failure of a request. */
    private static String reason(ScaleCluster cluster, Throwable cause) {
        try {
            cluster.checkRunning();
            return String.valueOf(cause.getMessage());
        } catch (IOException exited) {
            return String.valueOf(exited.getMessage());
        }
    }

    /** Runs Kafka's client, which is part of this program's class path, in a child process like that of a comparison. */
    private void kafka(ScaleCluster cluster) throws IOException {
        StockRelease release;
        try {
            release = StockRelease.fromClassPath(StockRelease.Product.KAFKA, System.getProperty("java.class.path"));
        } catch (IllegalArgumentException missing) {
            throw new IOException("Kafka's client is not on the class path", missing);
        }
        // Without Logback the client logs nothing, whatever configuration is on the class path.
        List<Path> jars = release.jars().stream()
                .filter(jar -> !String.valueOf(jar.getFileName()).startsWith("logback-"))
                .toList();
        String brokers = cluster.proxies().stream()
                .map(proxy -> proxy.kafka().toString())
                .collect(Collectors.joining(","));
        System.err.printf("writing and consuming %d partitions%n", plan.partitions());
        List<String> result;
        try (Children clients = new Children()) {
            workspace.onAbort(clients::kill);
            result = PeerRun.of(new StockRelease(release.product(), jars), "KafkaPartitions", cluster.directory())
                    .runProgram(List.of(brokers, Integer.toString(plan.partitions())), clients);
        }
        if (result.get(0).startsWith(MISMATCH)) {
            throw new VerificationException(result.get(0).substring(MISMATCH.length()));
        }
        report.addCount(
                ScalePart.KAFKA,
                "partitions written and consumed by a group",
                Long.parseLong(result.get(0)),
                PARTITIONS_TARGET,
                result.get(1));
    }
}
