package io.daybook.benchmarks.floor;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/**
 * A server of the read floor. A connection is the request: the server sends all {@link FloorFrames frames} of the
 * backlog, and closes it. The origin sends a file with {@code sendfile}, so it never touches the bytes. A relay receives
 * the frames from the origin, verifies them and forwards them, which is the least that a verifying proxy does.
 *
 * <p>The server has one thread, and serves one connection at a time.
 */
public final class FloorReadServer {
    private FloorReadServer() {}

    /** Sends the backlog to one client. */
    interface Source {
        void sendTo(SocketChannel client) throws IOException;
    }

    /**
     * Runs a server until the process is killed. It prints its port when it is ready.
     *
     * @param args {@code origin} and the directory of the backlog, or {@code relay} and the origin's port
     * @throws IOException if the disk or a connection fails
     */
    public static void main(String[] args) throws IOException {
        Source source = args[0].equals("relay") ? relay(Integer.parseInt(args[1])) : origin(Path.of(args[1]));
        try (ServerSocketChannel listener = ServerSocketChannel.open().bind(loopback(0))) {
            System.out.println(listener.socket().getLocalPort());
            while (true) {
                serveNext(listener, source);
            }
        }
    }

    static void serveNext(ServerSocketChannel listener, Source source) throws IOException {
        try (SocketChannel client = listener.accept()) {
            client.setOption(StandardSocketOptions.TCP_NODELAY, true);
            source.sendTo(client);
        }
    }

    static Source origin(Path directory) {
        return client -> {
            try (FileChannel file = FileChannel.open(backlog(directory))) {
                long size = file.size();
                for (long sent = 0; sent < size; ) {
                    sent += file.transferTo(sent, size - sent, client);
                }
            }
        };
    }

    static Source relay(int originPort) {
        FloorFrames frames = new FloorFrames();
        return client -> {
            try (SocketChannel origin = SocketChannel.open(loopback(originPort))) {
                frames.receive(origin, (position, content) -> {}, client);
            }
        };
    }

    static Path backlog(Path directory) {
        return directory.resolve("floor-backlog");
    }

    static InetSocketAddress loopback(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }
}
