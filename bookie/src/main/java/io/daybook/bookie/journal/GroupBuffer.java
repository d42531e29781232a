package io.daybook.bookie.journal;

import static io.daybook.bookie.journal.JournalFormat.BLOCK;
import static io.daybook.bookie.journal.JournalFormat.GROUP_HEADER;
import static io.daybook.bookie.journal.JournalFormat.RECORD_HEADER;

import io.daybook.base.error.Check;
import io.daybook.bookie.disk.AlignedMemory;
import io.daybook.bookie.journal.JournalFormat.GroupHeader;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.EntryGroup;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Builds the bytes of one journal group (the records that share a write and a sync) in memory that is aligned for
 * direct I/O.
 *
 * <p>Used only on the journal loop. The next group must not be built until the write of the previous one has completed.
 */
final class GroupBuffer {
    private static final byte[] PADDING = new byte[BLOCK];

    private final CRC32C crc = new CRC32C();
    private final GroupRuns runs;

    // Replaced by a larger buffer when a single record does not fit.
    private ByteBuffer bytes;
    // A Netty view of the same memory.
    private ByteBuf view;
    private int end = GROUP_HEADER;
    private int records;

    /** Creates a buffer for groups of {@code size} bytes. */
    GroupBuffer(int size) {
        runs = new GroupRuns(size);
        bytes = AlignedMemory.allocate(JournalFormat.padded(size));
        view = Unpooled.wrappedBuffer(bytes);
    }

    /** Returns the runs of the group, which are complete once the group is sealed. */
    GroupRuns runs() {
        return runs;
    }

    int records() {
        return records;
    }

    /**
     * Returns the padded length that the group would have with {@code more} records of {@code payload} bytes in total.
     */
    int lengthWith(int more, int payload) {
        return JournalFormat.padded(end + more * RECORD_HEADER + payload);
    }

    /** Copies the records of an append into the group. The payload is released later, when the caller is notified. */
    void add(PendingAppend append, int sequence, int mask) {
        ensureCapacity(lengthWith(append.records, append.payloadLength()));
        ByteBuf payload = append.payload();
        if (append.group && payload != null) {
            EntryGroup cursor = new EntryGroup(payload);
            for (int i = 0; cursor.next(); i++) {
                record(
                        append,
                        EntryHeader.ledgerId(payload),
                        EntryHeader.entryId(payload),
                        payload,
                        sequence + i,
                        mask);
            }
            cursor.rewind();
        } else {
            record(append, append.ledgerId, append.entryId, payload, sequence, mask);
        }
    }

    private void record(
            PendingAppend append, long ledgerId, long entryId, @Nullable ByteBuf payload, int sequence, int mask) {
        int length = 0;
        if (payload != null) {
            length = payload.readableBytes();
            payload.getBytes(
                    payload.readerIndex(),
                    bytes.limit(end + RECORD_HEADER + length).position(end + RECORD_HEADER));
            bytes.clear();
        }
        JournalFormat.putRecordHeader(
                bytes, end, length, Objects.requireNonNull(append.kind), sequence, ledgerId, entryId, mask, crc);
        runs.add(append, ledgerId, entryId, end, RECORD_HEADER + length);
        end += RECORD_HEADER + length;
        records++;
    }

    /**
     * Finishes the group and resets this buffer. Returns the group's bytes, which must be written at position
     * {@code at}.
     */
    ByteBuf seal(JournalPosition at, int firstSequence, JournalPosition synced, int mask) {
        runs.endExtent();
        int length = JournalFormat.padded(end);
        var header = new GroupHeader(at.file(), at.offset(), firstSequence, records, end - GROUP_HEADER, synced);
        JournalFormat.putGroupHeader(bytes, 0, header, mask, crc);
        bytes.put(end, PADDING, 0, length - end);
        end = GROUP_HEADER;
        records = 0;
        return view.retainedSlice(0, length);
    }

    private void ensureCapacity(int length) {
        if (length > bytes.capacity()) {
            Check.state(
                    records == 0,
                    "a group of %s records would grow beyond its buffer of %s bytes",
                    records,
                    bytes.capacity());
            bytes = AlignedMemory.allocateLarger(bytes.capacity(), length);
            view = Unpooled.wrappedBuffer(bytes);
        }
    }
}
