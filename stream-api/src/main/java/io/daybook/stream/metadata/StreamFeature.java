package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.stream.metadata.proto.Feature;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Something that a stream can require of every release that opens it.
 *
 * @hidden
 */
@Internal
public enum StreamFeature {
    /** A segment can replace several. A reader without this feature would take that for a metadata restore. */
    MERGE(Feature.FEATURE_MERGE),

    /** The compressed records of a Kafka producer are stored unchanged. */
    KAFKA_BATCHES(Feature.FEATURE_KAFKA_BATCHES),

    /** Key compaction leaves holes in the offsets. */
    COMPACTION(Feature.FEATURE_COMPACTION),

    /** Segments can be stored in the archive, and then need no ledger. */
    ARCHIVE(Feature.FEATURE_ARCHIVE),

    /**
     * The newest closed segment of an active stream can be evicted. A writer without this feature then needs the
     * archive, but can still open the stream, so only the namespace lists it.
     */
    FULL_EVICTION(Feature.FEATURE_FULL_EVICTION);

    private final Feature stored;

    StreamFeature(Feature stored) {
        this.stored = stored;
    }

    public Feature stored() {
        return stored;
    }

    /** Returns the name in commands and messages. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the stored form of all features of this release. */
    public static List<Feature> supported() {
        return Arrays.stream(values()).map(StreamFeature::stored).toList();
    }

    public boolean isSetIn(StreamMetadata stream) {
        return stream.stored().getFeaturesList().contains(stored);
    }

    /** Returns the metadata with this feature. */
    public StreamMetadata addedTo(StreamMetadata stream) {
        return isSetIn(stream) ? stream : stream.with(this::setIn);
    }

    void setIn(StreamMetadata.Draft draft) {
        if (!draft.stored.getFeaturesList().contains(stored)) {
            draft.stored = draft.stored.toBuilder().addFeatures(stored).build();
        }
    }
}
