package io.daybook.admin.cluster;

import io.daybook.admin.cluster.BookieSummary.State;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Builds snapshots of the cluster from the metadata store and the status of each bookie. A snapshot is cached briefly,
 * so that concurrent requests share it. Nothing is polled while there are no requests. Confined to its loop.
 */
final class ClusterView implements AutoCloseable {
    private static final Duration SNAPSHOT_TTL = Duration.ofMillis(500);

    /**
     * How long the metadata is cached. This is longer than the TTL of a snapshot, because the metadata mostly changes
     * through operator commands.
     */
    private static final Duration METADATA_TTL = Duration.ofSeconds(2);

    /** The timeout for reading the metadata. If it expires, the snapshot uses the previously read metadata. */
    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(1);

    private final Loop loop;
    private final BookiePoller poller;
    private final BookieRegistry registry;
    private final CachedValue<ClusterMetadata> metadata;
    private final CachedValue<ClusterState> snapshot;

    /** Completes when the registry has been read for the first time; null until the first request. */
    private @Nullable Promise<Membership> firstMembership;

    private @Nullable ClusterMetadata lastMetadata;

    ClusterView(MetaStore store, ClusterLayout cluster, BookiePoller poller, Loop loop) {
        this.loop = loop;
        this.poller = poller;
        this.registry = new BookieRegistry(store, cluster);
        this.metadata =
                new CachedValue<>(METADATA_TTL, loop, () -> ClusterMetadata.read(store, cluster, registry, loop));
        this.snapshot = new CachedValue<>(SNAPSHOT_TTL, loop, this::takeSnapshot);
    }

    /** Returns a recent snapshot. An outage of the metadata store is reported in the snapshot, not as a failure. */
    Promise<ClusterState> state() {
        return snapshot.get();
    }

    private Promise<ClusterState> takeSnapshot() {
        return refreshMetadata().thenCompose(refreshed -> {
            Membership members = registry.members();
            boolean current = refreshed && members.current();
            return poller.poll(adminPorts(members))
                    .thenApply(
                            done -> new ClusterState(loop.clock().millis(), current, bookies(members), lastMetadata));
        });
    }

    /** Updates {@link #lastMetadata}, and completes with whether that succeeded in time. */
    private Promise<Boolean> refreshMetadata() {
        if (firstMembership == null) {
            firstMembership = registry.follow(loop);
        }
        // Ignore a failure of the first read: the registry retries by itself, but the promise of that read stays
        // failed.
        Promise<ClusterMetadata> read =
                firstMembership.handle((members, failure) -> true).thenCompose(done -> metadata.get());
        return Async.withTimeout(loop, METADATA_TIMEOUT, "reading the cluster's metadata", read)
                .thenAccept(latest -> lastMetadata = latest)
                .handle((done, failure) -> failure == null);
    }

    private static SortedMap<BookieId, HostPort> adminPorts(Membership members) {
        SortedMap<BookieId, HostPort> ports = new TreeMap<>();
        for (Map<BookieId, RegisteredBookie> registered : List.of(members.writable(), members.readOnly())) {
            registered.forEach((id, bookie) -> {
                HostPort port = adminPort(bookie);
                if (port != null) {
                    ports.put(id, port);
                }
            });
        }
        return ports;
    }

    /**
     * Returns the bookie's admin port, or null for a BookKeeper bookie, whose admin server does not have Daybook's
     * status API.
     */
    private static @Nullable HostPort adminPort(RegisteredBookie bookie) {
        return bookie.takesOrders() ? bookie.admin() : null;
    }

    private List<BookieSummary> bookies(Membership members) {
        SortedSet<BookieId> ids = new TreeSet<>(members.writable().keySet());
        ids.addAll(members.readOnly().keySet());
        if (lastMetadata != null) {
            ids.addAll(lastMetadata.knownBookies());
        }
        return ids.stream().map(id -> summary(id, members)).toList();
    }

    private BookieSummary summary(BookieId id, Membership members) {
        RegisteredBookie bookie = members.find(id);
        if (bookie == null) {
            HostPort lastAddress =
                    lastMetadata == null ? null : lastMetadata.lastAddresses().get(id);
            return new BookieSummary(id, State.DOWN, lastAddress, Labels.NONE, null, BookiePoller.Result.NONE);
        }
        State state = members.readOnly().containsKey(id) ? State.READ_ONLY : State.WRITABLE;
        return new BookieSummary(
                id, state, bookie.address(), bookie.labels(), adminPort(bookie), poller.lastResult(id));
    }

    @Override
    public void close() {
        registry.close();
    }
}
