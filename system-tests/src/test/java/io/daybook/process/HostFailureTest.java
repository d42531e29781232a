package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sets up a cluster by hand, with the commands in {@code cluster-by-hand.txt}, on hosts that are network namespaces.
 * Under {@link FailoverLoad}, each host in turn loses power, and is then partitioned from the other hosts while the
 * application can still reach it.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class HostFailureTest {
    private static final NumberedSteps STEPS =
            new NumberedSteps(Path.of("src/test/resources/io/daybook/process/cluster-by-hand.txt"));
    private static final Duration PAUSE_MAX = Duration.ofSeconds(30);
    private static final int WORKSTATION = 0;
    private static final List<Integer> SERVERS = List.of(1, 2, 3, 4);
    // A fault lasts for this many rounds of appends, which is longer than a ZooKeeper session's timeout.
    private static final int ROUNDS_PER_FAULT = 75;
    private static final int ROUNDS_AFTER_RECOVERY = 10;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<ProductionHost> hosts = new ArrayList<>();
    private final Map<String, Duration> pauses = new LinkedHashMap<>();

    @Test
    @Tag("deploy")
    void survivesTheLossAndThePartitionOfAHost() throws Exception {
        run(List.of(1));
    }

    @Test
    @Tag("benchmark")
    void resumesSoonAfterTheLossAndThePartitionOfEachHost() throws Exception {
        run(SERVERS);

        assertThat(pauses)
                .allSatisfy((event, pause) -> assertThat(pause).as(event).isLessThan(PAUSE_MAX));
    }

    private void run(List<Integer> victims) throws Exception {
        Path tarball = Tarball.get(directory);
        try (HostNetwork network = new HostNetwork();
                AutoCloseable _servers = this::killServers) {
            install(tarball, network);
            configureByHand();
            try (FailoverApplication application = new FailoverApplication(
                    hosts.get(WORKSTATION),
                    "\"$DAYBOOK_METADATA\" daybook://10.0.0.11:3180,10.0.0.12:3180,10.0.0.13:3180 $CA certificates/client-app.pem certificates/client-app.pem")) {
                application.awaitRounds(ROUNDS_AFTER_RECOVERY);
                for (int number : victims) {
                    ProductionHost host = hosts.get(number);
                    moveStreamsTo(number);
                    // A machine without power does not close its connections.
                    network.cut(
                            number, hosts.stream().map(ProductionHost::number).toList());
                    host.kill();
                    record("host %d killed".formatted(number), application.awaitRounds(ROUNDS_PER_FAULT));
                    network.reconnect(number);
                    host.restart();
                    host.awaitReady();
                    awaitHealthy();
                    record("host %d restarted".formatted(number), application.awaitRounds(ROUNDS_AFTER_RECOVERY));

                    moveStreamsTo(number);
                    network.cut(number, SERVERS);
                    record("host %d partitioned".formatted(number), application.awaitRounds(ROUNDS_PER_FAULT));
                    network.reconnect(number);
                    awaitHealthy();
                    record("host %d reconnected".formatted(number), application.awaitRounds(ROUNDS_AFTER_RECOVERY));
                }
                System.out.println(application.verify() + " records verified");
            }
        }
    }

    private void install(Path tarball, HostNetwork network) throws Exception {
        for (int number = WORKSTATION; number <= SERVERS.size(); number++) {
            network.addHost(number);
            Path home = Files.createDirectory(directory.resolve("host" + number));
            ProductionHost host =
                    new ProductionHost(number, home, network, STEPS.scripts(1).get(1));
            hosts.add(host);
            host.follow("tar xzf '%s' --strip-components=1".formatted(tarball));
        }
    }

    private void configureByHand() throws Exception {
        ProductionHost workstation = hosts.get(WORKSTATION);
        workstation.follow(STEPS.scripts(1).get(0));
        for (int number : SERVERS) {
            copyCertificates(workstation, hosts.get(number));
        }
        startServers(hosts.subList(1, 4), STEPS.scripts(2).get(0));
        workstation.follow(STEPS.scripts(3).get(0));
        startServers(hosts.subList(1, 5), STEPS.scripts(4).get(0));
        startServers(hosts.subList(1, 4), STEPS.scripts(5).get(0));
        for (String script : STEPS.scripts(6)) {
            workstation.follow(script);
        }
    }

    private static void copyCertificates(ProductionHost from, ProductionHost to) throws IOException {
        Path target = Files.createDirectory(to.home().resolve("certificates"));
        String names = "{authority.pem,metadata-password,*%d.pem}".formatted(to.number());
        try (var files = Files.newDirectoryStream(from.home().resolve("certificates"), names)) {
            for (Path file : files) {
                Files.copy(file, target.resolve(file.getFileName()), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    private static void startServers(List<ProductionHost> hosts, String script) throws Exception {
        for (ProductionHost host : hosts) {
            host.follow(script);
        }
        for (ProductionHost host : hosts) {
            host.awaitReady();
        }
    }

    /** Makes the host's proxy an owner of streams, which it is not after a restart. The last host has no proxy. */
    private void moveStreamsTo(int number) throws Exception {
        if (number < SERVERS.size()) {
            hosts.get(WORKSTATION)
                    .follow("bin/daybook proxy move orders/proxied-%1$d 10.0.0.1%1$d:3180 --config admin.yaml"
                            .formatted(number));
        }
    }

    private void awaitHealthy() {
        Awaiting.until(
                "the cluster is healthy",
                () -> hosts.get(WORKSTATION).exitCode("bin/daybook cluster status --config admin.yaml") == 0);
    }

    private void record(String event, Duration pause) {
        System.out.printf("%s: the longest append took %.1f s%n", event, pause.toMillis() / 1000.0);
        pauses.put(event, pause);
    }

    private void killServers() throws InterruptedException {
        for (ProductionHost host : hosts) {
            host.kill();
        }
    }
}
