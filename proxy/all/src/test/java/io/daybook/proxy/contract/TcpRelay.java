package io.daybook.proxy.contract;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;

/** Forwards connections to a proxy. To a client, {@link #cut} and {@link #restore} look like a crash and a restart. {@link #freeze} looks like a hang. */
final class TcpRelay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new ArrayList<>();
    private final AtomicInteger refused = new AtomicInteger();
    private final AtomicInteger closedByClient = new AtomicInteger();
    private List<Integer> targetPorts;
    private int forwarded;
    private boolean down;
    private volatile Predicate<String> freezeTrigger = data -> false;
    private volatile CompletableFuture<Void> requestsFlow = CompletableFuture.completedFuture(null);
    private volatile CompletableFuture<Void> responsesFlow = CompletableFuture.completedFuture(null);

    TcpRelay(String targetUrl) throws IOException {
        targetPorts = List.of(URI.create(targetUrl).getPort());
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

    /** Returns how many connections the client has closed, even while the relay was frozen. */
    int closedByClient() {
        return closedByClient.get();
    }

    /** Holds back all data until {@link #thaw}. Connections are still accepted. */
    void freeze() {
        requestsFlow = new CompletableFuture<>();
        freezeResponses();
    }

    /** Freezes before forwarding data of a client that matches {@code trigger}. */
    void freezeAt(Predicate<String> trigger) {
        freezeTrigger = trigger;
    }

    private CompletableFuture<Void> admitRequest(byte[] chunk) {
        if (freezeTrigger.test(new String(chunk, StandardCharsets.ISO_8859_1))) {
            freeze();
        }
        return requestsFlow;
    }

    void freezeResponses() {
        responsesFlow = new CompletableFuture<>();
    }

    void thaw() {
        requestsFlow.complete(null);
        responsesFlow.complete(null);
    }

    /** Forwards new connections to {@code targets} in turn, as a load balancer does. */
    synchronized void balance(TcpRelay... targets) {
        targetPorts = Arrays.stream(targets)
                .map(target -> target.listener.getLocalPort())
                .toList();
        forwarded = 0;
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
        Socket proxy = new Socket(InetAddress.getLoopbackAddress(), targetPorts.get(forwarded++ % targetPorts.size()));
        sockets.addAll(List.of(client, proxy));
        copy(client, proxy, this::admitRequest, closedByClient::incrementAndGet);
        copy(proxy, client, chunk -> responsesFlow, () -> {});
    }

    private static void copy(Socket from, Socket to, Function<byte[], CompletableFuture<Void>> flow, Runnable onEnd) {
        // Reading continues while the relay is frozen. An empty chunk marks the end.
        BlockingQueue<byte[]> chunks = new LinkedBlockingQueue<>();
        run(() -> {
            try {
                byte[] buffer = new byte[8_192];
                for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
                    chunks.add(Arrays.copyOf(buffer, count));
                }
            } finally {
                onEnd.run();
                chunks.add(new byte[0]);
            }
        });
        run(() -> {
            try (to) {
                to.setTcpNoDelay(true);
                for (byte[] chunk = chunks.take(); chunk.length > 0; chunk = chunks.take()) {
                    flow.apply(chunk).join();
                    to.getOutputStream().write(chunk);
                }
            }
        });
    }

    private interface SocketTask {
        void run() throws IOException, InterruptedException;
    }

    private static void run(SocketTask task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (InterruptedException interrupted) {
                        Thread.currentThread().interrupt();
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
        thaw();
    }
}
