package io.daybook.benchmarks.compare;

import io.daybook.benchmarks.child.Child;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Chooses ports for servers that cannot report an ephemeral port, and waits until those servers listen. */
public final class LoopbackPorts {
    private static final long START_TIMEOUT_SECONDS = 90;
    private static final long POLL_INTERVAL_MILLIS = 100;

    private LoopbackPorts() {}

    /** Returns {@code count} different ports that are not in use. */
    public static List<Integer> free(int count) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        List<Integer> ports = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                sockets.add(socket);
                ports.add(socket.getLocalPort());
            }
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
        return ports;
    }

    /**
     * Polls the server's port until it accepts a connection. Fails if the process exits or the start timeout expires.
     */
    static void awaitListening(Child server, int port) throws IOException {
        awaitStarted(server, () -> {
            try (Socket socket = new Socket()) {
                socket.connect(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), port), (int) POLL_INTERVAL_MILLIS);
                return true;
            } catch (IOException notListening) {
                return false;
            }
        });
    }

    /** Polls until {@code started} is true. Fails if the process exits or the start timeout expires. */
    static void awaitStarted(Child server, BooleanSupplier started) throws IOException {
        for (long tries = START_TIMEOUT_SECONDS * 1000 / POLL_INTERVAL_MILLIS; tries > 0; tries--) {
            if (started.getAsBoolean()) {
                return;
            }
            if (server.waitForExit(POLL_INTERVAL_MILLIS)) {
                break;
            }
        }
        throw new IOException("%s did not start: %s".formatted(server.name(), server.errorLine()));
    }
}
