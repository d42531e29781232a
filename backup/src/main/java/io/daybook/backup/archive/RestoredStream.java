package io.daybook.backup.archive;

import com.google.protobuf.ByteString;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.CursorRecord;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.TopicSettings;
import java.util.List;
import java.util.Map;

/**
 * A stream that a restore is about to create. Its metadata is serialized, because the plan of a large namespace would
 * not fit into the heap otherwise.
 *
 * @param described whether an {@code info} or a backup has supplied the stream's name and settings
 * @param stored a {@link StreamRecord} with all segments, whose name and topic do not count
 * @param archivedEnd the offset after the archived records, beyond which no consumer may start
 * @param highestLedger the highest ledger id that a segment or a copy has
 */
record RestoredStream(
        StreamId id,
        String name,
        long createdMillis,
        boolean described,
        TopicSettings topic,
        ByteString stored,
        Map<String, CursorRecord> cursors,
        long archivedEnd,
        long highestLedger) {

    /** Returns this stream with another name, or another place in a topic. */
    RestoredStream named(String nextName, TopicSettings nextTopic) {
        return new RestoredStream(
                id, nextName, createdMillis, described, nextTopic, stored, cursors, archivedEnd, highestLedger);
    }

    /** Returns this stream with the settings of another partition of its topic. */
    RestoredStream configuredLike(RestoredStream sibling) {
        StreamRecord model = StreamMetadataFormat.parse(sibling.stored.toByteArray());
        StreamRecord.Builder next = withFeaturesOf(model, StreamMetadataFormat.parse(stored.toByteArray()))
                .setCreatedMs(model.getCreatedMs())
                .setConfig(model.getConfig().toBuilder().clearInitialOffset());
        return new RestoredStream(
                id,
                name,
                sibling.createdMillis,
                sibling.described,
                sibling.topic,
                next.build().toByteString(),
                cursors,
                archivedEnd,
                highestLedger);
    }

    /** Returns {@code stream} with the features of {@code model} in addition to its own. */
    static StreamRecord.Builder withFeaturesOf(StreamRecord model, StreamRecord stream) {
        return stream.toBuilder()
                .setFormat(Math.max(stream.getFormat(), model.getFormat()))
                .addAllFeatures(model.getFeaturesList().stream()
                        .filter(feature -> !stream.getFeaturesList().contains(feature))
                        .toList());
    }

    /** Returns the id of partition 0 of the stream's topic. */
    StreamId topicId() {
        return topic.getPartition() == 0 ? id : new StreamId(topic.getFirstStreamId());
    }

    StreamMetadata metadata() {
        StreamRecord.Builder stream = StreamMetadataFormat.parse(stored.toByteArray()).toBuilder()
                .setName(name)
                .clearTopic();
        if (!topic.equals(TopicSettings.getDefaultInstance())) {
            stream.setTopic(topic);
        }
        return StreamMetadataFormat.decode(stream.build(), List.of());
    }
}
