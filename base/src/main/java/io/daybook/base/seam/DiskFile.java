package io.daybook.base.seam;

import io.daybook.base.exec.Promise;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.List;

/**
 * An open file. It must be used only on the loop that opened it, and its promises complete on that loop. Operations
 * take effect in the order in which they were submitted.
 */
public interface DiskFile {

    /** Returns the path with which the file was opened. */
    Path path();

    /** Returns the alignment required for the position and length of writes, which is 1 without direct I/O. */
    int alignment();

    /**
     * Writes the readable bytes of {@code data} at {@code position}, and takes ownership of the buffer. The write is
     * not durable until {@link #sync} completes.
     */
    Promise<Void> write(long position, ByteBuf data);

    /**
     * Reads up to {@code length} bytes at {@code position}, and appends them to {@code into}. The caller keeps
     * ownership of the buffer, but must not access it until the promise completes.
     *
     * @return the number of bytes read, which is less than {@code length} only at the end of the file
     */
    Promise<Integer> read(long position, int length, ByteBuf into);

    /** Returns whether {@link #lend} is supported. */
    default boolean canLend() {
        return false;
    }

    /**
     * Loads ascending ranges into the page cache, so that a network thread can send them without waiting for the disk.
     * Fails if a range cannot be read, or extends beyond the end of the file.
     *
     * <p>A socket can refer to the cached pages even after the release, so the ranges must never be overwritten.
     */
    default Promise<FileRanges> lend(List<FileRanges.Range> ranges) {
        throw new UnsupportedOperationException(path() + " cannot be sent directly");
    }

    /**
     * Makes all completed writes and the file size durable. A failed sync must never be retried, because the state of
     * the data is then unknown (R32).
     */
    Promise<Void> sync();

    /** Truncates the file to {@code size} bytes. */
    Promise<Void> truncate(long size);

    /** Returns the size of the file in bytes. */
    Promise<Long> size();

    /**
     * Extends the file with zeros to {@code size} bytes, so that later writes within that size need no new disk space.
     */
    Promise<Void> preallocate(long size);

    /** Closes the file without syncing it. */
    Promise<Void> close();
}
