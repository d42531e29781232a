package io.daybook.namespace.metadata;

import io.daybook.base.Internal;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.namespace.StreamName;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.NameRecord;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates and lists system streams. Their names are stored apart from those of other streams, so that no listing
 * includes them, not even that of an older client. A name is never changed or removed.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class SystemDirectory {
    private static final int PARALLELISM = 16;

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final Entropy entropy;
    private final Loop loop;

    public SystemDirectory(MetaStore store, NamespaceLayout layout, Entropy entropy, Loop loop) {
        this.store = store;
        this.layout = layout;
        this.entropy = entropy;
        this.loop = loop;
    }

    /**
     * Completes with the id of a system stream, which is created if it does not exist. After a lost response or a
     * concurrent creation, the next attempt finds the name.
     */
    public Promise<StreamId> findOrCreate(String name, StreamConfig config) {
        return MetadataRetry.change(
                loop,
                "create system stream '%s'".formatted(name),
                () -> read(name)
                        .thenCompose(id -> id == null ? createUnlessRestoring(name, config) : loop.completed(id)));
    }

    /** Completes with the ids of all system streams, by name. */
    public Promise<SortedMap<String, StreamId>> list() {
        return MetadataRetry.read(loop, "list system streams", () -> {
            SortedMap<String, StreamId> ids = new TreeMap<>();
            // Start with a linearizable read, so that the listing sees at least the same state.
            return store.getLinearizable(layout.systemNames(), loop)
                    .thenCompose(current -> store.childrenOrEmpty(layout.systemNames(), loop))
                    .thenCompose(nodes -> Async.forEach(
                            loop, nodes, PARALLELISM, node -> readInto(ids, "." + StreamName.unescape(node))))
                    .thenApply(done -> ids);
        });
    }

    /** Calls {@code changed} soon after a system stream is created. Spurious calls are possible. */
    public MetaStore.Watch watchNames(Runnable changed) {
        return store.watch(layout.systemNames(), changed, loop);
    }

    /** Calls {@code changed} soon after the metadata of a stream changes. Spurious calls are possible. */
    public MetaStore.Watch watchMetadata(StreamId id, Runnable changed) {
        return store.watch(layout.stream(id), changed, loop);
    }

    /** Reports whether the store is connected. A new session counts as an interruption. */
    public MetaStore.Watch watchConnection(Consumer<Boolean> connected) {
        return store.watchSession(
                state -> {
                    connected.accept(state == MetaStore.Session.CONNECTED);
                    if (state == MetaStore.Session.RENEWED) {
                        connected.accept(true);
                    }
                },
                loop);
    }

    private Promise<Void> readInto(SortedMap<String, StreamId> ids, String name) {
        return read(name).thenAccept(id -> {
            if (id != null) {
                ids.put(name, id);
            }
        });
    }

    private Promise<@Nullable StreamId> read(String name) {
        return find(store, layout, name, loop);
    }

    /** Reads the id of a system stream once, without retries. Completes with null if there is no such stream. */
    @Internal
    public static Promise<@Nullable StreamId> find(MetaStore store, NamespaceLayout layout, String name, Loop loop) {
        return store.getLinearizable(layout.systemName(name), loop)
                .thenApply(node -> StreamDirectory.parseNameNode(node, name));
    }

    /**
     * Refuses the creation during a restore. The bookies may hold a system stream of this name that was created after
     * the backup, and a new, empty stream would hide it.
     */
    private Promise<StreamId> createUnlessRestoring(String name, StreamConfig config) {
        return new RestoreGuard(store)
                .isReconciling(loop)
                .thenCompose(reconciling -> reconciling
                        ? loop.failed(StreamException.Unavailable.notApplied(
                                "cannot create system stream '%s' until 'daybook cluster restore' has finished"
                                        .formatted(name)))
                        : create(name, config));
    }

    private Promise<StreamId> create(String name, StreamConfig config) {
        long number = entropy.nextLong();
        StreamId id = new StreamId(number == 0 ? 1 : number);
        byte[] reference =
                NameRecord.newBuilder().setStreamId(id.value()).build().toByteArray();
        byte[] metadata = StreamMetadataFormat.encode(StreamMetadata.created(
                id, name, config.withArchive(ArchivePolicy.OFF), loop.clock().millis()));
        List<Op> nodes = List.of(
                new Op.Create(layout.systemName(name), reference, Mode.PERSISTENT),
                new Op.Create(layout.stream(id), metadata, Mode.PERSISTENT));
        return store.ensure(layout.systemNames(), loop)
                .thenCompose(created -> store.ensure(layout.streamBucket(id), loop))
                .thenCompose(created -> store.multi(nodes, loop))
                .thenApply(done -> id);
    }
}
