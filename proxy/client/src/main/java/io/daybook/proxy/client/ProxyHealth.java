package io.daybook.proxy.client;

import io.daybook.base.time.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the health checks of one connection's {@link SilenceDetector}, and keeps a silent proxy out of use until it
 * replies. If the client has no other address, it replaces the silent connection instead.
 *
 * <p>Thread safety: confined to the loop of its pool.
 */
final class ProxyHealth implements SilenceDetector.Target<ProxyConnection> {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyHealth.class);
    private static final Duration RECHECK_BACKOFF = Duration.ofMillis(500);

    /** How long a silent proxy is checked if the URI does not list it. It may have been removed permanently. */
    private static final Duration UNLISTED_RECHECK_MAX = Duration.ofMinutes(10);

    private final ProxyPool pool;
    private final ProxyConnection connection;
    private final ConnectionProbes probes = new ConnectionProbes();
    private HealthCheck check;

    ProxyHealth(ProxyPool pool, ProxyConnection connection) {
        this.pool = pool;
        this.connection = connection;
        this.check = new HealthCheck(connection);
    }

    @Override
    public void check() {
        check.send();
    }

    @Override
    public void checkAll(Consumer<ProxyConnection> onServing) {
        if (isOnlyAddress()) {
            probes.send(connection, onServing);
            return;
        }
        pool.separateCheck(connection).send().thenAccept(result -> {
            if (result != HealthCheck.Result.NO_REPLY) {
                connection.silence().onReply();
            }
        });
        if (pool.hasOneAddress()) {
            probes.send(pool.preferredProxy(), onServing);
            return;
        }
        List<ProxyConnection> others = pool.proxies().stream()
                .filter(proxy -> !proxy.address().equals(connection.address()))
                .toList();
        for (ProxyConnection other : others) {
            pool.separateCheck(other).send().thenAccept(result -> {
                if (result == HealthCheck.Result.SERVING) {
                    onServing.accept(other);
                }
            });
        }
    }

    @Override
    public void endChecks() {
        probes.reset();
    }

    @Override
    public boolean isOnlyAddress() {
        return pool.hasOneAddress() && pool.isListed(connection);
    }

    @Override
    public void leaveFor(ProxyConnection alternative) {
        if (isOnlyAddress()) {
            LOG.warn("a connection to {} does not respond; using a new one that does", connection.address());
            connection.replaceWith(alternative);
            // The check in flight stays on the silent channel, so later checks must not join it.
            check = new HealthCheck(connection);
        } else if (pool.markSilent(connection, alternative)) {
            LOG.warn("the proxy at {} does not respond; using other proxies until it does", connection.address());
            awaitReply(Deadline.after(pool.loop().clock(), UNLISTED_RECHECK_MAX));
        }
    }

    private void awaitReply(Deadline unlistedDeadline) {
        pool.separateCheck(connection).send().thenAccept(result -> {
            if (result != HealthCheck.Result.NO_REPLY) {
                LOG.info("the proxy at {} responds again", connection.address());
                pool.clearSilent(connection);
            } else if (!pool.isListed(connection)
                    && unlistedDeadline.expired(pool.loop().clock())) {
                pool.clearSilent(connection);
            } else if (!pool.isClosed()) {
                pool.loop().schedule(RECHECK_BACKOFF.toNanos(), () -> awaitReply(unlistedDeadline));
            }
        });
    }
}
