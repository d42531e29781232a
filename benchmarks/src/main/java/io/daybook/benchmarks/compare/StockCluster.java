package io.daybook.benchmarks.compare;

import io.daybook.base.exec.Loop;
import io.daybook.base.file.Directories;
import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.child.ExitWithParent;
import io.daybook.benchmarks.child.JavaCommand;
import io.daybook.benchmarks.load.Servers;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/**
 * A cluster of stock (unmodified Apache BookKeeper) bookies, each in its own JVM on this machine. The caller provides
 * ZooKeeper. The bookies use the defaults of their release, except for their directories, loopback address and disk
 * usage thresholds, and the settings that the caller passes.
 *
 * <p>Thread safety: for use by one thread, but {@link #close} may be called from any thread.
 */
public final class StockCluster implements Servers {
    private static final String MAIN = "org.apache.bookkeeper.server.Main";

    private final StockRelease release;
    private final Path directory;
    private final List<String> jvmOptions;
    private final Children bookies = new Children();

    /**
     * Creates the cluster without starting it.
     *
     * @param directory an existing directory for data and logs
     * @param jvmOptions the JVM options of each bookie
     */
    public StockCluster(StockRelease release, Path directory, List<String> jvmOptions) {
        this.release = release;
        this.directory = directory;
        this.jvmOptions = List.copyOf(jvmOptions);
    }

    /** Starts {@code count} bookies that use the metadata at {@code uri}, and waits until they are registered. */
    public void start(String uri, int count, Map<String, String> settings) throws IOException {
        List<Integer> ports = LoopbackPorts.free(count);
        String classPath = release.classPath(List.of(ExitWithParent.copyTo(directory.resolve("classes"))));
        List<Child> started = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Path bookieDirectory = Directories.create(directory.resolve("stock-" + i));
            Properties properties = new Properties();
            properties.setProperty("metadataServiceUri", uri);
            properties.setProperty("bookiePort", Integer.toString(ports.get(i)));
            properties.setProperty("advertisedAddress", "127.0.0.1");
            properties.setProperty("allowLoopback", "true");
            properties.setProperty(
                    "journalDirectories", bookieDirectory.resolve("journal").toString());
            properties.setProperty(
                    "ledgerDirectories", bookieDirectory.resolve("data").toString());
            // With the default threshold, a bookie refuses to write to a disk that is nearly full.
            properties.setProperty("diskUsageThreshold", "0.98");
            properties.setProperty("diskUsageWarnThreshold", "0.97");
            settings.forEach(properties::setProperty);
            Path file = directory.resolve("stock-" + i + ".conf");
            try (var out = Files.newBufferedWriter(file, StandardCharsets.ISO_8859_1)) {
                properties.store(out, null);
            }
            JavaCommand command = new JavaCommand(jvmOptions, classPath, MAIN, List.of("--conf", file.toString()));
            started.add(bookies.startLogged("stock bookie " + i, command, directory.resolve("stock-" + i + ".log")));
        }
        for (int i = 0; i < count; i++) {
            LoopbackPorts.awaitListening(started.get(i), ports.get(i));
        }
        awaitRegistered(MetadataUri.parse(uri), started, ports);
    }

    /** Waits until clients can use the bookies, which listen before they register. */
    private static void awaitRegistered(MetadataUri uri, List<Child> started, List<Integer> ports) throws IOException {
        try (Cluster cluster = Cluster.open(uri, ClientConfig.DEFAULT).join()) {
            Loop loop = cluster.loops().of(0);
            ClusterLayout layout =
                    ClusterLayout.open(cluster.store(), uri, loop).join();
            BookieRegistry registry = new BookieRegistry(cluster.store(), layout);
            for (int i = 0; i < started.size(); i++) {
                int port = ports.get(i);
                LoopbackPorts.awaitStarted(started.get(i), () -> isRegistered(registry, port, loop));
            }
        }
    }

    private static boolean isRegistered(BookieRegistry registry, int port, Loop loop) {
        return registry.all(loop).join().stream()
                .filter(bookie -> bookie.toString().endsWith(":" + port))
                .anyMatch(bookie -> registry.find(bookie, loop).join() != null);
    }

    @Override
    public List<Long> pids() {
        return bookies.pids();
    }

    /** Stops all bookies and waits for them to exit, even if another thread called this method first. */
    @Override
    public void close() {
        bookies.close();
    }
}
