package io.daybook.ledger.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Records from which backup a cluster was restored. The format is described in docs/internals/formats/metadata.md.
 *
 * @param checksum the checksum of the backup, or {@link #IN_PLACE}
 * @param reconciled whether all streams have been reconciled with the bookies
 */
public record RestoreState(String checksum, boolean reconciled) {
    /** Stands for the checksum if ZooKeeper's own files were restored. */
    public static final String IN_PLACE = "in-place";

    public static String path(ClusterLayout cluster) {
        return cluster.ownRoot() + "/backup";
    }

    /**
     * Reads the state of a cluster.
     *
     * @param store the metadata store
     * @param cluster the cluster's layout
     * @param loop the loop that receives the response
     * @return the state, or null if {@code cluster restore} has not loaded this cluster
     */
    public static Promise<@Nullable RestoreState> read(MetaStore store, ClusterLayout cluster, Loop loop) {
        return store.getLinearizable(path(cluster), loop).<@Nullable RestoreState>thenApply(node -> {
            Map<String, String> fields = node == null ? null : NodeFields.parse(node.data());
            return fields == null
                    ? null
                    : new RestoreState(
                            fields.getOrDefault("checksum", ""), Boolean.parseBoolean(fields.get("reconciled")));
        });
    }

    public boolean isInPlace() {
        return checksum.equals(IN_PLACE);
    }

    public byte[] encode() {
        return NodeFields.encode(Map.of("checksum", checksum, "reconciled", reconciled));
    }
}
