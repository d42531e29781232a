package io.daybook.base.net;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Reserves loopback ports for servers that have not started yet, or that restart. Without a reservation, the operating
 * system can assign such a port to any other socket while the server is down.
 *
 * <p>A reservation is a socket that is bound with {@code SO_REUSEADDR} but does not listen. Linux then does not assign
 * the port, refuses connections to it, and still lets a server bind it. On a system that does not let a server bind it,
 * a free port is chosen but not reserved.
 *
 * <p>Thread safety: thread-safe.
 */
public final class PortReservations implements AutoCloseable {
    private static final String LOOPBACK = "127.0.0.1";

    private final Map<Integer, Socket> sockets = new TreeMap<>();

    /** Reserves any free port until {@link #close}, and returns it. */
    public synchronized int reserve() {
        try {
            // Where ports cannot be reserved, the operating system may assign the same one again.
            Set<Integer> earlier = Set.copyOf(sockets.keySet());
            int port;
            do {
                port = bind(0);
            } while (earlier.contains(port));
            return port;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot reserve a port on %s: %s".formatted(LOOPBACK, e.getMessage()), e);
        }
    }

    /**
     * Reserves {@code port} and returns it. Returns 0 if the port is 0, in use, or already reserved by this object.
     * Reservations of other objects and processes are not detected.
     */
    public synchronized int reserveIfFree(int port) {
        try {
            return port == 0 || sockets.containsKey(port) ? 0 : bind(port);
        } catch (IOException inUse) {
            return 0;
        }
    }

    private int bind(int requested) throws IOException {
        Socket socket = new Socket();
        try {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(LOOPBACK, requested));
        } catch (IOException e) {
            socket.close();
            throw e;
        }
        int port = socket.getLocalPort();
        sockets.put(port, socket);
        if (!isFree(port)) {
            socket.close();
        }
        return port;
    }

    /** Returns whether a server can listen on {@code port} at the moment. */
    public static boolean isFree(int port) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(LOOPBACK, port));
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }

    /** Releases all ports. Servers that listen on them are not affected. */
    @Override
    public synchronized void close() {
        try {
            for (Socket socket : sockets.values()) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        sockets.clear();
    }
}
