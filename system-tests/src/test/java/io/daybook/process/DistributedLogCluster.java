package io.daybook.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.benchmarks.compare.PeerJvmOptions;
import io.daybook.benchmarks.compare.ReleaseDownload;
import io.daybook.benchmarks.compare.StockCluster;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.benchmarks.compare.StockRelease.Product;
import io.daybook.bookie.embedded.EmbeddedZooKeeper;
import io.daybook.cli.connection.Connection;
import io.daybook.namespace.LogReader;
import io.daybook.stream.ReadRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooKeeper;

/** Released BookKeeper bookies with a ZooKeeper of their own, and applications that use them through DistributedLog. */
final class DistributedLogCluster implements AutoCloseable {
    private static final String APPLICATION =
            "src/test/resources/io/daybook/process/distributedlog/LogApplication.java";

    private final Path directory;
    private final StockRelease release;
    private final EmbeddedZooKeeper zooKeeper;
    private final StockCluster bookies;
    private final List<String> javaOptions;
    private final List<Application> applications = new ArrayList<>();
    private final List<String> settings;

    /** Starts the cluster. Every entry is stored on all bookies, and the ledgers have a password. */
    DistributedLogCluster(Path directory, int bookieCount, String... javaOptions) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.javaOptions = List.of(javaOptions);
        this.settings = List.of(
                "bkcEnsembleSize=" + bookieCount,
                "bkcWriteQuorumSize=" + bookieCount,
                "bkcAckQuorumSize=" + (bookieCount / 2 + 1),
                "explicitTruncationByApp=true",
                "logSegmentCacheEnabled=false",
                "digestPw=ledger-password");
        ReleaseDownload download = new ReleaseDownload(Path.of(".."), Product.DISTRIBUTEDLOG);
        if (!download.isComplete()) {
            download.run(System.getenv().getOrDefault("DAYBOOK_MAVEN_OPTS", ""));
        }
        release = download.release();
        zooKeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"), 0);
        Connection.init(metadata());
        bookies = new StockCluster(
                release,
                directory,
                Stream.concat(PeerJvmOptions.bookie(directory).stream(), Stream.of(javaOptions))
                        .toList());
        bookies.start(metadata(), bookieCount, Map.of("journalSyncData", "false"));
    }

    String metadata() {
        return zooKeeper.uri().toString();
    }

    String uri(String namespace) {
        return "distributedlog://" + zooKeeper.address() + "/" + namespace;
    }

    String classPath() {
        return release.jars().get(0).resolveSibling("*").toString();
    }

    /** Writes the client's settings, with an allocator pool that would change the namespace if a copier applied it. */
    Path writeSettings(Path file) throws IOException {
        return Files.writeString(
                file, String.join("\n", settings) + "\nenableLedgerAllocatorPool=true\nledgerAllocatorPoolName=pool\n");
    }

    /** Returns the number of the last change of each ZooKeeper node and of its list of children. */
    Map<String, Long> nodeVersions() throws Exception {
        try (ZooKeeper client = new ZooKeeper(zooKeeper.address().toString(), 30_000, event -> {})) {
            Map<String, Long> versions = new TreeMap<>();
            for (String path : ZKUtil.listSubTreeBFS(client, "/")) {
                var stat = client.exists(path, false);
                versions.put(path, Math.max(stat.getMzxid(), stat.getPzxid()));
            }
            return versions;
        }
    }

    void deleteNode(String path) throws Exception {
        try (ZooKeeper client = new ZooKeeper(zooKeeper.address().toString(), 30_000, event -> {})) {
            client.delete(path, -1);
        }
    }

    Application startApplication(String... moreSettings) throws IOException {
        return startApplicationOf(classPath(), moreSettings);
    }

    Application startApplicationOf(String classPath, String... moreSettings) throws IOException {
        Path errors = directory.resolve("application-" + applications.size() + ".log");
        Tool java = Tool.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx512m")
                .with(
                        "-Dlog4j.configurationFile=../migrate/src/main/resources/io/daybook/migrate/reader-log4j2.xml",
                        "-Dio.netty.leakDetection.level=disabled",
                        "--add-opens=java.base/java.util.zip=ALL-UNNAMED")
                .with(javaOptions)
                .with("-cp", classPath, APPLICATION)
                .with(settings)
                .with(moreSettings);
        Application application = new Application(
                new ProcessBuilder(java.command())
                        .redirectError(errors.toFile())
                        .start(),
                errors);
        applications.add(application);
        return application;
    }

    /** Reads a stream to its tail, and returns the records in the form in which an application prints them. */
    static List<String> records(LogReader reader) {
        List<String> records = new ArrayList<>();
        try (reader) {
            for (ReadRecord record : reader.toTail()) {
                List<String> headers = record.content().headers().stream()
                        .map(header -> new String(header.value(), UTF_8))
                        .toList();
                CRC32 checksum = new CRC32();
                checksum.update(record.value());
                records.add("%s/%s/%d"
                        .formatted(
                                headers.isEmpty() ? "" : headers.get(0),
                                headers.size() > 1 ? headers.get(1) : record.txid(),
                                checksum.getValue()));
            }
        }
        return records;
    }

    @Override
    public void close() {
        applications.forEach(Application::kill);
        bookies.close();
        zooKeeper.close();
    }

    /** A process of {@code LogApplication}, which describes the commands. */
    record Application(Process process, Path errors) {
        /** Runs commands, and returns all their results. */
        synchronized List<String> run(String... commands) {
            List<String> results = new ArrayList<>();
            try {
                for (String command : commands) {
                    process.outputWriter(UTF_8).append(command).append('\n').flush();
                    String line = process.inputReader(UTF_8).readLine();
                    if (line == null) {
                        throw new IOException("'%s' failed: %s".formatted(command, Files.readString(errors)));
                    }
                    results.addAll(line.isEmpty() ? List.of() : List.of(line.split(" ", -1)));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return results;
        }

        void kill() {
            process.destroyForcibly().onExit().join();
        }
    }
}
