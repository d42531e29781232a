package io.daybook.bookie.embedded;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * A process that opens many connections from different loopback addresses, and sends each TLS handshake at one byte
 * every five seconds. Its arguments are the host, the port and the number of connections.
 */
final class SlowHandshakeClients {
    private static final long BYTE_EVERY_NANOS = Duration.ofSeconds(5).toNanos();
    // The first byte of a TLS handshake record. Repeating it also forms the record's length.
    private static final byte HANDSHAKE = 22;

    private SlowHandshakeClients() {}

    /**
     * Reads commands from standard input, and echoes each when it is done. The command "come" opens all connections,
     * and "stay" sends slowly until the bookie has closed them.
     */
    public static void main(String[] arguments) throws IOException {
        var server = new InetSocketAddress(arguments[0], Integer.parseInt(arguments[1]));
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (Selector peers = Selector.open()) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                switch (line) {
                    case "come" -> come(peers, server, Integer.parseInt(arguments[2]));
                    case "stay" -> stay(peers);
                    default -> throw new IllegalArgumentException(line);
                }
                System.out.println(line);
            }
        }
    }

    private static void come(Selector peers, InetSocketAddress server, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            SocketChannel peer = SocketChannel.open();
            peer.bind(new InetSocketAddress("127.1.%d.%d".formatted(i % 100, 1 + i / 100 % 5), 0));
            peer.connect(server);
            peer.configureBlocking(false);
            peer.register(peers, SelectionKey.OP_READ);
        }
    }

    private static void stay(Selector peers) throws IOException {
        long nextByte = System.nanoTime();
        while (!peers.keys().isEmpty()) {
            if (System.nanoTime() - nextByte >= 0) {
                nextByte += BYTE_EVERY_NANOS;
                for (SelectionKey peer : peers.keys()) {
                    sendOne((SocketChannel) peer.channel());
                }
            }
            peers.select(100);
            for (SelectionKey ready : peers.selectedKeys()) {
                if (over((SocketChannel) ready.channel())) {
                    ready.channel().close();
                }
            }
            peers.selectedKeys().clear();
        }
    }

    private static void sendOne(SocketChannel peer) throws IOException {
        try {
            peer.write(ByteBuffer.wrap(new byte[] {HANDSHAKE}));
        } catch (IOException closed) {
            peer.close();
        }
    }

    private static boolean over(SocketChannel peer) {
        try {
            return peer.read(ByteBuffer.allocate(100)) < 0;
        } catch (IOException reset) {
            return true;
        }
    }
}
