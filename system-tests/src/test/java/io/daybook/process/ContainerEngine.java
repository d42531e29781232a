package io.daybook.process;

import io.daybook.suite.Programs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Runs command lines as a container engine would, with this machine's programs and the tests' classes as the image.
 *
 * <p>Each host is a network namespace on a private bridge with a DNS server, so the containers use their real ports, and cannot reach the
 * machine's network. bubblewrap gives each container a read-only root, its mounts, and its own process ids. All users
 * map to the user who runs the tests, so file modes are real but file owners are not.
 */
final class ContainerEngine implements AutoCloseable {
    private static final Set<String> REPLACED = Set.of("dev", "etc", "proc", "run", "tmp", "var");
    private static final String IMAGE = "/run/image";
    private static final String DOMAIN = "cluster.local";

    /** A directory that appears at {@code target} in a container. */
    record Mount(Path source, String target, boolean readOnly) {}

    /** What a container is given, apart from its command line. */
    record Container(String host, Map<String, String> environment, List<Mount> mounts, String workingDirectory) {}

    private record Host(String address, Process namespace, List<String> names) {}

    private final Path directory;
    private final String bubblewrap = Programs.fetched("bwrap", "bubblewrap");
    private final Process bridge;
    private final Process dns;
    private final Map<String, Host> hosts = new LinkedHashMap<>();
    private final List<Process> started = new ArrayList<>();
    private int lastAddress = 1;

    ContainerEngine(Path directory) throws IOException, InterruptedException {
        this.directory = directory;
        Tool unshare = Tool.of("unshare", "--map-root-user", "--net");
        for (String program : List.of("curl", "dnsmasq", "ip", "nsenter", "unshare")) {
            Programs.require(Programs.installed(program) != null, program + " is not installed");
        }
        Programs.require(unshare.run("true").status() == 0, "this user cannot create user namespaces");
        Files.copy(
                Path.of("../daybook"),
                Files.createDirectories(directory.resolve("image/bin")).resolve("daybook"));
        LauncherTest.copyJvmOptions(directory.resolve("image/conf"));
        LauncherTest.program(
                Files.createDirectory(directory.resolve("image/lib")).resolve("daybook-tests.jar"));
        bridge = hold(unshare);
        enter(bridge).run("sh", "-ec", """
                        ip link add name bridge0 type bridge
                        ip address add 10.0.0.1/24 dev bridge0
                        ip link set bridge0 up
                        """).succeeded();
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
        Files.writeString(
                directory.resolve("resolv.conf"), "nameserver 10.0.0.1\nsearch " + DOMAIN + "\noptions ndots:5\n");
        dns = enter(bridge)
                .with("dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/#/")
                .with("--local-ttl=5", "--hostsdir=" + Files.createDirectory(directory.resolve("dns")))
                .start(logOf("dns"));
    }

    /** Keeps a new namespace alive with a process that exits when this JVM does. */
    private static Process hold(Tool unshare) throws IOException {
        Process holder = new ProcessBuilder(
                        unshare.with("sh", "-c", "echo && exec cat").command())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        if (holder.getInputStream().read() < 0) {
            throw new IOException("cannot create a network namespace");
        }
        return holder;
    }

    private static Tool enter(Process namespace) {
        return Tool.of("nsenter", "--target=" + namespace.pid(), "--user", "--net", "--preserve-credentials");
    }

    /** Adds a host that the containers can reach by its own name and by {@code names}. */
    void addHost(String host, List<String> names) throws IOException, InterruptedException {
        Process namespace = hold(enter(bridge).with("unshare", "--net"));
        hosts.put(host, new Host("", namespace, names));
        String link = "ip link add name veth%d up master bridge0 type veth peer name eth0 netns %d";
        enter(bridge)
                .run(link.formatted(hosts.size(), namespace.pid()).split(" "))
                .succeeded();
        assignAddress(host);
    }

    /** Gives a host an IP address that was never used before, as happens to a pod that is replaced. */
    void assignAddress(String name) throws IOException, InterruptedException {
        Host host = hosts.get(name);
        String address = "10.0.0." + ++lastAddress;
        hosts.put(name, new Host(address, host.namespace(), host.names()));
        enter(host.namespace()).run("sh", "-ec", """
                ip address flush dev eth0
                ip address add $0/24 dev eth0
                ip link set eth0 up
                ip link set lo up
                """, address).succeeded();

        // As in Kubernetes and Docker, a reverse lookup gives a name that no certificate contains.
        List<String> lines = new ArrayList<>();
        hosts.forEach((own, each) -> lines.add(Stream.concat(Stream.of("reverse-" + own, own), each.names().stream())
                .map(relative -> relative + "." + DOMAIN)
                .collect(Collectors.joining(" ", each.address() + " ", ""))));
        Files.write(directory.resolve("dns/hosts"), lines);
    }

