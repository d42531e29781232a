package io.daybook.bookie.server;

import com.github.benmanes.caffeine.cache.Cache;
import io.daybook.base.cache.Caches;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the namespace of a ledger, for access rules that are limited to one namespace. The namespace is part of the
 * ledger's custom metadata and never changes, so it is cached without expiry. Thread-safe.
 */
final class LedgerNamespaces {
    private static final int CACHE_SIZE_MAX = 100_000;

    private final Cache<Long, String> cache =
            Caches.builder().maximumSize(CACHE_SIZE_MAX).build();
    private volatile @Nullable Source source;

    /** Reads the namespace of a ledger. */
    @FunctionalInterface
    interface Source {
        /**
         * Completes on {@code loop} with the namespace, or with an empty string if the ledger has none or does not
         * exist.
         */
        Promise<String> namespace(long ledger, Loop loop);
    }

    /** Returns a source that reads ledger metadata. */
    static Source in(LedgerMetadataStore ledgers) {
        return (ledger, loop) -> ledgers.readLinearizable(new LedgerId(ledger), loop)
                .thenApply(found -> {
                    byte[] name = found == null ? null : found.value().custom().get(LedgerMetadata.NAMESPACE);
                    return name == null ? "" : new String(name, StandardCharsets.UTF_8);
                });
    }

    /** Sets the source. Must be called before the first {@link #find}. */
    void setSource(Source metadata) {
        source = metadata;
    }

    /**
     * Returns the cached namespace of a ledger, or null if it must be looked up. An empty result is never cached,
     * because the ledger may be created later.
     */
    @Nullable
    String cached(long ledger) {
        return cache.getIfPresent(ledger);
    }

    /**
     * Looks up one or more ledgers, and calls {@code callback} on {@code loop}. The callback receives their namespaces,
     * with an empty string for a ledger without one, or null if any lookup has failed.
     */
    void find(long[] ledgers, Loop loop, Consumer<@Nullable Map<Long, String>> callback) {
        Source current = source;
        if (current == null) {
            throw new IllegalStateException("the bookie has not started yet");
        }
        Map<Long, String> found = new TreeMap<>();
        int[] completed = {0};
        for (long ledger : ledgers) {
            Futures.whenDone(current.namespace(ledger, loop), loop, (name, failure) -> {
                if (name != null) {
                    found.put(ledger, name);
                    remember(ledger, name);
                }
                if (++completed[0] == ledgers.length) {
                    callback.accept(found.size() == ledgers.length ? found : null);
                }
            });
        }
    }

    private void remember(long ledger, String name) {
        if (!name.isEmpty()) {
            cache.put(ledger, name);
        }
    }
}
