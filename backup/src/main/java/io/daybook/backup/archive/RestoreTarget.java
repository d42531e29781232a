package io.daybook.backup.archive;

import io.daybook.backup.BackupException;
import io.daybook.backup.BackupException.Kind;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.metadata.ClusterBinding;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.MetadataRetry;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;

/**
 * The namespace that a restore fills. Each creation can be repeated, and leaves a stream alone that exists already.
 *
 * <p>Thread safety: confined to one loop.
 */
final class RestoreTarget {
    private static final int PARALLELISM = 8;

    /** ZooKeeper rejects a request of 1 MiB. */
    private static final int SEGMENTS_PER_WRITE = 2_000;

    private final SameClusterStore store;
    private final NamespaceLayout layout;
    private final StreamNodes streams;
    private final CursorNodes cursors;
    private final Loop loop;

    RestoreTarget(SameClusterStore store, NamespaceLayout layout, Loop loop) {
        this.store = store;
        this.layout = layout;
        this.streams = new StreamNodes(store, layout);
        this.cursors = new CursorNodes(store, layout);
        this.loop = loop;
    }

    /** Fails if the namespace has any other stream than a system stream, even a deleted one. */
    Promise<Void> checkEmpty() {
        return streams.forEachWhile(
                loop,
                PARALLELISM,
                () -> true,
                id -> streams.readLinearizable(id, loop).thenAccept(found -> {
                    if (found != null
                            && !SystemStreams.isSystemName(found.value().name())) {
                        throw new BackupException(
                                Kind.CONFLICT,
                                "the namespace %s is not empty, because it has the %sstream %s; restore into a new cluster, or into an empty namespace"
                                        .formatted(
                                                layout.root(),
                                                found.value().state() == StreamMetadata.LifeState.DELETING
                                                        ? "deleted "
                                                        : "",
                                                found.value().name()));
                    }
                }));
    }

    /** Ledgers name their streams only by id, so a cluster must not have the same streams in two namespaces. */
    Promise<Void> checkNoOtherUser(String archiveId) {
        return ClusterBinding.namespaces(store, store.cluster(), layout.streamRoot(), loop)
                .thenCompose(all -> Async.forEach(
                        loop,
                        all,
                        PARALLELISM,
                        other -> new NamespaceFeatures(store, other, loop)
                                .archiveLocation()
                                .thenAccept(location -> {
                                    if (!other.equals(layout)
                                            && location.getArchiveId().equals(archiveId)) {
                                        throw new BackupException(
                                                Kind.CONFLICT,
                                                "the namespace %s of this cluster uses the archive; restore it into another cluster"
                                                        .formatted(other.root()));
                                    }
                                })));
    }

    /**
     * Creates a stream after its cursors, so that no consumer finds it without its cursor.
     *
     * @param mayExist whether an earlier run may have created the stream
     */
    Promise<Void> create(RestoredStream restored, boolean mayExist) {
        StreamMetadata whole = restored.metadata();
        StreamMetadata first = whole.segments().size() > SEGMENTS_PER_WRITE
                ? RestoreMutations.heldPrefix(whole, SEGMENTS_PER_WRITE)
                : whole;
        return MetadataRetry.change(
                        loop,
                        "restore stream '%s'".formatted(whole.name()),
                        () -> (mayExist ? exists(whole) : loop.completed(false))
                                .thenCompose(exists -> exists
                                        ? loop.<Void>completed(null)
                                        : createCursors(restored).thenCompose(done -> createNodes(first))))
                .thenCompose(done -> RestoreMutations.isHeld(first) ? extend(whole) : loop.completed(null));
    }

    private Promise<Boolean> exists(StreamMetadata stream) {
        return store.getLinearizable(layout.stream(stream.id()), loop).thenApply(node -> node != null);
    }

    private Promise<Void> createCursors(RestoredStream stream) {
        return Async.forEach(
                loop,
                stream.cursors().entrySet(),
                PARALLELISM,
                cursor -> cursors.create(stream.id(), StreamName.ofCursor(cursor.getKey()), cursor.getValue(), loop)
                        .recoverIf(MetaException.Kind.NODE_EXISTS::matches, createdEarlier -> loop.completed(null)));
    }

    private Promise<Void> createNodes(StreamMetadata stream) {
        return streams.createRestored(stream, loop)
                .recoverIf(
                        MetaException.Kind.NODE_EXISTS::matches,
                        failure -> exists(stream).thenAccept(createdEarlier -> {
                            if (!createdEarlier) {
                                throw new BackupException(
                                        Kind.CONFLICT,
                                        "another stream has got the name %s during the restore; rename or delete it, and repeat the command"
                                                .formatted(stream.name()));
                            }
                        }));
    }

    private Promise<Void> extend(StreamMetadata whole) {
        StreamMetadataHandle handle = new StreamMetadataHandle(streams, whole.id(), loop);
        return handle.read()
                .thenCompose(current -> RestoreMutations.isHeld(current)
                        ? handle.change(RestoreMutations.extendPrefix(
                                        whole,
                                        Math.min(
                                                whole.segments().size(),
                                                current.segments().size() + SEGMENTS_PER_WRITE)))
                                .thenCompose(extended -> extend(whole))
                        : loop.completed(null));
    }
}
