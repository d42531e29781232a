package io.daybook.bookie.journal;

import io.daybook.base.exec.Promise;
import io.daybook.base.seam.DiskFile;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;

/** An open journal file and its write position. Used only on the journal loop. */
final class JournalFile {
    private final DiskFile file;
    private final long number;
    // The size of the file in bytes, which is a multiple of the block size.
    private long capacity;

    private final boolean bulk;

    // The offset at which the next group is written.
    private long offset = JournalFormat.FILE_HEADER;
    // The number of records written to this file.
    private int records;

    JournalFile(DiskFile file, long number, long capacity, boolean bulk) {
        this.bulk = bulk;
        this.file = file;
        this.number = number;
        this.capacity = capacity;
    }

    long number() {
        return number;
    }

    Path path() {
        return file.path();
    }

    long capacity() {
        return capacity;
    }

    /** Returns whether this is a bulk file, whose blocks were not written in advance. */
    boolean isBulk() {
        return bulk;
    }

    /** Ends the file at {@code end}, where a write has failed for lack of space. */
    void endAt(long end) {
        offset = end;
        capacity = end;
    }

    /**
     * Returns whether the next group may be of any size. A bulk file can be smaller than one entry, and simply grows
     * with its first group.
     */
    boolean takesAnySize() {
        return bulk && isEmpty() && remaining() > 0;
    }

    JournalPosition position() {
        return new JournalPosition(number, offset);
    }

    int records() {
        return records;
    }

    boolean isEmpty() {
        return offset == JournalFormat.FILE_HEADER;
    }

    /** Returns the number of unused bytes. */
    long remaining() {
        return capacity - offset;
    }

    /** Returns whether more than a quarter of the file is used. */
    boolean isQuarterFull() {
        return offset > capacity / 4;
    }

    /**
     * Returns the number of bytes at the end that are reserved for fences and keys until the next file is ready (R31).
     */
    long reserve() {
        return Math.min(capacity / 8, 16 << 20) / JournalFormat.BLOCK * JournalFormat.BLOCK;
    }

    /** Appends a group to the file. */
    Promise<Void> write(ByteBuf group, int groupRecords) {
        long at = offset;
        offset += group.readableBytes();
        records += groupRecords;
        return file.write(at, group);
    }

    /** Makes all written groups durable. */
    Promise<Void> sync() {
        return file.sync();
    }

    Promise<Void> close() {
        return file.close();
    }
}
