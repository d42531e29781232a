package io.daybook.benchmarks.compare;

import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.child.ExitWithParent;
import io.daybook.benchmarks.child.JavaCommand;
import io.daybook.benchmarks.load.Servers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.StringJoiner;

/**
 * A cluster of stock Kafka nodes on the loopback address, each a broker and a controller in its own JVM.
 *
 * <p>Thread safety: for use by one thread, but {@link #close} may be called from any thread.
 */
public final class KafkaCluster implements Servers {
    // Any 16 bytes in Base64 are a valid id.
    private static final String CLUSTER_ID = "ZGF5Ym9vay1jb21wYXJlMQ";
    private static final List<String> TOOL_JVM_OPTIONS = List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");

    private final StockRelease release;
    private final Path directory;
    private final Children nodes = new Children();
    private final List<Broker> started = new ArrayList<>();

    private record Broker(int port, JavaCommand command, Child process) {}

    /**
     * Creates the cluster without starting it.
     *
     * @param directory an existing directory for data and logs
     */
    public KafkaCluster(StockRelease release, Path directory) {
        this.release = release;
        this.directory = directory;
    }

    /**
     * Starts {@code count} nodes, waits until they accept connections, and returns their bootstrap addresses.
     *
     * @throws IOException if a node does not start; the message quotes its log
     */
    public String start(int count, Map<String, String> settings) throws IOException {
        List<Integer> ports = LoopbackPorts.free(2 * count);
        StringJoiner brokers = new StringJoiner(",");
        StringJoiner voters = new StringJoiner(",");
        for (int node = 0; node < count; node++) {
            brokers.add("127.0.0.1:" + ports.get(node));
            voters.add(node + "@127.0.0.1:" + ports.get(count + node));
        }
        List<String> files = new ArrayList<>();
        for (int node = 0; node < count; node++) {
            files.add(configure(node, ports.get(node), ports.get(count + node), voters.toString(), settings));
        }
        String classPath = release.classPath(List.of(ExitWithParent.copyTo(directory.resolve("classes"))));
        format(classPath, files);
        for (int node = 0; node < count; node++) {
            JavaCommand command = new JavaCommand(
                    PeerJvmOptions.broker(directory), classPath, "kafka.Kafka", List.of(files.get(node)));
            started.add(new Broker(ports.get(node), command, spawn(node, command)));
        }
        for (Broker broker : started) {
            LoopbackPorts.awaitListening(broker.process(), broker.port());
        }
        return brokers.toString();
    }

    /** Returns the number of the node that serves clients on {@code port}, or -1 if there is none. */
    public int nodeAt(int port) {
        return started.stream().map(Broker::port).toList().indexOf(port);
    }

    /** Returns the latest process of a node. */
    public Child process(int node) {
        return started.get(node).process();
    }

    /** Stops a node gracefully if it runs, starts it again, and waits until it accepts connections. */
    public void restartNode(int node) throws IOException {
        Broker broker = started.get(node);
        nodes.stop(broker.process());
        started.set(node, new Broker(broker.port(), broker.command(), spawn(node, broker.command())));
        LoopbackPorts.awaitListening(process(node), broker.port());
    }

    /** Writes the configuration file of a node, and returns its path. */
    private String configure(int node, int brokerPort, int controllerPort, String voters, Map<String, String> settings)
            throws IOException {
        Properties properties = new Properties();
        properties.setProperty("process.roles", "broker,controller");
        properties.setProperty("node.id", Integer.toString(node));
        properties.setProperty("controller.quorum.voters", voters);
        properties.setProperty("controller.listener.names", "CONTROLLER");
        properties.setProperty(
                "listeners", "PLAINTEXT://127.0.0.1:" + brokerPort + ",CONTROLLER://127.0.0.1:" + controllerPort);
        properties.setProperty("auto.create.topics.enable", "false");
        properties.setProperty("log.dirs", directory.resolve("kafka-" + node).toString());
        properties.putAll(settings);
        Path file = directory.resolve("kafka-" + node + ".properties");
        try (var out = Files.newBufferedWriter(file, StandardCharsets.ISO_8859_1)) {
            properties.store(out, null);
        }
        return file.toString();
    }

    private void format(String classPath, List<String> files) throws IOException {
        List<Child> tools = new ArrayList<>();
        for (String file : files) {
            List<String> args = List.of("format", "--cluster-id", CLUSTER_ID, "--config", file);
            tools.add(
                    spawn(tools.size(), new JavaCommand(TOOL_JVM_OPTIONS, classPath, "kafka.tools.StorageTool", args)));
        }
        for (Child tool : tools) {
            if (tool.exitCode() != 0) {
                throw new IOException("cannot format the storage of %s: %s".formatted(tool.name(), tool.errorLine()));
            }
        }
        nodes.stop();
    }

    private Child spawn(int node, JavaCommand command) throws IOException {
        return nodes.startLogged("Kafka node " + node, command, directory.resolve("kafka-" + node + ".log"));
    }

    @Override
    public List<Long> pids() {
        return nodes.pids();
    }

    /**
     * Kills all nodes. A broker buffers no records outside the page cache, so a graceful shutdown would write nothing
     * that has not been counted, and it would wait for the controllers that are stopping too.
     */
    @Override
    public void close() {
        nodes.kill();
    }
}
