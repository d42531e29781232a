package io.daybook.cli.backup;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.cli.backup.BackupItem.Kind;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads nodes and subtrees of the metadata store, with many requests in flight. */
final class TreeReader {
    private static final int PARALLELISM = 64;

    private final MetaStore store;
    private final Loop loop;

    TreeReader(MetaStore store, Loop loop) {
        this.store = store;
        this.loop = loop;
    }

    @Nullable
    Node get(String path) {
        return store.get(path, loop).join();
    }

    /** Returns the nodes in the order of {@code paths}, with null for a missing node. */
    List<@Nullable Node> getAll(List<String> paths) {
        return Async.on(loop, () -> Async.map(loop, paths, PARALLELISM, path -> store.get(path, loop)))
                .join();
    }

    /** Returns the names of a node's children, or an empty list if the node is missing. */
    List<String> children(String path) {
        return Objects.requireNonNullElse(store.children(path, loop).join(), List.of());
    }

    /** Returns the ids of a namespace's streams, including deleted ones that are not purged yet. */
    List<StreamId> streams(NamespaceLayout namespace) {
        List<StreamId> ids = new ArrayList<>();
        for (String bucket : children(namespace.streams())) {
            children(namespace.streams() + "/" + bucket).forEach(id -> ids.add(StreamId.parse(id)));
        }
        return ids;
    }

    /**
     * Passes the persistent nodes below {@code parent} to {@code each}, parents first. An empty node with persistent
     * descendants is left out, because a restore creates missing parents.
     *
     * @param wanted whether to read the node with the given path, and its descendants
     * @return whether any node was passed
     */
    boolean walk(String parent, Predicate<String> wanted, Consumer<BackupItem> each) {
        List<String> all = children(parent).stream()
                .map(name -> parent + "/" + name)
                .filter(wanted)
                .toList();
        boolean any = false;
        for (List<String> paths : chunks(all)) {
            List<@Nullable Node> nodes = getAll(paths);
            for (int i = 0; i < paths.size(); i++) {
                Node node = nodes.get(i);
                if (node != null && node.ephemeralOwner() == 0) {
                    visit(paths.get(i), node, wanted, each);
                    any = true;
                }
            }
        }
        return any;
    }

    private void visit(String path, Node node, Predicate<String> wanted, Consumer<BackupItem> each) {
        BackupItem item = new BackupItem(Kind.NODE, path, node.data());
        boolean empty = node.data().length == 0;
        if (!empty) {
            each.accept(item);
        }
        // A node whose children have never changed has none, which saves one request for most nodes.
        boolean implied = node.childrenVersion() != 0 && walk(path, wanted, each);
        if (empty && !implied) {
            each.accept(item);
        }
    }

    /** Splits a list into parts whose nodes can be held in memory together. */
    static <T> List<List<T>> chunks(List<T> all) {
        List<List<T>> chunks = new ArrayList<>();
        for (int from = 0; from < all.size(); from += PARALLELISM) {
            chunks.add(all.subList(from, Math.min(all.size(), from + PARALLELISM)));
        }
        return chunks;
    }
}
