package io.daybook.namespace.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.ClusterLayout;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Searches the metadata store for the ledgers root of another cluster. The search covers the top three levels and the
 * siblings of this cluster's root, and skips nodes that this client may not read.
 */
final class OtherClusters {
    private static final int DEPTH_MAX = 3;
    private static final int CHILDREN_MAX = 64;

    private final MetaStore store;
    private final List<String> skipped;
    private final String ownParent;
    private final Loop loop;
    private @Nullable String found;

    private OtherClusters(MetaStore store, ClusterLayout cluster, String streamRoot, Loop loop) {
        this.store = store;
        this.skipped = List.of(cluster.root(), cluster.ownRoot(), streamRoot, "/zookeeper");
        this.ownParent = cluster.root().substring(0, cluster.root().lastIndexOf('/'));
        this.loop = loop;
    }

    /** Completes with the ledgers root of some other cluster, or null if none is found. */
    static Promise<@Nullable String> findAny(MetaStore store, ClusterLayout cluster, String streamRoot, Loop loop) {
        OtherClusters search = new OtherClusters(store, cluster, streamRoot, loop);
        return search.visit("", DEPTH_MAX)
                .thenCompose(done -> search.visit(search.ownParent, 1))
                .thenApply(done -> search.found);
    }

    private Promise<Void> visit(String path, int depth) {
        return store.children(path.isEmpty() ? "/" : path, loop)
                .recoverIf(MetaException.Kind.REFUSED::matches, failure -> loop.completed(null))
                .thenCompose(children -> {
                    if (children != null && children.contains("INSTANCEID") && children.contains("available")) {
                        found = path;
                    }
                    // Do not descend into a node with many children, which presumably holds another application's data.
                    if (children == null || depth == 0 || children.size() > CHILDREN_MAX) {
                        return loop.completed(null);
                    }
                    List<String> paths = children.stream()
                            .map(child -> path + "/" + child)
                            .filter(child -> !skipped.contains(child))
                            .toList();
                    return Async.forEachWhile(loop, paths, 1, () -> found == null, child -> visit(child, depth - 1));
                });
    }
}
