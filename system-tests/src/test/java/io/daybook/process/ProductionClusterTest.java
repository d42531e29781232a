package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.process.LauncherTest.ScriptResult;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sets up the cluster of docs/operate/production.md with the commands of that page, on hosts that are network
 * namespaces. Under {@link FailoverLoad}, each host in turn loses power, and is then partitioned from the other hosts
 * while the application can still reach it.
 *
 * <p>The test builds the archive, unless the property {@code daybook.archive} names one.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class ProductionClusterTest {
    // Tests run in their module's directory.
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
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
        Path archive = archive();
        try (HostNetwork network = new HostNetwork();
                AutoCloseable _servers = this::killServers) {
            install(archive, network);
            followTheManual();
            try (Application application = new Application()) {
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

    private Path archive() throws Exception {
        String given = System.getProperty("daybook.archive");
        if (given != null) {
            return Path.of(given);
        }
        // Build from a copy of the tree, because other tests are using the classes in the original.
        ScriptResult built = LauncherTest.run(
                directory,
                "mkdir tree && tar -C '%s' --exclude=target --exclude=.git -c . | tar -x -C tree && cp \"$(tree/daybook package)\"/daybook-*.tar.gz archive.tar.gz"
                        .formatted(ROOT.toRealPath()));
        assertThat(built.code()).as(built.errors()).isZero();
        return directory.resolve("archive.tar.gz");
    }

    private void install(Path archive, HostNetwork network) throws Exception {
        for (int number = WORKSTATION; number <= SERVERS.size(); number++) {
            network.addHost(number);
            Path home = Files.createDirectory(directory.resolve("host" + number));
            ProductionHost host =
                    new ProductionHost(number, home, network, scripts(1).get(1));
            hosts.add(host);
            host.follow("tar xzf '%s' --strip-components=1".formatted(archive));
        }
    }

    private void followTheManual() throws Exception {
        ProductionHost workstation = hosts.get(WORKSTATION);
        workstation.follow(scripts(1).get(0));
        for (int number : SERVERS) {
            copyCertificates(workstation, hosts.get(number));
        }
        startServers(hosts.subList(1, 4), scripts(2).get(0));
        workstation.follow(scripts(3).get(0));
        startServers(hosts.subList(1, 5), scripts(4).get(0));
        startServers(hosts.subList(1, 4), scripts(5).get(0));
        for (String script : scripts(6)) {
            workstation.follow(script);
        }
    }

    /** Returns the code blocks of the manual's section with the number {@code step}. */
    private static List<String> scripts(int step) throws IOException {
        String section = Stream.of(Files.readString(ROOT.resolve("docs/operate/production.md"))
                        .split("\n## ", -1))
                .filter(text -> text.startsWith(step + ". "))
                .findFirst()
                .orElseThrow();
        return Pattern.compile("(?m)(?:^ {4}.*\n)+")
                .matcher(section)
                .results()
                .map(block -> block.group().stripTrailing().stripIndent() + "\n")
                .toList();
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

    /** A {@link FailoverLoad} that runs on the workstation, with the jars of the archive. */
    private final class Application implements AutoCloseable {
        private final Path log = directory.resolve("application.log");
        private final Process process;
        private final Writer commands;
        private final BufferedReader responses;

        Application() throws Exception {
            Path classes = Path.of(FailoverLoad.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            String script = """
                    exec "$JAVA_HOME/bin/java" $DAYBOOK_JAVA_OPTS -cp 'lib/*:%s' %s "$DAYBOOK_METADATA" \
                    daybook://10.0.0.11:3180,10.0.0.12:3180,10.0.0.13:3180
                    """.formatted(classes, FailoverLoad.class.getName());
            process = hosts.get(WORKSTATION)
                    .command(script)
                    .redirectError(log.toFile())
                    .start();
            commands = process.outputWriter();
            responses = process.inputReader();
        }

        /** Returns the duration of the longest append since the previous call. */
        Duration awaitRounds(int rounds) throws IOException {
            return Duration.ofMillis(send(Integer.toString(rounds)));
        }

        /** Returns the number of records. */
        long verify() throws IOException {
            return send("verify");
        }

        private long send(String command) throws IOException {
            assertThat(process.isAlive())
                    .as("the application is running; see %s", log)
                    .isTrue();
            commands.write(command + "\n");
            commands.flush();
            String response = responses.readLine();
            assertThat(response).as("the application's response; see %s", log).isNotNull();
            return Long.parseLong(response);
        }

        @Override
        public void close() throws InterruptedException {
            process.destroyForcibly().waitFor();
        }
    }
}
