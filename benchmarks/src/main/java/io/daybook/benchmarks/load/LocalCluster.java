package io.daybook.benchmarks.load;

import io.daybook.base.seam.HostPort;
import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.child.JavaCommand;
import io.daybook.benchmarks.child.LauncherOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A temporary cluster of ZooKeeper and bookies on this machine, each in its own JVM with the class path of this
 * process. The servers listen on ephemeral ports of the loopback address. They exit when this process exits, even if it
 * is killed. All data is stored in one directory, which the caller deletes.
 *
 * <p>Thread safety: {@link #close} may be called while another thread is in {@link #start} or {@link #restart}, which
 * then fails.
 */
public final class LocalCluster implements Servers {
    /** A callback that initializes the metadata of the new cluster at the given URI. */
    @FunctionalInterface
    public interface MetadataInitializer {
        void initialize(String uri);
    }

    /** The environment variables with which the launcher script starts a bookie. */
    private static final Map<String, String> ENVIRONMENT = Map.of(
            "GLIBC_TUNABLES", "glibc.malloc.hugetlb=1:glibc.malloc.mmap_threshold=4194304:glibc.malloc.arena_max=2");

    /** The default memory limits of each bookie. They are low because the bookies share one machine. */
    private static final List<String> DEFAULT_MEMORY_LIMITS = List.of("-Xmx512m", "-XX:MaxDirectMemorySize=512m");

    // How long to wait for the exit status of a server that failed to report readiness.
    private static final long EXIT_WAIT_MILLIS = 1000;

    private final Path directory;
    private final String mainClass;
    private final int bookies;
    private final List<String> memoryLimits;
    private final Children bookieProcesses = new Children(ENVIRONMENT);
    private final Children proxyProcess = new Children();
    private final Children zooKeeperProcess = new Children();

    private final CountDownLatch closed = new CountDownLatch(1);

    // Whether bookies are currently starting.
    private volatile boolean starting;
    // Once this is set, no more bookies are started.
    private volatile boolean cancelled;
    private volatile String uri = "";
    // The bookies' ports. Empty until the bookies have started.
    private volatile List<Integer> ports = List.of();
    private volatile List<MemberPorts> members = List.of();
    private volatile List<String> bookieSettings = List.of();

    /**
     * Creates a cluster with the default memory limits, without starting it.
     *
     * @param directory an empty directory for data and logs
     * @param mainClass the main class whose {@code zookeeper} and {@code bookie start} commands run the servers
     */
    public LocalCluster(Path directory, String mainClass, int bookies) {
        this(directory, mainClass, bookies, DEFAULT_MEMORY_LIMITS);
    }

    /**
     * Creates a cluster without starting it.
     *
     * @param limits the JVM options that limit the memory of each bookie
     */
    public LocalCluster(Path directory, String mainClass, int bookies, List<String> limits) {
        this.directory = directory;
        this.mainClass = mainClass;
        this.bookies = bookies;
        this.memoryLimits = List.copyOf(limits);
    }

    /** Sets further settings, each of the form {@code key=value}, for the bookies that start afterwards. */
    public void configureBookies(List<String> settings) {
        bookieSettings = List.copyOf(settings);
    }

    /**
     * Starts all servers and waits until they are ready.
     *
     * @throws IOException if a server does not start; the message includes the last line of the server's log
     */
    public void start(MetadataInitializer init) throws IOException {
        Child zooKeeper = spawn(
                zooKeeperProcess,
                "zookeeper",
                List.of("-Xmx256m"),
                "zookeeper",
                "--data",
                directory.resolve("zookeeper"),
                "--port",
                0);
        String metadata = field(awaitReady(zooKeeper), "metadata=");
        init.initialize(metadata);
        uri = metadata;
        startBookies();
    }

    /**
     * Starts all servers like {@link #start}, and also opens ZooKeeper's admin port.
     *
     * @param zooKeeperOptions the JVM options of ZooKeeper
     * @return the address of ZooKeeper's admin port
     * @throws IOException if a server does not start
     */
    public HostPort startMonitored(MetadataInitializer init, List<String> zooKeeperOptions) throws IOException {
        List<Object> args = new ArrayList<>(List.of("zookeeper", "--data", directory.resolve("zookeeper")));
        args.addAll(List.of("--port", 0, "--set", "zookeeper.admin.port=0", "-o", "json"));
        String ready = awaitReady(spawn(zooKeeperProcess, "zookeeper", zooKeeperOptions, args.toArray()));
        String metadata = jsonField(ready, "metadata");
        init.initialize(metadata);
        uri = metadata;
        startBookies();
        return HostPort.parse(jsonField(ready, "admin"));
    }

    /** The ports of a ZooKeeper server. */
    public record MemberPorts(int client, int quorum, int election) {}

    /**
     * Starts all servers like {@link #start}, with ZooKeeper servers that can be restarted.
     *
     * @param members the ports of the members of an ensemble, or of one standalone server
     * @throws IOException if a server does not start
     */
    public void startWithMembers(MetadataInitializer init, List<MemberPorts> members) throws IOException {
        this.members = List.copyOf(members);
        restartZooKeeper();
        uri = members.stream()
                .map(member -> "127.0.0.1:" + member.client())
                .collect(Collectors.joining(";", "zk+hierarchical://", "/ledgers"));
        init.initialize(uri);
        startBookies();
    }

    /** Stops the ZooKeeper servers of {@link #startWithMembers} if they run, starts them, and waits until they serve. */
    public void restartZooKeeper() throws IOException {
        zooKeeperProcess.stop();
        String servers = IntStream.range(0, members.size())
                .mapToObj(i -> (i + 1) + "=127.0.0.1:" + members.get(i).quorum() + ":"
                        + members.get(i).election())
                .collect(Collectors.joining(","));
        for (int i = 0; i < members.size(); i++) {
            String name = "zookeeper-" + i;
            List<Object> args = new ArrayList<>(List.of("zookeeper", "--data", directory.resolve(name)));
            args.addAll(List.of("--port", members.get(i).client()));
            args.addAll(List.of("--set", "zookeeper.id=" + (i + 1), "--set", "zookeeper.servers=" + servers));
            spawn(zooKeeperProcess, name, List.of("-Xmx256m"), args.toArray());
        }
        for (Child member : zooKeeperServers()) {
            awaitReady(member);
        }
    }

    /** Returns the processes of ZooKeeper, in the order of their ids. */
    public List<Child> zooKeeperServers() {
        return zooKeeperProcess.all();
    }

    /** Starts the bookies. After a restart they use their previous ports. */
    private void startBookies() throws IOException {
        starting = true;
        if (cancelled) {
            throw new IOException("the start of the temporary cluster was cancelled");
        }
        List<Child> started = new ArrayList<>();
        for (int i = 0; i < bookies; i++) {
            started.add(spawnBookie(i));
        }
        List<Integer> boundPorts = new ArrayList<>();
        for (Child child : started) {
            String address = field(awaitReady(child), "address=");
            boundPorts.add(Integer.parseInt(address.substring(address.lastIndexOf(':') + 1)));
        }
        ports = boundPorts;
        starting = false;
    }

    private Child spawnBookie(int index) throws IOException {
        List<String> options = new ArrayList<>(LauncherOptions.find().bookie(System.getenv()));
        options.addAll(memoryLimits);
        Path home = directory.resolve("bookie-" + index);
        List<Object> args = new ArrayList<>(List.of("bookie", "start", "--metadata", uri));
        args.addAll(List.of("--port", ports.isEmpty() ? 0 : ports.get(index)));
        args.addAll(List.of("--journal", home.resolve("journal"), "--data", home.resolve("data")));
        bookieSettings.forEach(setting -> args.addAll(List.of("--set", setting)));
        return spawn(bookieProcesses, "bookie-" + index, options, args.toArray());
    }

    /** Returns the latest process of a bookie. */
    public Child bookie(int index) {
        return bookieProcesses.all().stream()
                .filter(process -> process.name().equals("bookie-" + index))
                .findFirst()
                .orElseThrow();
    }

    /** Stops a bookie gracefully if it runs, starts it on the same port, and waits until it is ready. */
    public void restartBookie(int index) throws IOException {
        bookieProcesses.stop(bookie(index));
        awaitReady(spawnBookie(index));
    }

    /** The addresses of a proxy's ports. */
    public record ProxyAddresses(String grpc, String kafka) {}

    /**
     * Starts a proxy with a Kafka port and the bookies' memory limits, and waits until it is ready.
     *
     * @param options further options of {@code proxy start}
     */
    public ProxyAddresses startProxy(List<String> options) throws IOException {
        List<Object> args = new ArrayList<>(List.of("proxy", "start", "--metadata", uri, "--port", 0));
        args.addAll(List.of("--set", "proxy.admin.port=0", "--set", "proxy.kafka.port=0"));
        args.addAll(options);

        String ready = awaitReady(spawn(proxyProcess, "proxy", memoryLimits, args.toArray()));
        return new ProxyAddresses(field(ready, "http="), field(ready, "kafka="));
    }

    /** A running proxy and the addresses of its ports. */
    public record RunningProxy(Child process, HostPort http, HostPort kafka, HostPort admin) {}

    /**
     * Starts one of several proxies, with a Kafka port, and waits until it is ready.
     *
     * @param name the name of the process and of its log file
     * @throws IOException if the proxy does not start
     */
    public RunningProxy addProxy(String name, List<String> jvmOptions) throws IOException {
        return addProxy(name, jvmOptions, List.of(), 0, 0);
    }

    /**
     * Stops a proxy gracefully, and starts it again with the same HTTP and Kafka ports.
     *
     * @throws IOException if the proxy does not start
     */
    public RunningProxy restartProxy(RunningProxy proxy, List<String> jvmOptions) throws IOException {
        return restartProxy(proxy, jvmOptions, List.of());
    }

    /**
     * Restarts a proxy with other settings, each of the form {@code key=value}.
     *
     * @throws IOException if the proxy does not start
     */
    public RunningProxy restartProxy(RunningProxy proxy, List<String> jvmOptions, List<String> settings)
            throws IOException {
        proxyProcess.stop(proxy.process());
        return addProxy(
                proxy.process().name(),
                jvmOptions,
                settings,
                proxy.http().port(),
                proxy.kafka().port());
    }

    private RunningProxy addProxy(String name, List<String> jvmOptions, List<String> settings, int port, int kafkaPort)
            throws IOException {
        List<Object> args = new ArrayList<>(List.of("proxy", "start", "--metadata", uri, "--port", port));
        args.addAll(List.of("--set", "proxy.kafka.port=" + kafkaPort, "-o", "json"));
        settings.forEach(setting -> args.addAll(List.of("--set", setting)));
        Child process = spawn(proxyProcess, name, jvmOptions, args.toArray());
        String ready = awaitReady(process);
        return new RunningProxy(
                process,
                HostPort.parse(jsonField(ready, "http")),
                HostPort.parse(jsonField(ready, "kafka")),
                HostPort.parse(jsonField(ready, "admin")));
    }

    /** Returns the processes of all servers: ZooKeeper, the bookies and the proxies. */
    public List<Child> processes() {
        return Stream.of(zooKeeperProcess, bookieProcesses, proxyProcess)
                .flatMap(group -> group.all().stream())
                .toList();
    }

    /** Returns the process ids of the bookies and the proxies. */
    public List<Long> pidsWithProxies() {
        return Stream.concat(pids().stream(), proxyProcess.pids().stream()).toList();
    }

    /** Kills all servers and waits for them to exit. It is faster than {@link #close} if the data is not needed. */
    public void kill() {
        proxyProcess.kill();
        bookieProcesses.kill();
        zooKeeperProcess.kill();
        closed.countDown();
    }

    private Child spawn(Children group, String name, List<String> jvmOptions, Object... args) throws IOException {
        List<String> options = new ArrayList<>(jvmOptions);
        options.add("-XX:+ExitOnOutOfMemoryError");
        return group.start(
                name,
                JavaCommand.withCurrentClassPath(
                        options,
                        mainClass,
                        Arrays.stream(args).map(Object::toString).toList()),
                directory.resolve(name + ".log"));
    }

    /** Waits for the "ready" line that a server prints first, and returns that line. */
    private static String awaitReady(Child server) throws IOException {
        String line = server.output().readLine();

        if (line == null || !(line.startsWith("ready ") || line.startsWith("{\"ready\":true"))) {
            throw new IOException("%s of the temporary cluster did not start%s: %s"
                    .formatted(
                            server.name(),
                            server.waitForExit(EXIT_WAIT_MILLIS) ? " and exited with status " + server.exitCode() : "",
                            server.lastLogLine()));
        }
        return line;
    }

    private static String field(String readyLine, String key) throws IOException {
        int at = readyLine.indexOf(key);
        if (at < 0) {
            throw new IOException("a server's ready line has no '%s': %s".formatted(key, readyLine));
        }
        return readyLine.substring(at + key.length()).split(" ", 2)[0];
    }

    private static String jsonField(String readyLine, String name) throws IOException {
        return field(readyLine.replace('"', ' '), " %s : ".formatted(name));
    }

    /** Returns the metadata URI. */
    public String uri() {
        return uri;
    }

    @Override
    public List<Long> pids() {
        return bookieProcesses.pids();
    }

    @Override
    public List<String> exitedServers() throws IOException {
        List<String> names = new ArrayList<>();
        for (Child child : bookieProcesses.all()) {
            if (child.waitForExit(0)) {
                names.add("%s, with status %d,".formatted(child.name(), child.exitCode()));
            }
        }
        return names;
    }

    @Override
    public boolean canRestart() {
        return true;
    }

    @Override
    public void restart() throws IOException {
        stopBookies();
        startBookies();
    }

    /** Stops the bookies gracefully, and leaves ZooKeeper running. */
    public void stopBookies() {
        bookieProcesses.stop();
    }

    /**
     * Cancels a start or restart in progress, in preparation for {@link #close}. Bookies that are still starting are
     * stopped immediately, so {@link #start} and {@link #restart} fail. Servers that are already running stay up, so
     * that clients can finish their cleanup.
     */
    public void cancelStart() {
        cancelled = true;
        if (starting) {
            bookieProcesses.close();
        }
    }

    /** Waits for another thread to close the cluster, and closes it if that has not happened within {@code timeout}. */
    public void awaitClosed(Duration timeout) throws InterruptedException {
        if (!closed.await(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
            close();
        }
    }

    /**
     * Stops the proxy, the bookies and then ZooKeeper, and waits for them to exit, even if another thread called this method
     * first.
     */
    @Override
    public void close() {
        proxyProcess.close();
        bookieProcesses.close();
        zooKeeperProcess.close();
        closed.countDown();
    }
}
