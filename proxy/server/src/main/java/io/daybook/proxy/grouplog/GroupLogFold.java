package io.daybook.proxy.grouplog;

import io.daybook.stream.ReadRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes the state of a group stream from its records. A snapshot replaces the state only at its end marker, so a
 * snapshot whose writer has crashed has no effect. Not thread-safe.
 */
final class GroupLogFold {
    /** A snapshot whose end has not been read, and the changes that were appended since its begin marker. */
    private record OpenSnapshot(GroupState entries, List<GroupRecord> changes) {}

    private final String stream;
    private GroupState state = new GroupState();
    private @Nullable OpenSnapshot snapshot;
    private boolean complete = true;
    private long nextOffset;
    private long logBytes;

    GroupLogFold(String stream) {
        this.stream = stream;
    }

    /** Applies the next record. Throws Unsupported or Corrupt if the record cannot be decoded. */
    void apply(ReadRecord record) {
        skipTo(record.offset());
        nextOffset++;
        switch (GroupLogFormat.kindOf(stream, record)) {
            case CHANGE -> {
                GroupRecord change = decode(record);
                state.apply(change);
                if (snapshot != null) {
                    snapshot.changes().add(change);
                }
            }
            case SNAPSHOT_BEGIN -> snapshot = new OpenSnapshot(new GroupState(), new ArrayList<>());
            case SNAPSHOT_ENTRY -> {
                GroupRecord entry = decode(record);
                if (snapshot != null) {
                    snapshot.entries().apply(entry);
                }
            }
            case SNAPSHOT_END -> {
                if (snapshot != null) {
                    state = snapshot.entries();
                    snapshot.changes().forEach(state::apply);
                    snapshot = null;
                    complete = true;
                }
            }
        }
    }

    /** Notes that the records from {@link #nextOffset} up to {@code offset} are truncated or lost. */
    void skipTo(long offset) {
        if (offset > nextOffset) {
            nextOffset = offset;
            snapshot = null;
            complete = false;
        }
    }

    private GroupRecord decode(ReadRecord stored) {
        GroupRecord record = GroupLogFormat.decode(stream, stored);
        logBytes += record.bytes();
        return record;
    }

    GroupState state() {
        return state;
    }

    /** Returns whether a whole snapshot has followed the last missing record, or no record is missing. */
    boolean isComplete() {
        return complete;
    }

    long nextOffset() {
        return nextOffset;
    }

    /** Returns the size of the records that were applied. */
    long logBytes() {
        return logBytes;
    }
}
