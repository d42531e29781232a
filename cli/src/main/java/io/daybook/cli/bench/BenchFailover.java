package io.daybook.cli.bench;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.daybook.base.file.Directories;
import io.daybook.base.seam.HostPort;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.benchmarks.failover.FailoverBenchmark;
import io.daybook.benchmarks.failover.FailoverFault;
import io.daybook.benchmarks.failover.FailoverPlan;
import io.daybook.benchmarks.failover.FailoverReport;
import io.daybook.benchmarks.failover.FailoverSetup;
import io.daybook.benchmarks.failover.StreamMover;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ProgramInfo;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.wire.ProxyLinks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code daybook bench failover}: measures how long clients pause when servers of a temporary cluster fail. */
@Command(
        name = "failover",
        description = {
            "Kills and suspends servers under verified load, and prints the longest pause of appends, deliveries and commits for Java, HTTP and Kafka clients.",
            "It always starts temporary clusters of ZooKeeper, four bookies and three proxies, each a separate process with default settings. A missed target does not change the exit status."
        },
        footer = {
            "",
            "Examples: daybook bench failover --with kafka",
            "          daybook bench failover --only none,kill,hang --rounds 1 --logs logs"
        })
final class BenchFailover implements Callable<Integer> {
    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli injects this field
    private CommandSpec spec;

    @Option(
            names = "--only",
            paramLabel = "FAULT",
            split = ",",
            description = "the faults to inject: ${COMPLETION-CANDIDATES} (default: all)")
    private @Nullable List<FailoverFault> only;

    @Option(
            names = "--rounds",
            paramLabel = "N",
            defaultValue = "5",
            description = "how often each fault is injected; the worst result is printed (default: ${DEFAULT-VALUE})")
    private int rounds;

    @Option(
            names = "--repeat-for",
            paramLabel = "DURATION",
            defaultValue = "0s",
            description = "continue after the last round until Daybook's faults have taken this long (default: 0s)")
    private Duration repeatFor = Duration.ZERO;

    @Option(
            names = "--warmup",
            paramLabel = "DURATION",
            defaultValue = "2s",
            description = "how long the clients run before each fault (default: 2s)")
    private Duration warmup = Duration.ZERO;

    @Option(
            names = "--baseline",
            paramLabel = "DURATION",
            defaultValue = "10s",
            description = "length of the fault 'none' (default: 10s)")
    private Duration baseline = Duration.ZERO;

    @Option(
            names = "--outage",
            paramLabel = "DURATION",
            defaultValue = "45s",
            description = "length of the fault 'zookeeper-down' (default: 45s)")
    private Duration outage = Duration.ZERO;

    @Option(
            names = "--streams",
            paramLabel = "N",
            defaultValue = "1000",
            description =
                    "number of additional streams that the victim of 'kill-many' owns (default: ${DEFAULT-VALUE})")
    private int streams;

    @Option(names = "--full-load", description = "let the Java clients append as fast as they can")
    private boolean fullLoad;

    @Option(
            names = "--with",
            paramLabel = "PEER",
            description =
                    "'kafka' also injects none, kill, kill-restart, kill-many, term and hang into three stock Kafka brokers")
    private @Nullable String peer;

    @Option(
            names = "--stock-class-path",
            paramLabel = "PATH",
            description = "class path of the brokers, such as '/opt/kafka/libs/*' (default: a downloaded release)")
    private @Nullable String stockClassPath;

    @Option(
            names = "--logs",
            paramLabel = "DIR",
            description = "keep the servers' logs in this directory, also if the run fails; replaces earlier logs")
    private @Nullable Path logs;

    @Mixin
    private final WorkspaceOption data = new WorkspaceOption();

    /** Moves streams to a proxy. Ignores the user's configuration: the temporary proxies have no TLS or tokens. */
    private record ConnectedMover(ProxyLinks links, ProxyCalls calls, String url) implements StreamMover {
        static StreamMover open(HostPort proxy) {
            ProxyLinks links = ProxyLinks.plain(() -> null);
            return new ConnectedMover(links, ProxyCalls.forCommand(links), links.url(proxy.toString()));
        }

        @Override
        public CompletableFuture<?> move(String stream) {
            return calls.fetch(url, stream);
        }

        @Override
        public void close() {
            links.close();
        }
    }

    @Override
    public Integer call() throws IOException {
        FailoverPlan plan = plan();
        data.check();
        if (logs != null) {
            WorkspaceOption.requireWritable("--logs", Files.exists(logs) ? logs : Directories.create(logs));
        }
        StockRelease kafka = peer == null ? null : PeerOptions.release(StockRelease.Product.KAFKA, stockClassPath);
        FailoverSetup setup =
                new FailoverSetup(ProgramInfo.MAIN_CLASS, Connection::init, ConnectedMover::open, kafka, logs);
        // Kafka's clients log each retry. An error that is not retriable fails the run with its message.
        if (LoggerFactory.getLogger("org.apache.kafka") instanceof Logger clientLog && !clientLog.isDebugEnabled()) {
            clientLog.setLevel(Level.OFF);
        }
        return data.run((workspace, shutdown) -> {
            FailoverReport report = new FailoverReport();
            try {
                new FailoverBenchmark(plan, setup, workspace, report).run();
            } finally {
                // A late failure must not discard the earlier measurements.
                if (!report.rows().isEmpty() && !shutdown.received()) {
                    output.print(new Table<>(FailoverReport.Row.class, report.rows()));
                }
            }
            return ExitCode.OK;
        });
    }

    private FailoverPlan plan() {
        List<FailoverFault> faults = only == null ? List.of(FailoverFault.values()) : only;
        if (peer != null && !peer.equals("kafka")) {
            throw new CommandFailure(ExitCode.USAGE, "--with %s is not supported; use --with kafka".formatted(peer));
        }
        rejectUnless(peer != null, "--stock-class-path", "--with kafka");
        rejectUnless(
                faults.stream().anyMatch(FailoverFault::appliesToBrokers), "--with", "a fault that applies to brokers");
        rejectUnless(!fullLoad, "--with", "the same load on both systems, which --full-load prevents");
        rejectUnless(faults.contains(FailoverFault.NONE), "--baseline", "the fault 'none'");
        rejectUnless(faults.contains(FailoverFault.ZOOKEEPER_DOWN), "--outage", "the fault 'zookeeper-down'");
        rejectUnless(faults.contains(FailoverFault.KILL_MANY), "--streams", "the fault 'kill-many'");
        try {
            return new FailoverPlan(faults, rounds, repeatFor, streams, warmup, baseline, outage, fullLoad);
        } catch (IllegalArgumentException invalid) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(invalid.getMessage()), invalid);
        }
    }

    private void rejectUnless(boolean applies, String option, String requirement) {
        if (!applies && spec.commandLine().getParseResult().hasMatchedOption(option)) {
            throw new CommandFailure(ExitCode.USAGE, "%s requires %s".formatted(option, requirement));
        }
    }
}