    String addressOf(String host) {
        return hosts.get(host).address();
    }

    /** Returns a program that runs outside of all containers but on their network, as the kubelet does. */
    Tool onNode(String... command) {
        return enter(bridge)
                .with("env", "-u", "http_proxy", "-u", "https_proxy", "-u", "HTTPS_PROXY")
                .with(command);
    }

    /** Returns a tool that runs its arguments in a new instance of {@code container}. */
    Tool in(Container container) throws IOException {
        List<String> options =
                new ArrayList<>(List.of(bubblewrap, "--unshare-user", "--uid", "10001", "--gid", "10001"));
        options.addAll(List.of("--unshare-pid", "--as-pid-1", "--unshare-uts", "--hostname", container.host()));
        options.addAll(List.of("--die-with-parent", "--proc", "/proc", "--dev", "/dev"));
        for (String parent : List.of("/", "/etc")) {
            try (Stream<Path> entries = Files.list(Path.of(parent))) {
                for (Path entry : entries.toList()) {
                    String name = entry.getFileName().toString();
                    if (!REPLACED.contains(name)
                            && !Set.of("hosts", "resolv.conf", "daybook").contains(name)) {
                        options.addAll(List.of("--ro-bind-try", entry.toString(), entry.toString()));
                    }
                }
            }
        }
        List<Mount> mounts = new ArrayList<>(container.mounts());
        mounts.add(new Mount(directory.resolve("hosts"), "/etc/hosts", true));
        mounts.add(new Mount(directory.resolve("resolv.conf"), "/etc/resolv.conf", true));
        mounts.add(new Mount(directory.resolve("image"), IMAGE, true));
        for (Mount mount : mounts) {
            options.addAll(List.of(
                    mount.readOnly() ? "--ro-bind" : "--bind", mount.source().toString(), mount.target()));
        }
        String classPath = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        for (String entry : classPath.split(File.pathSeparator, -1)) {
            if (entry.startsWith("/")
                    && REPLACED.contains(Path.of(entry).getName(0).toString())) {
                options.addAll(List.of("--ro-bind-try", entry, entry));
            }
        }
        options.addAll(List.of("--dir", "/var/lib/daybook", "--remount-ro", "/"));
        options.addAll(List.of("--chdir", container.workingDirectory(), "--clearenv"));
        Map<String, String> environment = new LinkedHashMap<>(container.environment());
        environment.put("PATH", IMAGE + "/bin:" + System.getenv("PATH"));
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        // No control group limits the memory, so the JVM is told the smallest limit of the chart's servers.
        environment.putIfAbsent("DAYBOOK_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -XX:MaxRAM=512m");
        environment.forEach((name, value) -> options.addAll(List.of("--setenv", name, value)));
        return enter(hosts.get(container.host()).namespace()).with(options);
    }

    /** Starts a container in the background. */
    Process start(Container container, List<String> command) throws IOException {
        Process process = in(container).with(command).start(logOf(container.host()));
        started.add(process);
        return process;
    }

    /** Sends SIGTERM to the first process of a container, and returns its exit status. */
    static int terminate(Process container) throws InterruptedException {
        container.children().forEach(ProcessHandle::destroy);
        return container.waitFor();
    }

    /** Returns the output of all background containers of {@code host}. */
    String log(String host) throws IOException {
        return Files.exists(logOf(host)) ? Files.readString(logOf(host)) : "";
    }

    private Path logOf(String host) {
        return directory.resolve(host + ".log");
    }

    /** Waits for a condition that needs many JVMs to start. A failure shows the logs of all hosts. */
    void await(String what, Callable<Boolean> condition) throws IOException {
        try {
            Awaitility.await(what)
                    .pollInSameThread()
                    .pollInterval(Duration.ofSeconds(1))
                    .atMost(Duration.ofMinutes(6))
                    .until(condition);
        } catch (RuntimeException | AssertionError failure) {
            StringBuilder logs = new StringBuilder(what + ": " + failure.getMessage());
            for (String host : hosts.keySet()) {
                logs.append("\n--- ").append(host).append('\n').append(log(host));
            }
            throw new AssertionError(logs.toString(), failure);
        }
    }

    @Override
    public void close() throws InterruptedException {
        for (Process container : started) {
            container.children().forEach(ProcessHandle::destroyForcibly);
        }
        for (Process container : started) {
            container.waitFor();
        }
        hosts.values().forEach(host -> host.namespace().destroyForcibly());
        dns.destroyForcibly();
        bridge.destroyForcibly();
    }
}
