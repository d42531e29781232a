package io.daybook.stream.metadata;

import io.daybook.stream.metadata.proto.StreamRecordOrBuilder;

/**
 * Chooses the format number of a stream's node. A release rejects formats that it does not know, so a stream gets the
 * lowest format that describes it, and older releases can open all streams that use no newer feature.
 */
final class StreamRecordFormats {
    static final int LATEST = 4;

    private StreamRecordFormats() {}

    static int required(StreamRecordOrBuilder stream) {
        if (stream.getFeaturesCount() > 0) {
            return 4;
        }
        // An older writer would append batches of version 1, which lack the largest event time.
        if (stream.getConfig().getEventTimes()) {
            return 3;
        }
        // An older release would rename or delete a single partition of a topic.
        if (stream.getTopic().getPartition() > 0 || stream.getTopic().getPartitionIdsCount() > 0) {
            return 3;
        }
        // An older reader would miss the segments in the pages.
        return stream.getPagesCount() == 0 ? 1 : 2;
    }
}
