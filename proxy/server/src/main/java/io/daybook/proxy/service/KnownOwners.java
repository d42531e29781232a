package io.daybook.proxy.service;

import com.github.benmanes.caffeine.cache.Cache;
import io.daybook.base.cache.Caches;
import io.daybook.base.time.Clock;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The proxies to which this one has recently forwarded requests, by stream name. An entry is only a hint: the proxy that
 * receives a request checks the stream's name and id. When a stream changes, its entry is corrected and not dropped, so that it
 * survives until an outage of the metadata store.
 *
 * <p>Thread safety: thread-safe.
 */
final class KnownOwners implements MetadataCache.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(KnownOwners.class);
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

    /** An entry takes about 400 bytes, so all of them take up to 2.5% of the heap. */
    private static final long HEAP_BYTES_PER_ENTRY = 16 << 10;

    private final MetadataCache metadata;
    private final String self;
    private final Map<StreamId, String> names = new ConcurrentHashMap<>();
    private final Cache<String, Owner> owners;

    /** A stream, and the URL of its owner. */
    record Owner(StreamId stream, String address) {}

    KnownOwners(MetadataCache metadata, String self, Clock clock) {
        this.metadata = metadata;
        this.self = self;
        this.owners = Caches.builder(clock)
                .maximumSize(Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_ENTRY)
                .expireAfterAccess(IDLE_TIMEOUT)
                .<String, Owner>evictionListener((name, owner, cause) -> {
                    if (owner != null) {
                        names.remove(owner.stream(), name);
                    }
                })
                .build();
    }

    @Nullable
    Owner find(String name) {
        return owners.getIfPresent(name);
    }

    void remember(String name, Owner owner) {
        Owner before = owners.asMap().put(name, owner);
        if (before != null && !before.stream().equals(owner.stream())) {
            names.remove(before.stream(), name);
        }
        names.put(owner.stream(), name);
    }

    void forget(String name, Owner owner) {
        if (owners.asMap().remove(name, owner)) {
            names.remove(owner.stream(), name);
        }
    }

    @Override
    public void onStreamChanged(StreamId id) {
        String name = names.get(id);
        Owner known = name == null ? null : owners.policy().getIfPresentQuietly(name);
        if (name == null || known == null) {
            return;
        }
        metadata.owner(name, id).whenComplete((owner, failure) -> {
            String address = owner == null
                    ? known.address()
                    : owner.map(StreamOwner::address).orElse("");
            if (failure != null) {
                LOG.debug("cannot read the owner of stream {}: {}", name, failure.getMessage());
            } else if (!Redirects.isProxy(address) || address.equals(self)) {
                forget(name, known);
            } else if (!address.equals(known.address())) {
                owners.asMap().replace(name, known, new Owner(id, address));
            }
        });
    }
}
