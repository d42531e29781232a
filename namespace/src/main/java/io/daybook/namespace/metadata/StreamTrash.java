package io.daybook.namespace.metadata;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.StreamName;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.TopicMetadata;
import io.daybook.stream.metadata.proto.TrashRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Moves streams to the trash, from which the janitor purges them. The caller must create the trash's parent node first.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class StreamTrash {
    private final MetaStore store;
    private final NamespaceLayout layout;
    private final StreamNodes streams;
    private final @Nullable LedgerClient ledgers;
    private final Loop loop;

    /** @param ledgers fences the writers of streams; null if there are none */
    public StreamTrash(
            MetaStore store, NamespaceLayout layout, StreamNodes streams, @Nullable LedgerClient ledgers, Loop loop) {
        this.ledgers = ledgers;
        this.store = store;
        this.layout = layout;
        this.streams = streams;
        this.loop = loop;
    }

    /** Returns a new {@link NameRelease}, which all attempts of one rename or deletion must share. */
    NameRelease newRelease() {
        return new NameRelease(streams, ledgers, loop);
    }

    /** Marks a live stream as deleted and frees its name, in one transaction. Completes with the marked metadata. */
    Promise<StreamMetadata> add(Versioned<StreamMetadata> found, NameRelease release) {
        return release.prepare(found).thenCompose(prepared -> add(found));
    }

    private Promise<StreamMetadata> add(Versioned<StreamMetadata> found) {
        StreamMetadata marked = found.value().deleting();
        StreamName name = new StreamName(marked.name());
        TrashRecord.Builder trash = TrashRecord.newBuilder()
                .setStreamId(marked.id().value())
                .setName(name.value())
                .setDeletedMs(loop.clock().millis());
        TopicMetadata.furtherPartitions(marked).forEach(partition -> trash.addPartitionIds(partition.value()));
        List<Op> all = new ArrayList<>(streams.writeOps(marked, found.version()));
        all.add(new Op.Delete(layout.name(name), MetaStore.ANY_VERSION));
        all.add(new Op.Create(layout.trash(marked.id()), trash.build().toByteArray(), Mode.PERSISTENT));
        all.add(NameGuard.raise(layout, name));
        return store.multi(all, loop).thenApply(done -> marked);
    }

    /**
     * Deletes a partition of a topic whose partition 0 has been deleted. Idempotent.
     *
     * @return a promise of the marked metadata, or of null if the partition has been purged or the topic is not deleted
     */
    public Promise<@Nullable StreamMetadata> addPartition(StreamId id) {
        NameRelease release = newRelease();
        return MetadataRetry.change(
                loop,
                "delete stream %s of a deleted topic".formatted(id),
                () -> streams.readLinearizable(id, loop).thenCompose(found -> addIfLive(found, release)));
    }

    private Promise<@Nullable StreamMetadata> addIfLive(
            @Nullable Versioned<StreamMetadata> found, NameRelease release) {
        if (found == null || found.value().state() == LifeState.DELETING) {
            return loop.completed(found == null ? null : found.value());
        }
        // A restore from a backup may have brought the topic back.
        return streams.readLinearizable(TopicMetadata.topicId(found.value()), loop)
                .thenCompose(first -> first != null && first.value().state() != LifeState.DELETING
                        ? loop.completed(null)
                        : add(found, release).thenApply(marked -> {
                            Deletions.LOG.info(
                                    "deleted a partition of a deleted topic: stream={} id={}",
                                    marked.name(),
                                    marked.id());
                            return marked;
                        }));
    }
}
