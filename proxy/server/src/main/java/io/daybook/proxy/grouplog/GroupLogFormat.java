package io.daybook.proxy.grouplog;

import io.daybook.base.config.DataSize;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import java.util.List;

/** The names, the configuration and the records of the group streams. See docs/internals/formats/group-log.md. */
final class GroupLogFormat {
    private static final String NAME_PREFIX = ".kafka/groups/";
    private static final byte[] EMPTY = {};

    /** What a stored record is. Its headers tell the kinds apart. */
    enum Kind {
        CHANGE(List.of()),
        SNAPSHOT_BEGIN(List.of(RecordHeader.of("snapshot", "begin"))),
        SNAPSHOT_ENTRY(List.of(RecordHeader.of("snapshot", "entry"))),
        SNAPSHOT_END(List.of(RecordHeader.of("snapshot", "end")));

        @SuppressWarnings("ImmutableEnumChecker")
        private final List<RecordHeader> headers;

        Kind(List<RecordHeader> headers) {
            this.headers = headers;
        }
    }

    private GroupLogFormat() {}

    static String streamName(int index) {
        return NAME_PREFIX + index;
    }

    /** Returns the index of the group stream with this name, or -1 for any other system stream. */
    static int indexOf(String name) {
        for (int index = 0; index < GroupLogs.COUNT; index++) {
            if (streamName(index).equals(name)) {
                return index;
            }
        }
        return -1;
    }

    /**
     * Returns the configuration of a new group stream. It takes only the replication from the namespace's defaults,
     * because a default retention would delete committed offsets. Segments are small, because truncation frees only
     * whole segments.
     */
    static StreamConfig streamConfig(StreamConfig defaults) {
        return StreamConfig.builder()
                .replication(defaults.replication())
                .segmentSizeMax(DataSize.mebibytes(64))
                .recordSizeMax(DataSize.bytes(2L * GroupLog.APPEND_BYTES_MAX))
                .build();
    }

    static LogRecord encode(Kind kind, GroupRecord record) {
        return LogRecord.read(record.key(), kind.headers, record.value());
    }

    static LogRecord marker(Kind kind) {
        return LogRecord.read(null, kind.headers, EMPTY);
    }

    /** Returns the kind of a record. Throws Unsupported if this release does not know the kind. */
    static Kind kindOf(String stream, ReadRecord record) {
        for (Kind kind : Kind.values()) {
            if (kind.headers.equals(record.content().headers())) {
                return kind;
            }
        }
        throw new StreamException.Unsupported(
                "the record at offset %d of stream %s was written by a newer release; upgrade this process"
                        .formatted(record.offset(), stream),
                null);
    }

    /** Decodes a change or a snapshot entry. Throws Corrupt if the record has no key. */
    static GroupRecord decode(String stream, ReadRecord record) {
        byte[] key = record.content().key();
        if (key == null) {
            throw new StreamException.Corrupt(
                    "the record at offset %d of stream %s has no key".formatted(record.offset(), stream), null);
        }
        return new GroupRecord(key, record.content().value());
    }
}
