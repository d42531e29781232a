package io.daybook.bookie.index;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * In-memory {@link Rows}, used by the simulator and as the reference implementation in tests. The rows are lost when
 * the process exits, and startup then rebuilds the index.
 */
final class HeapRows implements Rows {
    private final ConcurrentSkipListMap<byte[], byte[]> rows = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    @Override
    public byte @Nullable [] get(byte[] key) {
        return rows.get(key);
    }

    @Override
    public Cursor cursor() {
        return new HeapCursor();
    }

    @Override
    public void write(List<Change> changes) {
        for (Change change : changes) {
            if (change.value() == null) {
                rows.remove(change.key());
            } else {
                rows.put(change.key(), change.value());
            }
        }
    }

    @Override
    public void sync() {
        // In-memory rows are never durable.
    }

    @Override
    public void clear() {
        rows.clear();
    }

    @Override
    public void close() {
        // There are no resources to release.
    }

    private final class HeapCursor implements Cursor {
        private Map.@Nullable Entry<byte[], byte[]> current;

        @Override
        public void seek(byte[] key) {
            current = rows.ceilingEntry(key);
        }

        @Override
        public void seekBack(byte[] key) {
            current = rows.floorEntry(key);
        }

        @Override
        public void next() {
            current = rows.higherEntry(key());
        }

        @Override
        public void previous() {
            current = rows.lowerEntry(key());
        }

        @Override
        public boolean valid() {
            return current != null;
        }

        @Override
        public byte[] key() {
            return row().getKey();
        }

        @Override
        public byte[] value() {
            return row().getValue();
        }

        private Map.Entry<byte[], byte[]> row() {
            if (current == null) {
                throw new IllegalStateException("the cursor is not positioned on a row");
            }
            return current;
        }

        @Override
        public void close() {
            current = null;
        }
    }
}
