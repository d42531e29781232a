package io.daybook.ledger.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import java.time.Instant;
import java.util.Map;

/**
 * Stores when the latest successful backup began, for monitoring. The format is described in
 * docs/internals/formats/metadata.md.
 */
public final class LastBackup {
    private static final String STARTED = "started";

    private LastBackup() {}

    public static Promise<Void> record(MetaStore store, ClusterLayout cluster, Instant started, Loop loop) {
        return new ConditionalWrites(store)
                .update(path(cluster), node -> NodeFields.encode(Map.of(STARTED, started.toEpochMilli())), loop);
    }

    /** Reads the time, which is the epoch if no backup has been recorded. */
    public static Promise<Instant> read(MetaStore store, ClusterLayout cluster, Loop loop) {
        return store.get(path(cluster), loop)
                .thenApply(node -> node == null
                        ? Instant.EPOCH
                        : Instant.ofEpochMilli(Long.parseLong(
                                NodeFields.decode(path(cluster), node.data()).getOrDefault(STARTED, "0"))));
    }

    private static String path(ClusterLayout cluster) {
        return cluster.ownRoot() + "/last-backup";
    }
}
