package io.daybook.s3;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A web proxy whose tunnels all lead to one port of the loopback interface. */
final class StubProxy implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StubProxy.class);

    enum Behavior {
        TUNNEL,
        REFUSE,
        HANG
    }

    /** The request line and headers of each {@code CONNECT}. */
    final List<String> requests = new CopyOnWriteArrayList<>();

    volatile Behavior behavior = Behavior.TUNNEL;

    private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();

    StubProxy(int targetPort) throws IOException {
        inBackground(() -> {
            while (!server.isClosed()) {
                Socket client = server.accept();
                sockets.add(client);
                inBackground(() -> serve(client, targetPort));
            }
            return null;
        });
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    private Void serve(Socket client, int targetPort) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = client.getInputStream().read();
            if (next < 0) {
                throw new EOFException();
            }
            head.append((char) next);
        }
        requests.add(head.toString());
        if (behavior == Behavior.REFUSE) {
            client.getOutputStream().write("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n".getBytes(US_ASCII));
        } else if (behavior == Behavior.TUNNEL) {
            Socket target = new Socket(InetAddress.getLoopbackAddress(), targetPort);
            sockets.add(target);
            client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(US_ASCII));
            inBackground(() -> copy(target, client));
            copy(client, target);
        }
        return null;
    }

    private static long copy(Socket from, Socket to) throws IOException {
        try (to) {
            return from.getInputStream().transferTo(to.getOutputStream());
        }
    }

    private static void inBackground(Callable<?> work) {
        Thread.ofPlatform().daemon().start(() -> {
            try {
                work.call();
            } catch (Exception closed) {
                LOG.debug("a socket of the proxy has failed", closed);
            }
        });
    }

    /** Closes the open tunnels. */
    void disconnect() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        disconnect();
    }
}
