package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.seam.HostPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.zookeeper.client.HostProvider;

/**
 * Supplies a ZooKeeper client with the addresses to connect to. It cycles through all addresses of all servers, and
 * resolves the host names again for each round, so that servers can move.
 *
 * <p>Thread safety: {@link #next} runs on the client's send thread, which it may block.
 */
final class ServerAddresses implements HostProvider {
    private final List<HostPort> servers;
    // The addresses that remain in this round.
    private final Deque<InetSocketAddress> remaining;
    // ZooKeeper divides the session timeout by this number to get the connect timeout for one address.
    private final int size;

    /**
     * Creates a provider for one client.
     *
     * @param first the addresses of the first round, in order
     */
    ServerAddresses(List<HostPort> servers, List<InetSocketAddress> first) {
        this.servers = servers;
        this.remaining = new ArrayDeque<>(first);
        this.size = first.size();
    }

    /**
     * Resolves all addresses of {@code servers}, and shuffles them to spread the clients over the servers. An unknown
     * host name yields an unresolved address.
     */
    static List<InetSocketAddress> resolve(List<HostPort> servers) {
        List<InetSocketAddress> found = new ArrayList<>();
        for (HostPort server : servers) {
            try {
                for (InetAddress address : InetAddress.getAllByName(server.host())) {
                    found.add(new InetSocketAddress(address, server.port()));
                }
            } catch (UnknownHostException unknown) {
                found.add(InetSocketAddress.createUnresolved(server.host(), server.port()));
            }
        }
        Collections.shuffle(found);
        return found;
    }

    @Override
    public InetSocketAddress next(long backoffMillis) {
        if (remaining.isEmpty()) {
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(backoffMillis));
            remaining.addAll(resolve(servers));
        }
        return remaining.remove();
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public void onConnected() {
        // Nothing to do: when this connection is lost, the round continues with the next address.
    }

    @Override
    public boolean updateServerList(Collection<InetSocketAddress> changed, InetSocketAddress current) {
        throw new UnsupportedOperationException("the servers are fixed by the metadata URI");
    }
}
