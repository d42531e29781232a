package io.daybook.backup.archive;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.Topics;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.NamespaceObject;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.TopicMetadata;
import io.daybook.stream.metadata.proto.ArchiveGroupOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Finds the offsets of Kafka groups in the archive, for the restore of a backup whose bookies have lost records. */
public final class ArchivedOffsets {
    private static final int PARALLELISM = 16;

    private ArchivedOffsets() {}

    /**
     * Completes with the offsets by the id of their topic. It includes only streams that may have lost records, because
     * the group streams are complete otherwise, and a group that they lack was deleted.
     */
    public static Promise<Map<StreamId, List<ArchiveGroupOffset>>> read(
            MetaStore store, NamespaceLayout layout, ArchiveConfig config, Loop loop) {
        Map<StreamId, List<ArchiveGroupOffset>> byTopic = new TreeMap<>();
        StreamNodes streams = new StreamNodes(store, layout);
        return Async.on(loop, new NamespaceFeatures(store, layout, loop)::archiveLocation)
                .thenCompose(location -> {
                    if (location.getUri().isEmpty()) {
                        return loop.completed(List.<ArchiveGroupOffset>of());
                    }
                    Archive archive = Archive.at(location, config, loop);
                    return NamespaceObject.read(archive)
                            .thenApply(object -> object.getOffsetsList())
                            .whenComplete((offsets, failure) -> archive.close());
                })
                .thenCompose(offsets -> Async.forEach(
                        loop,
                        offsets.stream()
                                .collect(Collectors.groupingBy(ArchiveGroupOffset::getStreamId))
                                .entrySet(),
                        PARALLELISM,
                        ofStream -> streams.readLinearizable(new StreamId(ofStream.getKey()), loop)
                                .thenAccept(found -> {
                                    if (found != null) {
                                        ofStream.getValue().forEach(offset -> add(offset, found.value(), byTopic));
                                    }
                                })))
                .thenApply(done -> byTopic);
    }

    private static void add(
            ArchiveGroupOffset offset, StreamMetadata stream, Map<StreamId, List<ArchiveGroupOffset>> byTopic) {
        if (stream.state() != StreamMetadata.LifeState.DELETING
                && stream.name().equals(Topics.streamName(offset.getTopic(), offset.getPartition()))) {
            RestoreMutations.shortenedEnd(stream)
                    .ifPresent(end -> byTopic.computeIfAbsent(TopicMetadata.topicId(stream), topic -> new ArrayList<>())
                            .add(offset.toBuilder()
                                    .setOffset(Math.min(offset.getOffset(), end))
                                    .build()));
        }
    }
}
