package io.daybook.base.net;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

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

    private final List<Socket> sockets = new ArrayList<>();

    /**
     * Reserves a port until {@link #close}.
     *
     * @param preferred the port to reserve if it is free, or 0 for any free port
     * @return {@code preferred}, or another port if that one is in use
     */
    public synchronized int reserve(int preferred) {
        try {
            Socket socket = new Socket();
            sockets.add(socket);
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(LOOPBACK, isFree(preferred) ? preferred : 0));
            int port = socket.getLocalPort();
            if (!isFree(port)) {
                socket.close();
            }
            return port;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot reserve a port on %s: %s".formatted(LOOPBACK, e.getMessage()), e);
        }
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
            for (Socket socket : sockets) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        sockets.clear();
    }
}
