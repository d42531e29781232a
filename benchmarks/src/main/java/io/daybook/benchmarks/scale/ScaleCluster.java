package io.daybook.benchmarks.scale;

import io.daybook.base.seam.HostPort;
import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.load.LocalCluster;
import io.daybook.benchmarks.load.LocalCluster.RunningProxy;
import io.daybook.benchmarks.load.ServerProbes;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The servers of a scale benchmark, and the figures that an operator can read from them.
 *
 * <p>Thread safety: for use by one thread, but {@link #close} may be called from any thread. All methods block.
 */
final class ScaleCluster implements AutoCloseable {
    static final int PROXIES = 2;

    private static final int BOOKIES = 3;
    private static final List<String> HEAP = List.of("-Xmx1g");
    // The launcher's options turn off the attach mechanism, which jcmd needs.
    private static final List<String> PROXY_OPTIONS = List.of("-Xmx1g", "-XX:-DisableAttachMechanism");
    private static final int LOG_LINES_MAX = 10;
    private static final Pattern LOG_PROBLEM = Pattern.compile("\\b(WARN|ERROR)\\b|OutOfMemoryError");

    private final Path directory;
    private final LocalCluster servers;
    private final List<RunningProxy> proxies = new ArrayList<>();
    private @Nullable HostPort zooKeeperAdmin;
    private volatile boolean closed;

    ScaleCluster(Path directory, String mainClass) {
        this.directory = directory;
        this.servers = new LocalCluster(directory, mainClass, BOOKIES, HEAP);
    }

    void start(LocalCluster.MetadataInitializer initializer) throws IOException {
        zooKeeperAdmin = servers.startMonitored(initializer, HEAP);
        for (int i = 0; i < PROXIES; i++) {
            proxies.add(servers.addProxy("proxy-" + i, PROXY_OPTIONS));
        }
    }

    Path directory() {
        return directory;
    }

    List<RunningProxy> proxies() {
        return List.copyOf(proxies);
    }

    /** Restarts one proxy after the other, each as soon as the previous one is ready. */
    void restartProxies(String... settings) throws IOException {
        for (int i = 0; i < PROXIES; i++) {
            proxies.set(i, servers.restartProxy(proxies.get(i), PROXY_OPTIONS, List.of(settings)));
        }
    }

    /** Returns the number of requests that ZooKeeper has received, including the pings of its sessions. */
    long zooKeeperRequests() throws IOException {
        URI metadata = URI.create(servers.uri());
        return figure(ServerProbes.zooKeeper(metadata.getHost(), metadata.getPort()), "Received:");
    }

    /** Returns the CPU time that all servers have used. */
    Duration cpuTime() throws IOException {
        Duration sum = Duration.ZERO;
        for (Child server : servers.processes()) {
            sum = sum.plus(ProcessHandle.of(server.pid())
                    .flatMap(process -> process.info().totalCpuDuration())
                    .orElseThrow(() -> new IOException("cannot read the CPU time of " + server.name())));
        }
        return sum;
    }

    /** Returns the number of streams that each proxy owns. */
    List<Long> ownedStreams() throws IOException {
        List<Long> counts = new ArrayList<>();
        for (RunningProxy proxy : proxies) {
            counts.add(figure(ServerProbes.metrics(proxy.admin()), "daybook_proxy_streams_owned"));
        }
        return counts;
    }

    /** Returns the seconds since the active janitor's last scan for its metrics, or nothing if no janitor is active. */
    OptionalLong janitorScanAgeSeconds() throws IOException {
        for (RunningProxy proxy : proxies) {
            String metrics = ServerProbes.metrics(proxy.admin());
            if (figure(metrics, "daybook_janitor_active") == 1) {
                return OptionalLong.of(figure(metrics, "daybook_janitor_scan_age_seconds"));
            }
        }
        return OptionalLong.empty();
    }

    /** Measures the cluster's footprint, which causes a full garbage collection in each proxy. */
    ClusterFootprint footprint() throws IOException {
        long owned = ownedStreams().stream().mapToLong(Long::longValue).sum();
        String zooKeeper = ServerProbes.metrics(Objects.requireNonNull(zooKeeperAdmin));
        return new ClusterFootprint(
                proxyHeapBytes(),
                figure(zooKeeper, "daybook_zookeeper_znodes"),
                figure(zooKeeper, "daybook_zookeeper_watches"),
                owned);
    }

    private @Nullable Long proxyHeapBytes() throws IOException {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        if (!Files.isExecutable(jcmd)) {
            return null;
        }
        long sum = 0;
        for (RunningProxy proxy : proxies) {
            // Unlike the heap's metrics, the histogram excludes what is allocated after the collection.
            Process process = new ProcessBuilder(
                            jcmd.toString(), Long.toString(proxy.process().pid()), "GC.class_histogram")
                    .redirectErrorStream(true)
                    .start();
            try (InputStream output = process.getInputStream()) {
                sum += figure(text(output), "Total");
            }
        }
        return sum;
    }

    private static String text(InputStream in) throws IOException {
        return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }

    /**
     * Returns the last number of the first line that starts with {@code name}. Prometheus metrics, the response to
     * {@code srvr} and a class histogram all have this form.
     */
    static long figure(String text, String name) throws IOException {
        Matcher line = Pattern.compile("(?m)^" + Pattern.quote(name) + "(?:[{ ].*)? ([0-9][0-9.E]*)$")
                .matcher(text);
        if (!line.find()) {
            throw new IOException("a server did not report '%s'; its response starts with: %s"
                    .formatted(name, text.lines().limit(2).toList()));
        }
        return Math.round(Double.parseDouble(line.group(1)));
    }

    /** Fails if a server has exited. */
    void checkRunning() throws IOException {
        for (Child server : servers.processes()) {
            if (server.waitForExit(0)) {
                throw new IOException("%s exited with status %d; the last line of its log is: %s"
                        .formatted(server.name(), server.exitCode(), server.lastLogLine()));
            }
        }
    }

    /** Prints the first warnings and errors of each server, whose log is deleted with the cluster. */
    void printLogProblems() throws IOException {
        for (Child server : servers.processes()) {
            try (Stream<String> log =
                    Files.lines(directory.resolve(server.name() + ".log"), StandardCharsets.ISO_8859_1)) {
                log.filter(LOG_PROBLEM.asPredicate())
                        .limit(LOG_LINES_MAX)
                        .forEach(line -> System.err.println(server.name() + " logged: " + line));
            }
        }
    }

    boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        closed = true;
        servers.kill();
    }
}
