package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.seam.HostPort;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.zookeeper.client.HostProvider;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a ZooKeeper client with the addresses to connect to. It cycles through all addresses of all servers, and
 * resolves the host names again for each round, so that servers can move.
 *
 * <p>The client notices a silent server after two thirds of the session timeout, which leaves time for one more
 * attempt. After a lost connection, a new round therefore starts without a backoff, and tries the lost server last.
 *
 * <p>Thread safety: {@link #next} runs on the client's send thread, which it may block. The other methods may be called
 * from any thread.
 */
final class ServerAddresses implements HostProvider {
    private final ServerResolver resolver;
    // The addresses that remain in this round.
    private final Deque<InetSocketAddress> remaining;
    private @Nullable InetSocketAddress last;
    // Whether the last address has accepted the session.
    private volatile boolean connected;

    /**
     * Creates a provider for one client.
     *
     * @param first the addresses of the first round, in order
     */
    ServerAddresses(ServerResolver resolver, List<InetSocketAddress> first) {
        this.resolver = resolver;
        this.remaining = new ArrayDeque<>(first);
    }

    @Override
    public InetSocketAddress next(long backoffMillis) {
        if (connected) {
            connected = false;
            startRound();
        } else if (remaining.isEmpty()) {
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(backoffMillis));
            startRound();
        }
        last = remaining.remove();
        return last;
    }

    private void startRound() {
        remaining.clear();
        remaining.addAll(resolver.resolve());
        if (last != null && remaining.remove(last)) {
            remaining.add(last);
        }
        if (remaining.isEmpty()) {
            // The client needs an address. Its attempt fails at once, and it then checks whether it has been closed.
            List<HostPort> unresolved = resolver.unresolved();
            remaining.addAll(resolver.known());
            unresolved.forEach(
                    server -> remaining.add(InetSocketAddress.createUnresolved(server.host(), server.port())));
        }
    }

    /** ZooKeeper divides the session timeout by this number to get the connect timeout for one address. */
    @Override
    public int size() {
        return resolver.size();
    }

    @Override
    public void onConnected() {
        connected = true;
    }

    @Override
    public boolean updateServerList(Collection<InetSocketAddress> changed, InetSocketAddress current) {
        throw new UnsupportedOperationException("the servers are fixed by the metadata URI");
    }
}
