package io.daybook.ledger.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Stores one counter per bookie, which only that bookie increments. The bookie also keeps the value on disk, so a lower
 * value in the metadata store proves that the store was restored from a backup. Transaction ids and node versions
 * cannot prove that: transaction ids grow again after a restore, and a migration resets both. The format is described
 * in docs/internals/formats/metadata.md.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link MetaException} or {@link MalformedMetadataException}.
 */
public final class Heartbeats {
    private static final String LINEAGE = "lineage";
    private static final String SEQUENCE = "sequence";
    private static final String HIGHEST_LEDGER = "highest-ledger";
    private static final String CONNECTED_MS = "connected-ms";
    private static final String UNINTERRUPTED_MS = "uninterrupted-ms";

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final String parent;

    /**
     * One value of a bookie's counter.
     *
     * @param lineage a random number that distinguishes the bookie from another one that was given the same name
     * @param sequence grows with every heartbeat
     * @param highestLedger the highest ledger id that the bookie has ever stored, or -1
     */
    public record Heartbeat(long lineage, long sequence, long highestLedger) {}

    public Heartbeats(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.parent = layout.ownRoot() + "/heartbeats";
    }

    /** Reads the last heartbeat linearizably. Completes with null if there is none. */
    public Promise<@Nullable Versioned<Heartbeat>> read(BookieId bookie, Loop loop) {
        String path = path(bookie);
        return store.getLinearizable(path, loop).thenApply(node -> {
            if (node == null) {
                return null;
            }
            Map<String, String> fields = NodeFields.decode(path, node.data());
            Heartbeat heartbeat = new Heartbeat(
                    NodeFields.number(path, fields, LINEAGE),
                    NodeFields.number(path, fields, SEQUENCE),
                    NodeFields.number(path, fields, HIGHEST_LEDGER));
            return new Versioned<>(heartbeat, node.version());
        });
    }

    /**
     * Replaces {@code last} by compare-and-set, or creates the node if {@code last} is null. Completes with null if the
     * node was changed, created or deleted by another process.
     *
     * @param connected a lower bound of the age of the bookie's connection to the store
     * @param uninterrupted for how long the bookie's heartbeats have been only seconds apart
     */
    public Promise<@Nullable Versioned<Heartbeat>> write(
            BookieId bookie,
            Heartbeat next,
            Duration connected,
            Duration uninterrupted,
            @Nullable Versioned<Heartbeat> last,
            Loop loop) {
        byte[] data = NodeFields.encode(Map.of(
                LINEAGE,
                next.lineage(),
                SEQUENCE,
                next.sequence(),
                HIGHEST_LEDGER,
                next.highestLedger(),
                CONNECTED_MS,
                connected.toMillis(),
                UNINTERRUPTED_MS,
                uninterrupted.toMillis()));
        Promise<WriteOutcome> write = last != null
                ? writes.cas(path(bookie), data, last.version(), loop)
                : writes.createWithParents(path(bookie), data, loop);
        return write.thenApply(outcome ->
                outcome instanceof WriteOutcome.Applied applied ? new Versioned<>(next, applied.version()) : null);
    }

    /** Calls {@code requested} after a client has {@linkplain HeartbeatRequests requested} heartbeats, and sometimes without a request. */
    public MetaStore.Watch watchRequests(Runnable requested, Loop loop) {
        return store.watch(parent, requested, loop);
    }

    Promise<Void> request(Loop loop) {
        return store.cas(parent, new byte[0], MetaStore.ANY_VERSION, loop).thenRun(() -> {});
    }

    /** Lists the paths of all heartbeats; the result may be stale. */
    Promise<List<String>> paths(Loop loop) {
        return store.children(parent, loop)
                .thenApply(names -> names == null
                        ? List.of()
                        : names.stream().map(name -> parent + "/" + name).toList());
    }

    /** Returns for how long the writer of a heartbeat had been connected, or zero if its release does not record that. */
    Duration connected(BookieId bookie, MetaStore.Node heartbeat) {
        return duration(bookie, heartbeat, CONNECTED_MS);
    }

    /** Returns for how long a bookie's heartbeats have been only seconds apart, or zero if its release does not record that. */
    Duration uninterrupted(BookieId bookie, MetaStore.Node heartbeat) {
        return duration(bookie, heartbeat, UNINTERRUPTED_MS);
    }

    private Duration duration(BookieId bookie, MetaStore.Node heartbeat, String field) {
        Map<String, String> fields = NodeFields.parse(heartbeat.data());
        return fields != null && fields.containsKey(field)
                ? Duration.ofMillis(NodeFields.number(path(bookie), fields, field))
                : Duration.ZERO;
    }

    String path(BookieId bookie) {
        return parent + "/" + bookie;
    }
}
