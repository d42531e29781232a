package io.daybook.proxy.client;

import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.List;

/**
 * Chooses the proxy for a writer's next append session during a series of failures.
 *
 * <p>A stall is much more expensive than other failures, because it takes a timeout to detect. A proxy that is suspected
 * of a stall is therefore skipped for a while, even if the other proxies fail in the meantime.
 *
 * <p>Thread safety: confined to the loop of its pool.
 */
final class SessionRouter {
    /** How long a suspect is skipped. It is then tried again, because it may be the only proxy left. */
    private static final Duration SKIP_MAX = Duration.ofSeconds(10);

    private final ProxyPool pool;
    private String avoidedUrl = "";
    private List<String> suspectUrls = List.of();
    private long skipUntilNanos;
    private int skips;

    SessionRouter(ProxyPool pool) {
        this.pool = pool;
    }

    /** Returns the URL that a new session reports as unreachable, or the empty string. */
    String avoidedUrl() {
        return avoidedUrl;
    }

    /** Makes the next session start at another proxy, and report {@code proxy} as unreachable. */
    void avoid(ProxyConnection proxy) {
        pool.avoid(proxy);
        avoidedUrl = proxy.url();
    }

    /**
     * Records that a session at {@code proxy} has stalled.
     *
     * @param avoidedBySession the URL that the session reported as unreachable, or the empty string. The session may have
     *     been forwarded there, so that proxy is a suspect too.
     * @param retryTimeLeft how long the writer will still retry. Half of it is kept for trying the suspects again.
     */
    void onStall(ProxyConnection proxy, String avoidedBySession, Duration retryTimeLeft) {
        suspectUrls = List.of(proxy.url(), avoidedBySession);
        skipUntilNanos = pool.loop().clock().nanos() + Math.min(SKIP_MAX.toNanos(), retryTimeLeft.toNanos() / 2);
    }

    /** Returns the proxy to try after {@code failure}. A redirect is followed to a suspect, but not to a silent proxy. */
    ProxyConnection next(StreamException failure) {
        ProxyConnection owner = pool.owner(failure, avoidedUrl);
        if (owner != null) {
            if (!pool.isSilent(owner)) {
                return owner;
            }
            avoidedUrl = owner.url();
        }
        return next();
    }

    /** Returns the proxy to try if there is no redirect. */
    ProxyConnection next() {
        ProxyConnection preferred = pool.preferredProxy();
        if (!isSuspect(preferred)) {
            return preferred;
        }
        // The pool's preference stays, because a suspect may be healthy, and other calls share that preference.
        List<ProxyConnection> others = pool.proxies().stream()
                .filter(proxy -> !isSuspect(proxy) && !pool.isSilent(proxy))
                .toList();
        return others.isEmpty() ? preferred : others.get(Math.floorMod(skips++, others.size()));
    }

    /** Forgets the failures, usually after a success. */
    void reset() {
        avoidedUrl = "";
        suspectUrls = List.of();
    }

    private boolean isSuspect(ProxyConnection proxy) {
        return suspectUrls.contains(proxy.url()) && pool.loop().clock().nanos() - skipUntilNanos < 0;
    }
}
