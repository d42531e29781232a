package io.daybook.stream.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.base.Internal;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.proto.StreamSettings;
import io.daybook.stream.record.proto.SegmentOrigin;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the part of a segment start that describes its stream.
 *
 * @hidden
 */
@Internal
public final class SegmentOrigins {
    private SegmentOrigins() {}

    public static SegmentOrigin of(String namespace, String name, long head, StreamConfig config) {
        StreamSettings settings = StreamMetadataFormat.settings(config, StreamSettings.getDefaultInstance()).toBuilder()
                .clearProperties()
                .clearRetention()
                .clearCompaction()
                .build();
        return SegmentOrigin.newBuilder()
                .setNamespace(namespace)
                .setName(name)
                .setHead(head)
                .setSettings(settings.toByteString())
                .build();
    }

    /**
     * Returns the stream's configuration without retention, compaction and properties, or null if the origin has none.
     */
    public static @Nullable StreamConfig config(SegmentOrigin origin) {
        return origin.getSettings().isEmpty() ? null : read(origin, StreamMetadataFormat::config);
    }

    /** Returns whether the segment was started with archiving on. */
    public static boolean isArchived(SegmentOrigin origin) {
        return read(origin, settings -> settings.getArchive().getEnabled());
    }

    private static <T> T read(SegmentOrigin origin, Function<StreamSettings, T> view) {
        try {
            return view.apply(StreamSettings.parseFrom(origin.getSettings()));
        } catch (InvalidProtocolBufferException | IllegalArgumentException malformed) {
            throw new StreamException.Corrupt(
                    "cannot parse the settings in a segment of stream " + origin.getName(), malformed);
        }
    }
}
