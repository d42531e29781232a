package io.daybook.bookie.index;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The key-value store under the index. Keys are sorted as unsigned bytes.
 *
 * <p>Thread safety: may be read from any loop that may block, but only one loop may write. Methods throw
 * {@code BookieException.Damaged} on failure, with a {@code DiskFullException} as the cause if the disk is full.
 */
interface Rows extends AutoCloseable {

    byte @Nullable [] get(byte[] key);

    /** Opens a cursor over all rows. It must be closed on the loop that opened it. */
    Cursor cursor();

    /**
     * Opens a cursor that need not see any rows outside {@code from} (inclusive) to {@code to} (exclusive). Without the
     * bounds, RocksDB would scan all deleted rows beyond the range in search of the next live row.
     */
    default Cursor cursor(byte[] from, byte[] to) {
        return cursor();
    }

    /** Applies the changes atomically. If a key occurs twice, the later change wins. */
    void write(List<Change> changes);

    /** Makes all earlier writes durable. Otherwise a crash may lose the most recent writes, each as a whole. */
    void sync();

    /** Removes all rows. */
    void clear();

    @Override
    void close();

    /** Puts a row, or deletes it if {@code value} is null. */
    record Change(byte[] key, byte @Nullable [] value) {}

    /** An iterator over the rows. It is positioned on a row only while {@link #valid} returns true. */
    interface Cursor extends AutoCloseable {

        /** Moves to the first row at or after {@code key}. */
        void seek(byte[] key);

        /** Moves to the last row at or before {@code key}. */
        void seekBack(byte[] key);

        void next();

        void previous();

        boolean valid();

        byte[] key();

        byte[] value();

        @Override
        void close();
    }
}
