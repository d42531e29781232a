package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A proxy process with a Kafka port, which keeps its ports when it is restarted. */
final class KafkaProxyProcess implements AutoCloseable {
    private final Path log;
    private final String metadata;
    private final List<String> settings;
    private String httpAddress = "127.0.0.1:" + TestPorts.reserve();
    private String kafkaAddress = "127.0.0.1:" + TestPorts.reserve();
    private DaybookProcess process;

    /** Starts a proxy. The {@code settings} have the form KEY=VALUE. */
    KafkaProxyProcess(Path log, String metadata, String... settings) throws IOException {
        this.log = log;
        this.metadata = metadata;
        this.settings = List.of(settings);
        this.process = start(null);
    }

    private DaybookProcess start(@Nullable Path release) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("proxy", "start", "--metadata", metadata));
        arguments.addAll(List.of("--port", port(httpAddress), "--set", "proxy.kafka.port=" + port(kafkaAddress)));
        settings.forEach(setting -> arguments.addAll(List.of("--set", setting)));
        DaybookProcess started = release == null
                ? DaybookProcess.start(log, arguments)
                : DaybookProcess.startRelease(release, log, arguments);
        String ready = started.awaitReady();
        httpAddress = ready.replaceAll(".*http=(\\S+).*", "$1");
        kafkaAddress = ready.replaceAll(".*kafka=(\\S+).*", "$1");
        return started;
    }

    private static String port(String address) {
        return address.substring(address.lastIndexOf(':') + 1);
    }

    /** Starts the proxy again after it has exited. */
    void restart() throws IOException {
        process = start(null);
    }

    /** Starts the proxy again after it has exited, with the jars of another release. */
    void restartAs(Path release) throws IOException {
        process = start(release);
    }

    DaybookProcess process() {
        return process;
    }

    String kafkaAddress() {
        return kafkaAddress;
    }

    String metadata() {
        return metadata;
    }

    String httpAddress() {
        return httpAddress;
    }

    /** Lets new topics keep the compression of their producers. */
    void enableKafkaBatches() throws IOException, InterruptedException {
        run(List.of("cluster", "enable", "kafka-batches", "--yes", "--metadata", metadata));
    }

    /** Runs {@code daybook proxy drain} with the given options. */
    void drain(String... options) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(List.of("proxy", "drain", httpAddress));
        arguments.addAll(List.of(options));
        run(arguments);
    }

    private void run(List<String> arguments) throws IOException, InterruptedException {
        try (DaybookProcess command = DaybookProcess.start(log.resolveSibling("commands.log"), arguments)) {
            assertThat(command.exitCode()).as(command.errors()).isZero();
        }
    }

    /** Kills the proxy, which also works while it is paused. */
    @Override
    public void close() throws InterruptedException {
        process.kill();
    }
}
