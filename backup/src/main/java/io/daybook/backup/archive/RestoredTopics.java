package io.daybook.backup.archive;

import io.daybook.namespace.StreamName;
import io.daybook.namespace.Topics;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamState;
import io.daybook.stream.metadata.proto.TopicSettings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Gives restored streams their names, and joins them into complete topics. An ordinary stream counts as a topic with
 * one partition. The {@code info} objects of a topic's partitions have different ages, so they can disagree about its
 * size, and two streams can claim one name.
 */
final class RestoredTopics {
    private final Function<StreamRecord, RestoredStream> emptyStream;
    private final Consumer<String> onWarning;

    /** @param emptyStream converts a partition that has no objects */
    RestoredTopics(Function<StreamRecord, RestoredStream> emptyStream, Consumer<String> onWarning) {
        this.emptyStream = emptyStream;
        this.onWarning = onWarning;
    }

    /** Returns the partitions of each topic, in order. If two topics claim a name, the newer one keeps it. */
    List<List<RestoredStream>> join(Collection<RestoredStream> streams) {
        Map<StreamId, SortedMap<Integer, RestoredStream>> byTopic = new TreeMap<>();
        placeUndescribed(streams)
                .forEach(stream -> byTopic.computeIfAbsent(stream.topicId(), id -> new TreeMap<>())
                        .put(stream.topic().getPartition(), stream));
        Comparator<RestoredStream> byAge =
                Comparator.comparingLong(RestoredStream::createdMillis).thenComparing(RestoredStream::id);
        List<SortedMap<Integer, RestoredStream>> newestFirst = byTopic.values().stream()
                .sorted(Comparator.comparing(RestoredTopics::model, byAge.reversed()))
                .toList();
        Set<String> taken = new HashSet<>();
        List<List<RestoredStream>> topics = new ArrayList<>();
        for (SortedMap<Integer, RestoredStream> found : newestFirst) {
            List<RestoredStream> partitions = complete(found);
            if (partitions.stream().map(RestoredStream::name).anyMatch(taken::contains)) {
                found.values().forEach(stream -> topics.add(List.of(displaced(stream))));
                continue;
            }
            topics.add(partitions);
            partitions.forEach(stream -> taken.add(stream.name()));
            if (partitions.size() > found.size()) {
                onWarning.accept("topic %s: %d of its %d partitions are not in the archive, and are created empty"
                        .formatted(partitions.getFirst().name(), partitions.size() - found.size(), partitions.size()));
            }
        }
        return topics;
    }

    /** A partition that has lost its {@code info} knows no topic, but partition 0 lists its id. */
    private static List<RestoredStream> placeUndescribed(Collection<RestoredStream> streams) {
        Map<Long, TopicSettings> places = new HashMap<>();
        for (RestoredStream first : streams) {
            List<Long> ids = first.topic().getPartitionIdsList();
            for (int i = 0; i < ids.size(); i++) {
                places.put(
                        ids.get(i),
                        TopicSettings.newBuilder()
                                .setPartition(i + 1)
                                .setFirstStreamId(first.id().value())
                                .build());
            }
        }
        return streams.stream()
                .map(stream -> {
                    TopicSettings place = places.get(stream.id().value());
                    return place == null || stream.topic().getPartition() != 0
                            ? stream
                            : stream.named(stream.name(), place);
                })
                .toList();
    }

    private RestoredStream displaced(RestoredStream stream) {
        String name = StreamName.ofRestored(stream.id()).value();
        onWarning.accept(
                "a newer stream also has the name %s, so the older one is called %s".formatted(stream.name(), name));
        return stream.named(name, TopicSettings.getDefaultInstance());
    }

    /** Returns the partition that gives a topic its name and settings. */
    private static RestoredStream model(SortedMap<Integer, RestoredStream> found) {
        return found.values().stream()
                .filter(RestoredStream::described)
                .findFirst()
                .orElse(found.firstEntry().getValue());
    }

    private List<RestoredStream> complete(SortedMap<Integer, RestoredStream> found) {
        RestoredStream model = model(found);
        List<Long> listed = model.topic().getPartitionIdsList();
        int count = Math.max(found.lastKey(), listed.size()) + 1;
        if (count == 1) {
            return List.of(model);
        }
        String topic = model.topic().getPartition() == 0
                ? model.name()
                : model.name().substring(0, model.name().lastIndexOf('/'));
        StreamId topicId = model.topicId();
        List<RestoredStream> partitions = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            RestoredStream stream = found.get(index);
            if (stream == null) {
                // A repeated restore must choose the same id.
                long id = index == 0
                        ? topicId.value()
                        : index <= listed.size() ? listed.get(index - 1) : ProducerSequence.idOf(topicId + " " + index);
                stream = emptyLike(model, id);
            } else if (!stream.described()) {
                onWarning.accept("stream %s is partition %d of topic %s, and takes the settings of %s"
                        .formatted(stream.id(), index, topic, model.name()));
                stream = stream.configuredLike(model);
            }
            TopicSettings.Builder place =
                    stream.topic().toBuilder().setPartition(index).clearPartitionIds();
            if (index == 0) {
                place.clearFirstStreamId();
            } else {
                place.setFirstStreamId(topicId.value()).clearConfigs().clearReplicationFactor();
            }
            partitions.add(stream.named(Topics.streamName(topic, index), place.build()));
        }
        TopicSettings.Builder first = partitions.getFirst().topic().toBuilder();
        partitions
                .subList(1, count)
                .forEach(each -> first.addPartitionIds(each.id().value()));
        partitions.set(0, partitions.getFirst().named(topic, first.build()));
        return partitions;
    }

    private RestoredStream emptyLike(RestoredStream model, long id) {
        StreamRecord sibling = model.metadata().stored();
        return emptyStream.apply(StreamRecord.newBuilder()
                .setFormat(sibling.getFormat())
                .setStreamId(id)
                .setCreatedMs(sibling.getCreatedMs())
                .setConfig(sibling.getConfig().toBuilder().clearInitialOffset())
                .addAllFeatures(sibling.getFeaturesList())
                .setTopic(sibling.getTopic())
                .setState(StreamState.ACTIVE)
                .build());
    }
}
