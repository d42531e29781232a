package io.daybook.proxy.client;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Searches for a serving proxy behind one address, with health checks on new connections. A load balancer can route any
 * of them to the proxy that hangs, so several are opened concurrently.
 *
 * <p>Thread safety: confined to the loop of the connections.
 */
final class ConnectionProbes {
    private static final int PER_ROUND = 3;
    private static final int OPEN_MAX = 9;

    private final List<ProxyConnection> open = new ArrayList<>();
    private boolean found;

    /** Opens more duplicates of {@code original}, and passes the first that is serving to {@code onServing}. */
    void send(ProxyConnection original, Consumer<ProxyConnection> onServing) {
        for (int i = 0; i < PER_ROUND && open.size() < OPEN_MAX && !found; i++) {
            ProxyConnection probe = original.duplicate();
            open.add(probe);
            new HealthCheck(probe).send().thenAccept(result -> {
                if (result == HealthCheck.Result.SERVING && !found && open.contains(probe)) {
                    found = true;
                    onServing.accept(probe);
                } else {
                    open.remove(probe);
                    probe.disconnect();
                }
            });
        }
    }

    /** Ends the search, and closes its connections. */
    void reset() {
        open.forEach(ProxyConnection::disconnect);
        open.clear();
        found = false;
    }
}
