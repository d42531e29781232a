package io.daybook.proxy.grouplog;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;

/** The last value of each key, in the order of the last writes. Not thread-safe. */
final class GroupState {
    private final LinkedHashMap<ByteBuffer, GroupRecord> records = new LinkedHashMap<>();
    private long bytes;

    void apply(GroupRecord record) {
        ByteBuffer key = ByteBuffer.wrap(record.key());
        // Remove the key first, because a put would keep its position.
        GroupRecord previous = records.remove(key);
        if (previous != null) {
            bytes -= previous.bytes();
        }
        if (record.value() != null) {
            records.put(key, record);
            bytes += record.bytes();
        }
    }

    /** Returns a copy of the state. It has no tombstones. */
    List<GroupRecord> records() {
        return List.copyOf(records.values());
    }

    long bytes() {
        return bytes;
    }
}
