package io.daybook.bookie.index;

import io.daybook.bookie.BookieException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Logger;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * The index of a stopped bookie, opened read-only for offline tools. Even a damaged index is left unchanged. Not
 * thread-safe.
 */
public final class StoppedIndex implements AutoCloseable {
    private static final int PAGE = 10_000;

    private final ReadRows rows;
    private final EntryIndex index;

    private StoppedIndex(ReadRows rows) {
        this.rows = rows;
        this.index = new EntryIndex(rows);
    }

    /**
     * Opens the index. This method blocks.
     *
     * @throws BookieException.Damaged if the index cannot be read
     */
    public static StoppedIndex open(Path folder) {
        if (Files.exists(folder.resolve(RocksRows.DAMAGED_MARK))) {
            throw new BookieException.Damaged(
                    "the index in %s is marked as damaged; the next start rebuilds it".formatted(folder), null);
        }
        RocksLibrary.load();
        Options options = new Options().setParanoidChecks(true);
        // Otherwise RocksDB would write a log file into the directory.
        options.setLogger(new NoLog(options));
        try {
            StoppedIndex opened = new StoppedIndex(new ReadRows(folder, options));
            if (opened.index.outdated()) {
                opened.close();
                throw new BookieException.Damaged(
                        "the index in %s is of an earlier version; the next start rebuilds it".formatted(folder),
                        null);
            }
            return opened;
        } catch (RocksDBException failure) {
            options.close();
            throw damaged(folder, failure);
        }
    }

    /** Returns the index, which supports queries only. */
    public EntryIndex index() {
        return index;
    }

    /** Returns the ids of all ledgers in the index, in ascending order. */
    public List<Long> ledgers() {
        List<Long> ledgers = new ArrayList<>();
        long last = -1;
        for (long[] page = index.ledgers(last, PAGE, note -> true); page.length > 0; ) {
            Arrays.stream(page).forEach(ledgers::add);
            last = page[page.length - 1];
            page = page.length < PAGE ? new long[0] : index.ledgers(last, PAGE, note -> true);
        }
        return ledgers;
    }

    @Override
    public void close() {
        rows.close();
    }

    private static BookieException.Damaged damaged(Path folder, RocksDBException failure) {
        return new BookieException.Damaged(
                "the index in %s cannot be read: %s; if it is damaged, the next start rebuilds it"
                        .formatted(folder, failure.getMessage()),
                failure);
    }

    private static final class NoLog extends Logger {
        NoLog(Options options) {
            super(options.setInfoLogLevel(InfoLogLevel.FATAL_LEVEL));
        }

        @Override
        protected void log(InfoLogLevel level, String message) {}
    }

    private static final class ReadRows implements Rows {
        private final Path folder;
        private final Options options;
        private final ReadOptions reads = new ReadOptions().setVerifyChecksums(true);
        private final RocksDB db;

        ReadRows(Path folder, Options options) throws RocksDBException {
            this.folder = folder;
            this.options = options;
            this.db = RocksDB.openReadOnly(options, folder.toString());
        }

        @Override
        public byte @Nullable [] get(byte[] key) {
            try {
                return db.get(reads, key);
            } catch (RocksDBException failure) {
                throw damaged(folder, failure);
            }
        }

        @Override
        public Cursor cursor() {
            return new ReadCursor(folder, db.newIterator(reads));
        }

        @Override
        public void write(List<Change> changes) {
            throw new UnsupportedOperationException("the index in " + folder + " is read-only");
        }

        @Override
        public void sync() {
            write(List.of());
        }

        @Override
        public void clear() {
            write(List.of());
        }

        @Override
        public void close() {
            db.close();
            reads.close();
            options.close();
        }
    }

    private record ReadCursor(Path folder, RocksIterator iterator) implements Rows.Cursor {
        @Override
        public void seek(byte[] key) {
            iterator.seek(key);
        }

        @Override
        public void seekBack(byte[] key) {
            iterator.seekForPrev(key);
        }

        @Override
        public void next() {
            iterator.next();
        }

        @Override
        public void previous() {
            iterator.prev();
        }

        @Override
        public boolean valid() {
            if (iterator.isValid()) {
                return true;
            }
            try {
                // An iterator also becomes invalid on corruption, which this call reports.
                iterator.status();
                return false;
            } catch (RocksDBException failure) {
                throw damaged(folder, failure);
            }
        }

        @Override
        public byte[] key() {
            return iterator.key();
        }

        @Override
        public byte[] value() {
            return iterator.value();
        }

        @Override
        public void close() {
            iterator.close();
        }
    }
}
