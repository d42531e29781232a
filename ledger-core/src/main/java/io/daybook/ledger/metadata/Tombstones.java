package io.daybook.ledger.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.LedgerId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * Stores a small node for each deleted ledger, which prevents the ledger from being created again (R65). One
 * transaction deletes the ledger's metadata and creates its tombstone. The format is described in
 * docs/internals/formats/metadata.md.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop.
 */
public final class Tombstones {
    /** The number of directories, called slices, over which the tombstones are spread. */
    public static final int SLICES = 256;

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final ClusterLayout layout;
    private final Entropy entropy;

    public Tombstones(MetaStore store, ClusterLayout layout, Entropy entropy) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.layout = layout;
        this.entropy = entropy;
    }

    /** Checks linearizably whether the ledger has a tombstone. */
    Promise<Boolean> exists(LedgerId id, Loop loop) {
        return store.getLinearizable(path(id), loop).thenApply(node -> node != null);
    }

    /**
     * Checks whether the ledger had a tombstone when the caller's last write was applied. A plain read suffices on the
     * connection of that write; after a reconnection, this method reads linearizably.
     *
     * @param connection the {@link MetaStore#connectionId} from before that write
     */
    Promise<Boolean> existsAfterWrite(LedgerId id, long connection, Loop loop) {
        return store.get(path(id), loop)
                .thenCompose(
                        node -> store.connectionId() == connection ? loop.completed(node != null) : exists(id, loop));
    }

    /**
     * Atomically deletes the ledger's metadata node and creates its tombstone. Fails with the error of the rejected
     * operation, such as BAD_VERSION for the metadata or NODE_EXISTS for the tombstone.
     *
     * @param replaceExisting whether to first delete the tombstone of an earlier ledger with this id. The old tombstone
     *     cannot simply be kept, because bookies rescan only the slices whose children have changed.
     */
    Promise<Void> replace(String metadataPath, int expectedVersion, LedgerId id, boolean replaceExisting, Loop loop) {
        String path = path(id);
        byte[] data =
                ("1\n" + Long.toUnsignedString(entropy.nextLong(), 16) + "\n").getBytes(StandardCharsets.US_ASCII);
        List<Op> operations = new ArrayList<>();
        operations.add(new Op.Delete(metadataPath, expectedVersion));
        if (replaceExisting) {
            operations.add(new Op.Delete(path, MetaStore.ANY_VERSION));
        }
        operations.add(new Op.Create(path, data, Mode.PERSISTENT));
        return writes.ensure(path.substring(0, path.lastIndexOf('/')), loop)
                .thenCompose(done ->
                        writes.multi(operations, path, node -> node != null && Arrays.equals(node.data(), data), loop));
    }

    /**
     * Reads a number that changes whenever a tombstone is created or deleted in a slice. It may be stale, and is −1 if
     * the slice's directory does not exist.
     *
     * @param slice from 0 to {@link #SLICES} − 1
     */
    public Promise<Integer> version(int slice, Loop loop) {
        return store.get(parent(slice), loop).thenApply(node -> node == null ? -1 : node.childrenVersion());
    }

    /** Lists the ledger ids in a slice. Fails rather than return an incomplete list. */
    public Promise<long[]> ids(int slice, Loop loop) {
        return store.children(parent(slice), loop)
                .thenApply(names -> names == null
                        ? new long[0]
                        : names.stream()
                                .filter(LedgerTree::isId)
                                .mapToLong(Long::parseLong)
                                .toArray());
    }

    /**
     * Reads the current time of the metadata store from the creation time of a temporary node. The creation times of
     * tombstones come from the same clock.
     */
    public Promise<Long> storeMillis(Loop loop) {
        String prefix = layout.ownRoot() + "/now-";
        return store.create(prefix, new byte[0], Mode.EPHEMERAL_SEQUENTIAL, loop)
                .thenCompose(path -> store.getLinearizable(path, loop)
                        .thenCompose(node -> store.delete(path, MetaStore.ANY_VERSION, loop)
                                .thenApply(deleted -> node == null ? 0 : node.createdMillis())));
    }

    /**
     * Deletes the tombstone of {@code id} unless it was created after {@code beforeMillis}. Completes with true if
     * there is no tombstone afterwards.
     */
    public Promise<Boolean> remove(LedgerId id, long beforeMillis, Loop loop) {
        return store.getLinearizable(path(id), loop).thenCompose(node -> {
            if (node == null || node.createdMillis() > beforeMillis) {
                return loop.completed(node == null);
            }
            return writes.delete(path(id), node.version(), loop).thenApply(outcome -> true);
        });
    }

    /** Returns the path of a tombstone. The lowest byte of the id selects the slice. */
    private String path(LedgerId id) {
        return parent((int) (id.value() & (SLICES - 1))) + "/" + id.value();
    }

    private String parent(int slice) {
        return "%s/tombstones/%s".formatted(layout.ownRoot(), HexFormat.of().toHexDigits((byte) slice));
    }
}
