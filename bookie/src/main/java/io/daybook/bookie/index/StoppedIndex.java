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

/**
 * The index of a stopped bookie, opened read-only for offline tools. Even a damaged index is left unchanged. Not
 * thread-safe.
 */
public final class StoppedIndex implements AutoCloseable {
    private static final int PAGE_LEDGERS = 10_000;

    private final ReadOnlyRows rows;
    private final EntryIndex index;

    private StoppedIndex(ReadOnlyRows rows) {
        this.rows = rows;
        this.index = new EntryIndex(rows);
    }

    /**
     * Opens the index. This method blocks.
     *
     * @throws BookieException.Damaged if the index cannot be read
     */
    public static StoppedIndex open(Path directory) {
        if (Files.exists(directory.resolve(RocksRows.DAMAGED_MARK))) {
            throw new BookieException.Damaged(
                    "the index in %s is marked as damaged; the next start rebuilds it".formatted(directory), null);
        }
        RocksLibrary.load();
        Options options = new Options().setParanoidChecks(true);
        // Otherwise RocksDB would write a log file into the directory.
        options.setLogger(new NoLog(options));
        try {
            StoppedIndex opened = new StoppedIndex(new ReadOnlyRows(directory, options));
            if (opened.index.outdated()) {
                opened.close();
                throw new BookieException.Damaged(
                        "the index in %s is of an earlier version; the next start rebuilds it".formatted(directory),
                        null);
            }
            return opened;
        } catch (RocksDBException failure) {
            options.close();
            throw damaged(directory, failure);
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
        for (long[] page = index.ledgers(last, PAGE_LEDGERS, note -> true); page.length > 0; ) {
            Arrays.stream(page).forEach(ledgers::add);
            last = page[page.length - 1];
            page = page.length < PAGE_LEDGERS ? new long[0] : index.ledgers(last, PAGE_LEDGERS, note -> true);
        }
        return ledgers;
    }

    @Override
    public void close() {
        rows.close();
    }

    private static BookieException.Damaged damaged(Path directory, RocksDBException failure) {
        return new BookieException.Damaged(
                "the index in %s cannot be read: %s; if it is damaged, the next start rebuilds it"
                        .formatted(directory, failure.getMessage()),
                failure);
    }

    private static final class NoLog extends Logger {
        NoLog(Options options) {
            super(options.setInfoLogLevel(InfoLogLevel.FATAL_LEVEL));
        }

        @Override
        protected void log(InfoLogLevel level, String message) {}
    }

    private static final class ReadOnlyRows implements Rows {
        private final Path directory;
        private final Options options;
        private final ReadOptions readOptions = new ReadOptions().setVerifyChecksums(true);
        private final RocksDB db;

        ReadOnlyRows(Path directory, Options options) throws RocksDBException {
            this.directory = directory;
            this.options = options;
            this.db = RocksDB.openReadOnly(options, directory.toString());
        }

        @Override
        public byte @Nullable [] get(byte[] key) {
            try {
                return db.get(readOptions, key);
            } catch (RocksDBException failure) {
                throw damaged(directory, failure);
            }
        }

        @Override
        public Cursor cursor() {
            return new RocksCursor(db.newIterator(readOptions), List.of(), failure -> damaged(directory, failure));
        }

        @Override
        public void write(List<Change> changes) {
            throw new UnsupportedOperationException("the index in " + directory + " is read-only");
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
            readOptions.close();
            options.close();
        }
    }
}
