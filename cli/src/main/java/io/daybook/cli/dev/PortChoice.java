package io.daybook.cli.dev;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The port for one of the servers of {@code daybook dev}.
 *
 * @param port the port to listen on, or 0 for any free port
 * @param busyPort the standard port if it was wanted but is in use, and 0 otherwise
 */
record PortChoice(int port, int busyPort) {
    /**
     * Chooses the requested port. Without a request, chooses the standard port if it is free, and any port otherwise.
     *
     * @param requested the port that the user asked for, or null
     */
    static PortChoice of(@Nullable Integer requested, int standardPort) {
        if (requested != null) {
            return new PortChoice(requested, 0);
        }
        // Probe both addresses. macOS allows a bind to one of them while another process listens on the other.
        boolean free = canBind("127.0.0.1", standardPort) && canBind("0.0.0.0", standardPort);
        return free ? new PortChoice(standardPort, 0) : new PortChoice(0, standardPort);
    }

    private static boolean canBind(String host, int port) {
        try (ServerSocket probe = new ServerSocket()) {
            // Connections of a previous run that are still in TIME_WAIT do not make the port unusable.
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(host, port));
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }

    /** Returns a message for the user if the standard port was replaced by another one. */
    Optional<String> notice(String server, int actualPort) {
        return busyPort == 0 || busyPort == actualPort
                ? Optional.empty()
                : Optional.of(
                        "port %d is in use, so %s listens on port %d instead".formatted(busyPort, server, actualPort));
    }
}
