package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.Threads;
import io.daybook.base.seam.HostPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the host names of the servers in the background, and remembers their last known addresses. A name server
 * that does not respond, or a name that does not resolve, therefore delays no connection to the other servers.
 *
 * <p>Thread safety: may be called from any thread. The lock guards the lookups in flight.
 */
final class ServerResolver {
    private static final Logger LOG = LoggerFactory.getLogger(ServerResolver.class);

    /** How long a caller waits for lookups before it continues with the addresses that are known. */
    private static final long WAIT_MILLIS = 200;

    /** How long a caller waits while no address is known. */
    private static final long FIRST_WAIT_MILLIS = 800;

    private static final Executor LOOKUP_THREADS = Threads.threadPerTask("db-zookeeper-dns");

    private final CompletableFuture<Void> firstAddress = new CompletableFuture<>();
    private final List<Server> servers;
    private final Lookup lookup;

    /** Resolves one host name, and blocks meanwhile. */
    interface Lookup {
        InetAddress[] resolve(String host) throws UnknownHostException;
    }

    ServerResolver(List<HostPort> servers, Lookup lookup) {
        this.servers = servers.stream().map(Server::new).toList();
        this.lookup = lookup;
    }

    /** Resolves all names again, and returns the known addresses, shuffled to spread the clients over the servers. */
    List<InetSocketAddress> resolve() {
        CompletableFuture<Void> all =
                CompletableFuture.allOf(servers.stream().map(this::refresh).toArray(CompletableFuture<?>[]::new));
        CompletableFuture.anyOf(all, firstAddress)
                .completeOnTimeout(null, FIRST_WAIT_MILLIS, TimeUnit.MILLISECONDS)
                .join();
        all.completeOnTimeout(null, WAIT_MILLIS, TimeUnit.MILLISECONDS).join();
        List<InetSocketAddress> found = known();
        Collections.shuffle(found);
        return found;
    }

    /** Returns the last known addresses, without blocking. */
    List<InetSocketAddress> known() {
        List<InetSocketAddress> found = new ArrayList<>();
        servers.forEach(server -> found.addAll(server.addresses));
        return found;
    }

    /** Returns the servers whose names have never resolved. */
    List<HostPort> unresolved() {
        return servers.stream()
                .filter(server -> server.addresses.isEmpty())
                .map(server -> server.name)
                .toList();
    }

    /** Returns the number of addresses, where a name that has not resolved counts as one. */
    int size() {
        return servers.stream()
                .mapToInt(server -> Math.max(1, server.addresses.size()))
                .sum();
    }

    private synchronized CompletableFuture<?> refresh(Server server) {
        if (server.lookingUp.isDone()) {
            server.lookingUp = CompletableFuture.runAsync(() -> lookUp(server), LOOKUP_THREADS);
        }
        return server.lookingUp;
    }

    private void lookUp(Server server) {
        try {
            server.addresses = Arrays.stream(lookup.resolve(server.name.host()))
                    .map(address -> new InetSocketAddress(address, server.name.port()))
                    .toList();
            firstAddress.complete(null);
        } catch (UnknownHostException unknown) {
            // The name server may be down while ZooKeeper is not, so the last known addresses remain.
            LOG.debug("cannot resolve {}", server.name, unknown);
        }
    }

    private static final class Server {
        private final HostPort name;
        private volatile List<InetSocketAddress> addresses = List.of();
        private CompletableFuture<?> lookingUp = CompletableFuture.completedFuture(null);

        Server(HostPort name) {
            this.name = name;
        }
    }
}
