package io.daybook.benchmarks.compare;

import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.child.JavaCommand;
import io.daybook.benchmarks.floor.FloorReadServer;
import io.daybook.benchmarks.floor.FloorServer;
import io.daybook.benchmarks.load.Servers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.StringJoiner;

/**
 * The servers of the floor, each in its own JVM.
 *
 * <p>Thread safety: for use by one thread, but {@link #close} may be called from any thread.
 */
public final class FloorCluster implements Servers {
    private final Children servers = new Children();

    /**
     * Starts {@code count} servers, waits until they are ready, and returns their ports, separated by commas.
     *
     * @param directory an existing directory for data and logs
     * @throws IOException if a server does not start; the message quotes its log
     */
    public String start(Path directory, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            JavaCommand command = JavaCommand.withCurrentClassPath(
                    PeerJvmOptions.SERVER_MEMORY,
                    FloorServer.class.getName(),
                    List.of(directory.resolve("floor-" + i).toString()));
            servers.start("floor server " + i, command, directory.resolve("floor-" + i + ".log"));
        }
        StringJoiner ports = new StringJoiner(",");
        for (Child server : servers.all()) {
            ports.add(port(server));
        }
        return ports.toString();
    }

    /** Starts the origin of the read floor and optionally a relay, and returns the port that the client reads from. */
    String startForReads(Path directory, boolean relay) throws IOException {
        String origin = startReadServer("origin", directory.toString(), directory);
        return relay ? startReadServer("relay", origin, directory) : origin;
    }

    private String startReadServer(String role, String source, Path directory) throws IOException {
        JavaCommand command = JavaCommand.withCurrentClassPath(
                PeerJvmOptions.SERVER_MEMORY, FloorReadServer.class.getName(), List.of(role, source));
        return port(servers.start("floor " + role, command, directory.resolve("floor-" + role + ".log")));
    }

    private static String port(Child server) throws IOException {
        String port = server.output().readLine();
        if (port == null) {
            throw new IOException("%s did not start: %s".formatted(server.name(), server.errorLine()));
        }
        return port;
    }

    @Override
    public List<Long> pids() {
        return servers.pids();
    }

    @Override
    public void close() {
        servers.kill();
    }
}
