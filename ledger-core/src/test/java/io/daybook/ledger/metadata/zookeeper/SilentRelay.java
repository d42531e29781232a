package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.seam.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A TCP relay between clients and a server that can drop all traffic, or only the responses, without disconnecting. */
public final class SilentRelay implements AutoCloseable {
    private final ServerSocket listening;
    private final HostPort server;
    private final List<Socket> clients = new CopyOnWriteArrayList<>();
    private volatile boolean silent;
    private volatile boolean droppingResponses;

    private SilentRelay(HostPort server) throws IOException {
        this.listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        this.server = server;
    }

    public static SilentRelay to(HostPort server) throws IOException {
        SilentRelay relay = new SilentRelay(server);
        start(relay::accept);
        return relay;
    }

    /** Simulates a server that accepts connections but never responds. */
    static SilentRelay unresponsiveServer() throws IOException {
        SilentRelay relay = new SilentRelay(new HostPort("nobody", 1));
        relay.silent = true;
        // The kernel completes the TCP handshake even if accept() is never called.
        return relay;
    }

    public HostPort address() {
        return new HostPort("127.0.0.1", listening.getLocalPort());
    }

    void beSilent() {
        silent = true;
    }

    public void dropResponses(boolean drop) {
        droppingResponses = drop;
    }

    /** Closes the current connections. */
    public void disconnect() throws IOException {
        for (Socket client : clients) {
            client.close();
        }
    }

    private void accept() throws IOException {
        while (true) {
            Socket client = listening.accept();
            clients.add(client);
            Socket serverSocket = new Socket(server.host(), server.port());
            start(() -> copy(client, serverSocket, false));
            start(() -> copy(serverSocket, client, true));
        }
    }

    private void copy(Socket from, Socket to, boolean responses) throws IOException {
        byte[] bytes = new byte[8192];
        try {
            InputStream in = from.getInputStream();
            for (int n = in.read(bytes); n >= 0; n = in.read(bytes)) {
                if (!silent && !(responses && droppingResponses)) {
                    to.getOutputStream().write(bytes, 0, n);
                }
            }
        } finally {
            if (!silent) {
                to.close();
            }
        }
    }

    private interface Copying {
        void run() throws IOException;
    }

    private static void start(Copying work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException closed) {
                // The connection or the test has ended.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listening.close();
    }
}
