package io.daybook.bookie.index;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import io.daybook.base.file.Directories;
import io.daybook.base.file.FileTrees;
import io.daybook.base.seam.DiskFullException;
import io.daybook.bookie.BookieException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.CompressionType;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Slice;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@link Rows} stored in RocksDB. The write-ahead log is disabled, so a crash may lose the most recent batches, each as
 * a whole. Startup restores them from the entry logs.
 *
 * <p>If RocksDB detects corruption, a marker file is created in the directory, and the next startup begins with an
 * empty database. Other failures, such as a full disk, too many open files or missing permissions, do not indicate
 * corruption and leave the database in place.
 */
final class RocksRows implements Rows {
    private static final Logger log = LoggerFactory.getLogger(RocksRows.class);

    /** The name of the marker file that is created when corruption is detected. */
    static final String DAMAGED_MARK = "DAYBOOK_DAMAGED";

    /**
     * The maximum number of open files. A higher limit has no benefit, because a bookie's index consists of few files.
     */
    static final int OPEN_FILES_MAX = 256;

    private static final int CLEAR_BATCH = 10_000;

    private final Path directory;
    private final LRUCache cache;
    private final Options options;
    private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
    private final ReadOptions readOptions = new ReadOptions().setVerifyChecksums(true);
    private final RocksDB db;
    // Checked before each call, because using a closed RocksDB handle crashes the JVM.
    private volatile boolean closed;

    private RocksRows(Path directory, LRUCache cache, Options options) throws RocksDBException {
        this.directory = directory;
        this.cache = cache;
        this.options = options;
        db = RocksDB.open(options, directory.toString());
    }

    /** Opens the database, or an empty one if it is damaged. {@code memory} limits its cache and write buffers. */
    static RocksRows open(Path directory, DataSize memory, int openFiles) {
        RocksLibrary.load();
        if (Files.exists(directory.resolve(DAMAGED_MARK))) {
            log.warn("the index in {} was marked as damaged; rebuilding it from the entry logs", directory);
            deleteAll(directory);
        }
        createDirectory(directory);
        try {
            return openOnce(directory, memory, openFiles);
        } catch (RocksDBException failure) {
            if (!isDamage(failure)) {
                throw unusable(directory, failure);
            }
            log.error("the index in {} is damaged; rebuilding it from the entry logs", directory, failure);
            deleteAll(directory);
            createDirectory(directory);
        }
        try {
            return openOnce(directory, memory, openFiles);
        } catch (RocksDBException failure) {
            throw unusable(directory, failure);
        }
    }

    private static BookieException.Refused unusable(Path directory, RocksDBException failure) {
        return new BookieException.Refused(
                "the index in %s cannot be opened: %s; check free space, permissions and the limit on open files, then start again (if the disk has lost the index, delete that directory to have it rebuilt from the entry logs)"
                        .formatted(directory, failure.getMessage()),
                failure);
    }

    /** Returns whether the database files are corrupt, as opposed to a problem with the disk or the environment. */
    private static boolean isDamage(RocksDBException failure) {
        Status status = failure.getStatus();
        if (status == null) {
            return false;
        }
        return switch (status.getCode()) {
            case Corruption, InvalidArgument, NotSupported -> true;
            // The Java binding has no constant for RocksDB's "path not found", which means that a required file is
            // missing.
            case IOError -> status.getSubCode() == Status.SubCode.Undefined;
            default -> false;
        };
    }

    /** Returns whether the disk is full. RocksDB then rejects all writes until it detects free space. */
    private static boolean isFull(RocksDBException failure) {
        Status status = failure.getStatus();
        return status != null && status.getSubCode() == Status.SubCode.NoSpace;
    }

