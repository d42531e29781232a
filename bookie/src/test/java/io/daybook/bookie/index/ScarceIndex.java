package io.daybook.bookie.index;

import io.daybook.base.seam.DiskFullException;
import io.daybook.bookie.BookieException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Creates indexes that simulate a temporarily full disk. */
public final class ScarceIndex {
    private ScarceIndex() {}

    /** Returns an in-memory index that rejects writes while {@code full} is set. */
    public static EntryIndex open(AtomicBoolean full) {
        return open(full::get);
    }

    /** Returns an in-memory index that rejects writes while {@code full} returns true. */
    public static EntryIndex open(BooleanSupplier full) {
        HeapRows rows = new HeapRows();
        return new EntryIndex(new Rows() {
            @Override
            public byte @Nullable [] get(byte[] key) {
                return rows.get(key);
            }

            @Override
            public Cursor cursor() {
                return rows.cursor();
            }

            @Override
            public void write(List<Change> changes) {
                if (full.getAsBoolean()) {
                    throw new BookieException.Damaged(
                            "the index has no room", new DiskFullException("No space left on device"));
                }
                rows.write(changes);
            }

            @Override
            public void sync() {
                rows.sync();
            }

            @Override
            public void clear() {
                rows.clear();
            }

            @Override
            public void close() {
                rows.close();
            }
        });
    }
}
