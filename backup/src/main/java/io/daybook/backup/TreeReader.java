package io.daybook.backup;

import io.daybook.backup.BackupItem.Kind;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Reads nodes and subtrees of the metadata store, with many requests in flight. Confined to its loop. */
public final class TreeReader {
    private static final int PARALLELISM = 64;

    private final MetaStore store;
    private final Loop loop;

    public TreeReader(MetaStore store, Loop loop) {
        this.store = store;
        this.loop = loop;
    }

    Loop loop() {
        return loop;
    }

    Promise<@Nullable Node> get(String path) {
        return store.get(path, loop);
    }

    /** Reads the nodes in the order of {@code paths}, with null for a missing node. */
    Promise<List<@Nullable Node>> getAll(List<String> paths) {
        return Async.map(loop, paths, PARALLELISM, this::get);
    }

    /** Lists the names of a node's children, which are none if the node is missing. */
    Promise<List<String>> children(String path) {
        return store.children(path, loop).thenApply(names -> Objects.requireNonNullElse(names, List.of()));
    }

    /** Lists the ids of a namespace's streams, including deleted ones that are not purged yet. */
    public Promise<List<StreamId>> streams(NamespaceLayout namespace) {
        List<StreamId> ids = new ArrayList<>();
        return children(namespace.streams())
                .thenCompose(buckets -> Async.forEach(
                        loop,
                        buckets,
                        1,
                        bucket -> children(namespace.streams() + "/" + bucket)
                                .thenAccept(names -> names.forEach(id -> ids.add(StreamId.parse(id))))))
                .thenApply(done -> ids);
    }

    /** Walks as {@link #walkAsync} does, with a callback that does not wait. */
    Promise<Boolean> walk(String parent, Predicate<String> wanted, Consumer<BackupItem> each) {
        return walkAsync(parent, wanted, item -> {
            each.accept(item);
            return loop.completed(null);
        });
    }

    /**
     * Passes the persistent nodes below {@code parent} to {@code each}, parents first. An empty node with persistent
     * descendants is left out, because a restore creates missing parents.
     *
     * @param wanted whether to read the node with the given path, and its descendants
     * @return a promise of whether any node was passed
     */
    Promise<Boolean> walkAsync(String parent, Predicate<String> wanted, Function<BackupItem, Promise<Void>> each) {
        AtomicBoolean any = new AtomicBoolean();
        return children(parent)
                .thenApply(names -> names.stream()
                        .map(name -> parent + "/" + name)
                        .filter(wanted)
                        .toList())
                .thenCompose(all -> Async.forEach(
                        loop,
                        chunks(all),
                        1,
                        paths -> getAll(paths)
                                .thenCompose(nodes -> Async.forEach(
                                        loop,
                                        IntStream.range(0, paths.size()).boxed().toList(),
                                        1,
                                        i -> {
                                            Node node = nodes.get(i);
                                            if (node == null || node.ephemeralOwner() != 0) {
                                                return loop.completed(null);
                                            }
                                            any.set(true);
                                            return visit(paths.get(i), node, wanted, each);
                                        }))))
                .thenApply(done -> any.get());
    }

    private Promise<Void> visit(
            String path, Node node, Predicate<String> wanted, Function<BackupItem, Promise<Void>> each) {
        BackupItem item = new BackupItem(Kind.NODE, path, node.data());
        boolean empty = node.data().length == 0;
        return (empty ? loop.<Void>completed(null) : each.apply(item))
                // A node whose children have never changed has none, which saves one request for most nodes.
                .thenCompose(
                        done -> node.childrenVersion() == 0 ? loop.completed(false) : walkAsync(path, wanted, each))
                .thenCompose(implied -> empty && !implied ? each.apply(item) : loop.completed(null));
    }

    /** Splits a list into parts whose nodes can be held in memory together. */
    private static <T> List<List<T>> chunks(List<T> all) {
        List<List<T>> chunks = new ArrayList<>();
        for (int from = 0; from < all.size(); from += PARALLELISM) {
            chunks.add(all.subList(from, Math.min(all.size(), from + PARALLELISM)));
        }
        return chunks;
    }
}
