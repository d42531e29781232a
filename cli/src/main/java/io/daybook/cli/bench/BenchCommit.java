package io.daybook.cli.bench;

import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.commit.BareZooKeeper;
import io.daybook.benchmarks.commit.CommitLoop;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.MetadataOption;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.connection.ProxyAddressConverter;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Daybook;
import io.daybook.proxy.ProxyClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook bench commit}: compares a consumer that commits every record with bare ZooKeeper writes. */
@Command(
        name = "commit",
        description = {
            "Measures a consumer that commits its cursor after every record. As a baseline, it alternates with sequential writes through a plain ZooKeeper client.",
            "Needs a running cluster. Prints the median rates, and the median ratio to ZooKeeper's rate in the same round."
        },
        footer = {"", "Example: daybook bench commit --proxy 127.0.0.1:3180"})
final class BenchCommit implements Callable<Integer> {
    private static final int WARMUP_ROUNDS = 2;

    @Mixin
    private final MetadataOption metadata = new MetadataOption();

    @Mixin
    private final ClientOptions client = new ClientOptions();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Option(
            names = "--proxy",
            paramLabel = "HOST:PORT",
            converter = ProxyAddressConverter.class,
            description = "also measure through this proxy of the cluster")
    private @Nullable String proxy;

    @Option(
            names = "--commits",
            paramLabel = "N",
            description = "number of commits or writes per measurement (default: 5000)")
    private int commits = 5_000;

    @Option(
            names = "--rounds",
            paramLabel = "N",
            description = "number of measured rounds, after two warm-up rounds (default: 5)")
    private int rounds = 5;

    record RateRow(String path, long perSecond, double ratio) {}

    /** One measurement, which returns its rate in operations per second. */
    private interface Measurement {
        double run() throws IOException, InterruptedException;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (commits < 1 || rounds < 1) {
            throw new CommandFailure(ExitCode.USAGE, "--commits and --rounds must be 1 or more");
        }
        ClientOptions.Settings settings = client.read();
        client.reportVariable();
        String uri = metadata.choose(settings.cluster());
        String stream = "bench-commit-%s-%s".formatted(ProcessHandle.current().pid(), SystemClock.INSTANCE.millis());
        try (Connection connection = Connection.open(uri, settings.client(), settings.streams(), settings.archive());
                BareZooKeeper zooKeeper = new BareZooKeeper(connection.uri());
                Daybook direct = Daybook.of(connection.namespace(NamespaceOptions.DEFAULT_ROOT, "bench"));
                CommitLoop directLoop = CommitLoop.create(direct, stream, commits)) {
            Map<String, Measurement> measurements = new LinkedHashMap<>();
            measurements.put("zookeeper", () -> zooKeeper.writesPerSecond(commits));
            measurements.put("direct", directLoop::commitsPerSecond);
            if (proxy == null) {
                measure(measurements);
                return ExitCode.OK;
            }
            try (Daybook proxied = Daybook.of(CommandFailure.checkUsage(
                                    () -> ProxyClient.connect("daybook://" + proxy, settings.proxies()))
                            .join());
                    CommitLoop proxiedLoop = CommitLoop.create(proxied, stream + "-proxy", commits)) {
                measurements.put("proxy", proxiedLoop::commitsPerSecond);
                measure(measurements);
            }
        }
        return ExitCode.OK;
    }

    private void measure(Map<String, Measurement> measurements) throws IOException, InterruptedException {
        for (int i = 0; i < WARMUP_ROUNDS; i++) {
            runRound("warm-up", measurements);
        }
        List<double[]> measured = new ArrayList<>();
        for (int i = 1; i <= rounds; i++) {
            measured.add(runRound("round " + i, measurements));
        }
        List<String> names = List.copyOf(measurements.keySet());
        Table<RateRow> table = new Table<>(RateRow.class);
        for (int i = 0; i < names.size(); i++) {
            int measurement = i;
            double rate =
                    median(measured.stream().map(round -> round[measurement]).toList());
            double ratio = median(measured.stream()
                    .map(round -> round[measurement] / round[0])
                    .toList());
            table.add(new RateRow(names.get(measurement), Math.round(rate), Math.round(100 * ratio) / 100.0));
        }
        output.print(table);
    }

    /** Runs each measurement once and returns the rates. The first rate is the baseline. */
    private static double[] runRound(String label, Map<String, Measurement> measurements)
            throws IOException, InterruptedException {
        double[] rates = new double[measurements.size()];
        StringBuilder progress = new StringBuilder(label + ":");
        int i = 0;
        for (Map.Entry<String, Measurement> measurement : measurements.entrySet()) {
            rates[i] = measurement.getValue().run();
            progress.append(" %s %.0f/s".formatted(measurement.getKey(), rates[i++]));
        }
        System.err.println(progress);
        return rates;
    }

    private static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }
}
