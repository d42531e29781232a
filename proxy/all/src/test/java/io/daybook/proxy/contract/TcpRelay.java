package io.daybook.proxy.contract;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Forwards connections to a proxy. To a client, {@link #cut} and {@link #restore} look like a crash and a restart. */
final class TcpRelay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final int targetPort;
    private final List<Socket> sockets = new ArrayList<>();
    private final AtomicInteger refused = new AtomicInteger();
    private boolean down;

    TcpRelay(String targetUrl) throws IOException {
        targetPort = URI.create(targetUrl).getPort();
        run(() -> {
            while (true) {
                forward(listener.accept());
            }
        });
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Returns how many connections were closed because the relay was cut. */
    int refused() {
        return refused.get();
    }

    synchronized void cut() throws IOException {
        down = true;
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
    }

    synchronized void restore() {
        down = false;
    }

    private synchronized void forward(Socket client) throws IOException {
        if (down) {
            client.close();
            refused.incrementAndGet();
            return;
        }
        Socket proxy = new Socket(InetAddress.getLoopbackAddress(), targetPort);
        sockets.addAll(List.of(client, proxy));
        copy(client, proxy);
        copy(proxy, client);
    }

    private static void copy(Socket from, Socket to) {
        run(() -> {
            try (to) {
                to.setTcpNoDelay(true);
                from.getInputStream().transferTo(to.getOutputStream());
            }
        });
    }

    private interface SocketTask {
        void run() throws IOException;
    }

    private static void run(SocketTask task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException closed) {
                        // A task is stopped by closing its socket, so this exception is expected.
                    }
                },
                "tcp-relay");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        cut();
    }
}
