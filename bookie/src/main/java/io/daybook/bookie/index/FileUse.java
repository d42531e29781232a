package io.daybook.bookie.index;

import io.daybook.bookie.BookieException;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.MalformedLogException;
import io.daybook.bookie.entrylog.Varint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;

/**
 * The index's record of an entry log file, which compaction uses to choose files.
 *
 * @param bytes the total size of the file's entries when the file was published
 * @param live the size of the entries whose ledgers have not been deleted since
 */
public record FileUse(long file, State state, long bytes, long live) {

    /** The state of a file. The ordinal is stored in the index. */
    public enum State {
        /** Parts of the file could not be read, so it may have held entries that the index does not list. */
        INCOMPLETE,
        COMPLETE,
        /** The file has no current entries left, and is about to be deleted. */
        RETIRED
    }

    static FileUse published(FileContents contents) {
        long bytes = contents.runs().stream().mapToLong(EntryRun::bytes).sum();
        return new FileUse(contents.file(), contents.complete() ? State.COMPLETE : State.INCOMPLETE, bytes, bytes);
    }

    FileUse without(long freed) {
        return new FileUse(file, state, bytes, Math.max(0, live - freed));
    }

    /**
     * Encodes the state as one byte, followed by {@code bytes} and {@code live} as varints. The file number is in the
     * key.
     */
    byte[] encode() {
        ByteBuf value = Unpooled.buffer(20);
        value.writeByte(state.ordinal());
        Varint.write(value, bytes);
        Varint.write(value, live);
        return Arrays.copyOf(value.array(), value.writerIndex());
    }

    static FileUse decode(long file, byte[] value) {
        if (value.length < 3 || value[0] < 0 || value[0] >= State.values().length) {
            throw new BookieException.Damaged("the index row of entry-log file %d is malformed".formatted(file), null);
        }
        ByteBuf from = Unpooled.wrappedBuffer(value, 1, value.length - 1);
        try {
            return new FileUse(file, State.values()[value[0]], Varint.read(from), Varint.read(from));
        } catch (MalformedLogException failure) {
            throw new BookieException.Damaged(
                    "the index row of entry-log file %d is malformed: %s".formatted(file, failure.getMessage()),
                    failure);
        }
    }
}