    private static RocksRows openOnce(Path directory, DataSize memory, int openFiles) throws RocksDBException {
        LRUCache cache = new LRUCache(memory.bytes() / 2);
        BlockBasedTableConfig table = new BlockBasedTableConfig();
        table.setBlockCache(cache).setCacheIndexAndFilterBlocks(true);
        // Earlier releases have RocksDB 9, which cannot read the newer default after a rollback.
        table.setFormatVersion(6);
        Options options = new Options()
                .setCreateIfMissing(true)
                .setParanoidChecks(true)
                .setTableFormatConfig(table)
                // Two write buffers can exist at a time, so together they use half of the memory.
                .setWriteBufferSize(Math.max(1 << 20, memory.bytes() / 4))
                .setMaxWriteBufferNumber(2)
                .setCompressionType(CompressionType.NO_COMPRESSION)
                .setMaxOpenFiles(openFiles)
                .setMaxBackgroundJobs(2)
                // The default is 4 MiB, which a nearly full disk may not have.
                .setManifestPreallocationSize(64 << 10)
                .setKeepLogFileNum(2)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL);
        try {
            return new RocksRows(directory, cache, options);
        } catch (RocksDBException failure) {
            options.close();
            cache.close();
            throw failure;
        }
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        checkOpen();
        try {
            return db.get(readOptions, key);
        } catch (RocksDBException failure) {
            throw translateFailure(failure);
        }
    }

    @Override
    public Cursor cursor() {
        checkOpen();
        return new RocksCursor(db.newIterator(readOptions), List.of(), this::translateFailure);
    }

    @Override
    public Cursor cursor(byte[] from, byte[] to) {
        checkOpen();
        Slice lower = new Slice(from);
        Slice upper = new Slice(to);
        ReadOptions bounded =
                new ReadOptions(readOptions).setIterateLowerBound(lower).setIterateUpperBound(upper);
        return new RocksCursor(db.newIterator(bounded), List.of(bounded, lower, upper), this::translateFailure);
    }

    @Override
    public void write(List<Change> changes) {
        checkOpen();
        try (WriteBatch batch = new WriteBatch()) {
            for (Change change : changes) {
                if (change.value() == null) {
                    batch.delete(change.key());
                } else {
                    batch.put(change.key(), change.value());
                }
            }
            db.write(writeOptions, batch);
        } catch (RocksDBException failure) {
            throw translateFailure(failure);
        }
    }

    @Override
    public void sync() {
        checkOpen();
        try (FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
            db.flush(wait);
        } catch (RocksDBException failure) {
            throw translateFailure(failure);
        }
    }

    @Override
    public void clear() {
        List<Change> removals = new ArrayList<>();
        try (Cursor cursor = cursor()) {
            for (cursor.seek(new byte[0]); cursor.valid(); cursor.next()) {
                removals.add(new Change(cursor.key(), null));
                if (removals.size() == CLEAR_BATCH) {
                    write(removals);
                    removals.clear();
                }
            }
        }
        write(removals);
    }

    private void checkOpen() {
        Check.state(!closed, "the index in %s was used after it was closed", directory);
    }

    @Override
    public void close() {
        closed = true;
        try (FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
            db.flush(wait);
            db.closeE();
        } catch (RocksDBException failure) {
            log.warn(
                    "the index in {} did not close cleanly; the next start restores any missing rows",
                    directory,
                    failure);
        } finally {
            db.close();
            readOptions.close();
            writeOptions.close();
            options.close();
            cache.close();
        }
    }

    private BookieException translateFailure(RocksDBException failure) {
        if (!isDamage(failure)) {
            return new BookieException.Damaged(
                    "the index in %s cannot be used: %s; check free space, permissions and the limit on open files"
                            .formatted(directory, failure.getMessage()),
                    isFull(failure) ? new DiskFullException(String.valueOf(failure.getMessage()), failure) : failure);
        }
        try {
            Files.write(directory.resolve(DAMAGED_MARK), new byte[0]);
        } catch (IOException markFailure) {
            failure.addSuppressed(markFailure);
        }
        return new BookieException.Damaged(
                "the index in %s is damaged: %s; restart the bookie to rebuild it"
                        .formatted(directory, failure.getMessage()),
                failure);
    }

    private static void createDirectory(Path directory) {
        try {
            Directories.create(directory);
        } catch (IOException failure) {
            throw new BookieException.Refused(
                    "cannot create the index directory %s: %s".formatted(directory, failure.getMessage()), failure);
        }
    }

    private static void deleteAll(Path directory) {
        try {
            FileTrees.delete(directory);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
