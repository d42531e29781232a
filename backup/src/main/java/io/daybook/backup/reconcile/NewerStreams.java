package io.daybook.backup.reconcile;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.backup.reconcile.LedgerRebuild.Label;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.metadata.ClusterBinding;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentOrigins;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.NameRecord;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.proto.SegmentOrigin;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Creates the streams of which the bookies have ledgers, but the backup has no metadata. Their names, topics and access
 * rules may have changed since a segment was written, so each gets a generated name. A system stream keeps its name.
 */
final class NewerStreams {
    private final SameClusterStore store;
    private final Loop loop;
    private final List<String> namespaces;

    /** @param namespaces the paths of the namespaces that are known */
    NewerStreams(SameClusterStore store, List<String> namespaces, Loop loop) {
        this.store = store;
        this.namespaces = namespaces;
        this.loop = loop;
    }

    /** Returns the newest origin of a stream's ledgers, or the default instance if an earlier release wrote them all. */
    static SegmentOrigin origin(List<Label> labels) {
        return labels.stream()
                .filter(label -> !label.origin().getNamespace().isEmpty())
                .max(Comparator.comparingLong(Label::seq))
                .map(Label::origin)
                .orElse(SegmentOrigin.getDefaultInstance());
    }

    /** Returns the namespace of a stream, or null if its ledgers name none and there are several. */
    @Nullable
    NamespaceLayout namespace(SegmentOrigin origin) {
        return !origin.getNamespace().isEmpty()
                ? new NamespaceLayout(origin.getNamespace())
                : namespaces.size() == 1 ? new NamespaceLayout(namespaces.get(0)) : null;
    }

    /**
     * Returns the metadata of the stream, held and without segments.
     *
     * @param sample the header of any batch of the stream
     */
    Promise<StreamMetadata> describe(NamespaceLayout layout, SegmentOrigin origin, BatchHeader sample, long nowMillis) {
        StreamId id = new StreamId(sample.streamId());
        StreamConfig config = Objects.requireNonNullElse(
                SegmentOrigins.config(origin), StreamConfig.DEFAULT.withEventTimes(sample.eventTimes()));
        Promise<Boolean> keepsName = SystemStreams.isSystemName(origin.getName())
                ? store.getLinearizable(layout.systemName(origin.getName()), loop)
                        .thenApply(Objects::isNull)
                : loop.completed(false);
        return keepsName.thenApply(keeps ->
                StreamMetadataFormat.decode(RestoreMutations.hold(StreamMetadataFormat.encode(StreamMetadata.created(
                        id, keeps ? origin.getName() : StreamName.ofRestored(id).value(), config, nowMillis)))));
    }

    /** Stores the result of {@link #describe}, and binds a new namespace to the cluster. */
    Promise<Void> create(NamespaceLayout layout, StreamMetadata stream) {
        String name = layout.anyName(stream.name());
        byte[] cluster = ClusterBinding.idOf(store.cluster()).getBytes(UTF_8);
        byte[] reference =
                NameRecord.newBuilder().setStreamId(stream.id().value()).build().toByteArray();
        return new ConditionalWrites(store)
                .update(layout.cluster(), node -> node == null ? cluster : null, loop)
                .thenCompose(done -> store.ensure(name.substring(0, name.lastIndexOf('/')), loop))
                .thenCompose(done -> store.ensure(layout.streamBucket(stream.id()), loop))
                .thenCompose(done -> store.multi(
                        List.of(
                                new Op.Create(name, reference, Mode.PERSISTENT),
                                new Op.Create(
                                        layout.stream(stream.id()),
                                        StreamMetadataFormat.encode(stream),
                                        Mode.PERSISTENT)),
                        loop))
                .thenRun(() -> {});
    }
}
