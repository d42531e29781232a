package io.daybook.process;

import io.daybook.cli.connection.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** ZooKeeper and three bookies as separate processes with default settings, and an installed {@code daybook} command. */
final class InstalledCluster implements AutoCloseable {
    private final Path directory;
    private final List<DaybookProcess> servers = new ArrayList<>();

    InstalledCluster(Path directory) {
        this.directory = directory;
    }

    /** Starts the servers, and returns the metadata URI. */
    String start(String javaOptions) throws IOException {
        servers.add(DaybookProcess.start(
                Files.createDirectories(directory).resolve("zookeeper.log"),
                List.of("zookeeper", "--data", directory.resolve("zookeeper").toString(), "--port", "0")));
        String metadata = servers.get(0).awaitReady().replace("ready metadata=", "");
        Connection.init(metadata);
        for (int i = 0; i < 3; i++) {
            servers.add(DaybookProcess.launchedBookie(javaOptions, directory.resolve("bookie-" + i), metadata));
        }
        for (DaybookProcess bookie : servers.subList(1, servers.size())) {
            bookie.awaitReady();
        }
        return metadata;
    }

    /** Returns a prefix for commands, which puts {@code daybook} and the tests' {@code java} on the path. */
    Tool environment(String javaOptions) {
        String home = System.getProperty("java.home");
        return Tool.of(
                "env",
                "JAVA_HOME=" + home,
                "DAYBOOK_JAVA_OPTS=" + javaOptions,
                "PATH=%s:%s/bin:%s".formatted(directory.resolve("installed/bin"), home, System.getenv("PATH")));
    }

    @Override
    public void close() throws InterruptedException {
        for (DaybookProcess server : servers) {
            server.kill();
        }
    }
}
