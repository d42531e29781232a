package io.daybook.ledger.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.ledger.BookieId;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One counter per bookie, which only that bookie increments. The bookie also keeps the value on disk, so a lower value
 * here proves that the metadata went back in time. Transaction ids and node versions cannot prove that: the former grow
 * again after a restore, and a migration resets both. Format: docs/formats/metadata.md.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with {@link
 * MetaException} or {@link MalformedMetadataException}.
 */
public final class Heartbeats {
    private static final String LINEAGE = "lineage";
    private static final String SEQUENCE = "sequence";
    private static final String HIGHEST_LEDGER = "highest-ledger";

    private final MetaStore store;
    private final SettledWrites writes;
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
        this.writes = new SettledWrites(store);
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

    /** Replaces {@code last}, or creates the node if that is null. Completes with null if the node is not as expected. */
    public Promise<@Nullable Versioned<Heartbeat>> write(
            BookieId bookie, Heartbeat next, @Nullable Versioned<Heartbeat> last, Loop loop) {
        SortedMap<String, String> fields = new TreeMap<>();
        fields.put(LINEAGE, Long.toString(next.lineage()));
        fields.put(SEQUENCE, Long.toString(next.sequence()));
        fields.put(HIGHEST_LEDGER, Long.toString(next.highestLedger()));
        byte[] data = NodeFields.encode(fields);
        Promise<WriteOutcome> write = last != null
                ? writes.cas(path(bookie), data, last.version(), loop)
                : writes.ensure(parent, loop)
                        .thenCompose(created -> writes.create(
                                path(bookie), data, Mode.PERSISTENT, SettledWrites.Claim.sameBytes(data), loop));
        return write.thenApply(outcome ->
                outcome instanceof WriteOutcome.Applied applied ? new Versioned<>(next, applied.version()) : null);
    }

    private String path(BookieId bookie) {
        return parent + "/" + bookie;
    }
}
