package io.daybook.namespace.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.namespace.StreamName;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.CursorRecord;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Stores cursors as nodes of a {@link MetaStore}, with one parent node per stream. Thread-safe. */
public final class CursorNodes {
    private final MetaStore store;
    private final Function<StreamId, String> parents;

    public CursorNodes(MetaStore store, NamespaceLayout layout) {
        this(store, layout::cursors);
    }

    private CursorNodes(MetaStore store, Function<StreamId, String> parents) {
        this.store = store;
        this.parents = parents;
    }

    /** Returns the nodes of the leaders' leases. A lease is a cursor without an offset, in a separate tree. */
    public static CursorNodes ofLeases(MetaStore store, NamespaceLayout layout) {
        return new CursorNodes(store, layout::leases);
    }

    private String path(StreamId stream, StreamName name) {
        return parents.apply(stream) + "/" + name.escaped();
    }

    /**
     * The version on which a write of a cursor is conditional. The version of the cursor's node is not enough, because
     * it starts at 0 again when a cursor is deleted and created again.
     *
     * @param node the version of the cursor's node
     * @param parent the version of the parent node, which is raised whenever a cursor of the stream is deleted or taken
     *     over
     */
    public record Version(int node, int parent) {}

    public record Stored(CursorRecord value, Version version) {}

    /** Returns the {@link MetaStore#generation}. A {@link Version} from an earlier generation is invalid. */
    public long generation() {
        return store.generation();
    }

    /** Returns the {@link MetaStore#connectionId}. */
    public long connectionId() {
        return store.connectionId();
    }

    /** Reads a cursor; completes with null if it does not exist. */
    public Promise<@Nullable Stored> read(StreamId stream, StreamName name, Loop loop) {
        // The parent is read first. If that read is stale, a write fails and the caller reads again.
        return store.get(parents.apply(stream), loop)
                .thenCompose(parent -> store.getLinearizable(path(stream, name), loop)
                        .thenApply(node -> node == null
                                ? null
                                : new Stored(
                                        parse(stream, name, node),
                                        new Version(node.version(), parent == null ? 0 : parent.version()))));
    }

    private static CursorRecord parse(StreamId stream, StreamName name, MetaStore.Node node) {
        return NodeContent.parse(CursorRecord.parser(), node, "the node of cursor '" + name + "' of stream " + stream);
    }

    /** Creates a cursor. Fails with NODE_EXISTS if it exists. */
    public Promise<Void> create(StreamId stream, StreamName name, CursorRecord record, Loop loop) {
        return store.ensure(parents.apply(stream), loop)
                .thenCompose(ready -> store.create(path(stream, name), record.toByteArray(), Mode.PERSISTENT, loop))
                .thenRun(() -> {});
    }

    /** Writes a cursor with compare-and-set, and completes with its new version. */
    public Promise<Version> replace(StreamId stream, StreamName name, CursorRecord record, Version version, Loop loop) {
        List<Op> write = List.of(
                new Op.Set(path(stream, name), record.toByteArray(), version.node()),
                new Op.CheckVersion(parents.apply(stream), version.parent()));
        return store.multi(write, loop).thenApply(done -> new Version(version.node() + 1, version.parent()));
    }

    /** Changes the cursor as {@link #replace} does, and notifies its holder through {@link #watchHolders}. */
    public Promise<Version> takeOver(
            StreamId stream, StreamName name, CursorRecord record, Version version, Loop loop) {
        List<Op> write = List.of(
                new Op.Set(path(stream, name), record.toByteArray(), version.node()),
                new Op.Set(parents.apply(stream), new byte[0], version.parent()));
        return store.multi(write, loop).thenApply(done -> new Version(version.node() + 1, version.parent() + 1));
    }

    /**
     * Calls {@code changed} after a cursor of the stream may have been taken over or deleted. The watch is on the
     * parent node, so commits do not trigger it.
     */
    public MetaStore.Watch watchHolders(StreamId stream, Runnable changed, Loop loop) {
        return store.watch(parents.apply(stream), changed, loop);
    }

    /** Calls {@code changed} after any write of one cursor. */
    public MetaStore.Watch watch(StreamId stream, StreamName name, Runnable changed, Loop loop) {
        return store.watch(path(stream, name), changed, loop);
    }

    /** Returns the operations that delete a cursor, as part of a transaction. */
    List<Op> deleteOps(StreamId stream, StreamName name) {
        return List.of(
                new Op.Delete(path(stream, name), MetaStore.ANY_VERSION),
                new Op.Set(parents.apply(stream), new byte[0], MetaStore.ANY_VERSION));
    }

    /** Reads all cursors of a stream, including every one that was created before the call. */
    public Promise<TreeMap<String, CursorRecord>> list(StreamId stream, Loop loop) {
        TreeMap<String, CursorRecord> found = new TreeMap<>();
        // Start with a linearizable read. The plain reads that follow then see at least the state that it saw.
        return store.getLinearizable(parents.apply(stream), loop)
                .thenCompose(current -> store.childrenOrEmpty(parents.apply(stream), loop))
                .thenCompose(nodes -> Async.forEach(loop, nodes, 1, child -> {
                    StreamName name = StreamName.unescape(child);
                    return store.get(path(stream, name), loop).thenAccept(node -> {
                        if (node != null) {
                            found.put(name.value(), parse(stream, name, node));
                        }
                    });
                }))
                .thenApply(done -> found);
    }

    /** Returns the lowest offset of the cursors that retention waits for, or {@link Long#MAX_VALUE} without any. */
    public Promise<Long> firstUnread(StreamId stream, Loop loop) {
        return list(stream, loop)
                .thenApply(cursors -> cursors.values().stream()
                        .filter(CursorRecord::getKept)
                        .mapToLong(CursorRecord::getOffset)
                        .min()
                        .orElse(Long.MAX_VALUE));
    }

    /** Checks whether a metadata restore is in progress, which may have lost cursors. */
    public Promise<Boolean> isRestoring(Loop loop) {
        return new RestoreGuard(store).isCollectionStopped(loop);
    }
}
