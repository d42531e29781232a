package io.daybook.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.AccessRecord;
import io.daybook.stream.metadata.proto.CursorRecord;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.metadata.proto.SegmentState;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The part of a namespace in a backup that is of use without the bookies.
 *
 * @param startedMillis when the backup began
 * @param streams the streams without their segments and garbage, and without the system streams
 * @param copiedOffsets the end of each stream's newest copy in the archive, or 0
 */
public record BackedUpNamespace(
        long startedMillis,
        NamespacePolicy policy,
        AccessRecord access,
        SortedMap<StreamId, StreamRecord> streams,
        Map<StreamId, Long> copiedOffsets,
        Map<StreamId, Map<String, CursorRecord>> cursors) {

    /** Reads one namespace from a backup file, which must have been {@linkplain BackupFormat#verify verified}. */
    public static BackedUpNamespace read(InputStream file, NamespaceLayout layout) throws IOException {
        BackupFormat.Reader reader = new BackupFormat.Reader(file);
        NamespacePolicy policy = NamespacePolicy.getDefaultInstance();
        AccessRecord access = AccessRecord.getDefaultInstance();
        SortedMap<StreamId, StreamRecord> streams = new TreeMap<>();
        Map<StreamId, Long> copiedOffsets = new HashMap<>();
        Map<StreamId, Map<String, CursorRecord>> cursors = new HashMap<>();
        String cursorsPrefix = layout.root() + "/cursors/";
        for (Optional<BackupItem> next = reader.next(); next.isPresent(); next = reader.next()) {
            BackupItem item = next.get();
            if (item.path().equals(layout.config())) {
                policy = NamespacePolicy.parseFrom(item.data());
            } else if (item.path().equals(layout.access())) {
                access = AccessRecord.parseFrom(item.data());
            } else if (item.kind() == BackupItem.Kind.STREAM && item.path().startsWith(layout.streams() + "/")) {
                addStream(item, streams, copiedOffsets);
            } else if (item.path().startsWith(cursorsPrefix)) {
                String[] names = item.path().substring(cursorsPrefix.length()).split("/", -1);
                if (names.length == 3) {
                    cursors.computeIfAbsent(StreamId.parse(names[1]), id -> new TreeMap<>())
                            .put(StreamName.unescape(names[2]).value(), CursorRecord.parseFrom(item.data()));
                }
            }
        }
        return new BackedUpNamespace(
                reader.summary().header().started().toEpochMilli(), policy, access, streams, copiedOffsets, cursors);
    }

    private static void addStream(
            BackupItem item, Map<StreamId, StreamRecord> streams, Map<StreamId, Long> copiedOffsets)
            throws InvalidProtocolBufferException {
        StreamRecord.Builder stream = StreamRecord.parseFrom(item.data()).toBuilder();
        // A segment that was lost while it was open ends beyond the tail.
        long end = stream.getSegmentsList().stream()
                .mapToLong(segment -> Math.max(segment.getStartOffset(), segment.getEndOffset()))
                .reduce(stream.getTail().getNextOffset(), Math::max);
        copiedOffsets.put(
                new StreamId(stream.getStreamId()),
                stream.getSegmentsList().stream()
                        .filter(segment ->
                                !segment.getCopy().isEmpty() && segment.getState() == SegmentState.SEGMENT_CLOSED)
                        .mapToLong(SegmentDescriptor::getEndOffset)
                        .reduce(0, Math::max));
        stream.clearSegments().clearPages().clearGarbage().getTailBuilder().setNextOffset(end);
        if (!SystemStreams.isSystemName(stream.getName())) {
            streams.put(new StreamId(stream.getStreamId()), stream.build());
        }
    }
}
