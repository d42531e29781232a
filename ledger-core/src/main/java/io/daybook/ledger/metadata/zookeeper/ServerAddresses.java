package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.seam.HostPort;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.apache.zookeeper.client.HostProvider;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a ZooKeeper client with the addresses to connect to. It cycles through all addresses of all servers, and
 * resolves the host names again for each round, so that servers can move.
 *
 * <p>After a lost connection, a new round starts, and tries the lost server last. An election may be in progress, so the
 * first attempts have no backoff beyond the client's own random delay of up to a second. They also skip servers that fail
 * a probe, because an attempt on a hung server takes seconds. Later attempts include those servers, which may only be slow.
 *
 * <p>Thread safety: {@link #next} runs on the client's send thread, which it may block. The other methods may be called
 * from any thread.
 */
final class ServerAddresses implements HostProvider {
    private static final int PROMPT_ATTEMPTS = 10;

    private final ServerResolver resolver;
    private final Predicate<InetSocketAddress> responds;
    // The addresses that remain in this round.
    private final Deque<InetSocketAddress> remaining;
    private @Nullable InetSocketAddress last;
    private int promptAttemptsLeft;
    // Whether the last address has accepted the session.
    private volatile boolean connected;

    /**
     * Creates a provider for one client.
     *
     * @param first the addresses of the first round, in order
     * @param responds probes a server, and may block briefly
     */
    ServerAddresses(ServerResolver resolver, List<InetSocketAddress> first, Predicate<InetSocketAddress> responds) {
        this.resolver = resolver;
        this.responds = responds;
        this.remaining = new ArrayDeque<>(first);
    }

    @Override
    public InetSocketAddress next(long backoffMillis) {
        if (connected) {
            connected = false;
            promptAttemptsLeft = PROMPT_ATTEMPTS;
            startRound();
        } else if (remaining.isEmpty() && promptAttemptsLeft == 0) {
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(backoffMillis));
            startRound();
        }
        if (promptAttemptsLeft == 0) {
            return take();
        }
        promptAttemptsLeft--;
        Set<InetSocketAddress> probed = new LinkedHashSet<>();
        InetSocketAddress candidate = take();
        while (size() > 1 && probed.add(candidate) && !responds.test(candidate)) {
            candidate = take();
        }
        return candidate;
    }

    private InetSocketAddress take() {
        if (remaining.isEmpty()) {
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
