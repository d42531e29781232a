package io.daybook.bookie.storage;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import io.daybook.bookie.disk.Layout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The entry storage settings of a bookie, from the section {@code bookie.storage} of the configuration file.
 *
 * @param directories the data directories, one per device; the first also holds the index
 * @param writeCache the total size of the write caches; a larger cache lets a flush sort more entries, and absorbs
 *     longer disk stalls
 * @param readCache the total size of the read caches
 * @param readAhead the maximum number of bytes prefetched for a sequential reader
 * @param indexCache the memory for the index, which covers RocksDB's cache and write buffers
 * @param fileSizeMax the size at which an entry log is closed
 * @param flushInterval the maximum time that an entry stays in the write cache, which limits journal replay at startup
 * @param openFiles the number of entry logs that each read loop keeps open; derived from the process's limit on open
 *     files, not read from the configuration file
 */
public record StorageConfig(
        List<Path> directories,
        DataSize writeCache,
        DataSize readCache,
        DataSize readAhead,
        DataSize indexCache,
        DataSize fileSizeMax,
        Duration flushInterval,
        int openFiles) {

    // The default per read loop.
    private static final int OPEN_FILES = 128;
    private static final DataSize INDEX_CACHE_MIN = DataSize.mebibytes(8);
    private static final DataSize INDEX_CACHE_MAX = DataSize.gibibytes(16);
    private static final DataSize FILE_SIZE_MAX = DataSize.gibibytes(1);
    private static final Duration FLUSH_INTERVAL = Duration.ofSeconds(60);

    // A read of this size costs little more than one of 64 KiB.
    private static final DataSize READ_AHEAD = DataSize.mebibytes(1);

    // The default shares of a bookie's memory. Requests and their buffers use the rest.
    private static final int WRITE_CACHE_PERCENT = 40;
    private static final int READ_CACHE_PERCENT = 15;
    private static final int INDEX_CACHE_PERCENT = 15;

    public StorageConfig {
        directories = List.copyOf(directories);
        Check.argument(!directories.isEmpty(), "at least one storage directory is required");
        Check.argument(
                readAhead.compareTo(readCache) <= 0,
                "read-ahead is %s but must fit into read-cache, %s",
                readAhead,
                readCache);
        Check.argument(!flushInterval.isNegative() && !flushInterval.isZero(), "flush-interval must be more than 0");
    }

    /**
     * Creates a configuration with the default number of open files.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public StorageConfig(
            List<Path> directories,
            DataSize writeCache,
            DataSize readCache,
            DataSize readAhead,
            DataSize indexCache,
            DataSize fileSizeMax,
            Duration flushInterval) {
        this(directories, writeCache, readCache, readAhead, indexCache, fileSizeMax, flushInterval, OPEN_FILES);
    }

    /** Returns a copy that keeps at most {@code max} files open per read loop. */
    public StorageConfig withOpenFiles(int max) {
        return toBuilder().openFiles(Math.min(max, openFiles)).build();
    }

    /**
     * Reads the configuration from {@code section}, with a default index cache of 64 MiB.
     *
     * @see #from(ConfigSection, Path, DataSize, DataSize, DataSize)
     */
    public static StorageConfig from(ConfigSection section, Path directory, DataSize writeCache, DataSize readCache) {
        return from(section, directory, writeCache, readCache, DataSize.mebibytes(64));
    }

    /**
     * Reads the configuration from {@code section}, to which invalid values are reported.
     *
     * @param section the section {@code bookie.storage}
     * @param directory the default data directory
     * @param writeCache the default size of the write cache
     * @param readCache the default size of the read cache
     * @param indexCache the default size of the index cache
     */
    public static StorageConfig from(
            ConfigSection section, Path directory, DataSize writeCache, DataSize readCache, DataSize indexCache) {
        List<Path> directories = section.paths("directories", List.of(directory));
        DataSize write = section.size("write-cache", writeCache, DataSize.mebibytes(1), DataSize.gibibytes(64));
        DataSize read = section.size("read-cache", readCache, DataSize.mebibytes(1), DataSize.gibibytes(64));
        DataSize ahead = section.size("read-ahead", READ_AHEAD, DataSize.kibibytes(64), DataSize.mebibytes(16));
        if (ahead.compareTo(read) > 0) {
            section.problem("read-ahead", "is %s but must fit into read-cache, %s".formatted(ahead, read));
            ahead = read;
        }
        long index = Math.max(INDEX_CACHE_MIN.bytes(), Math.min(indexCache.bytes(), INDEX_CACHE_MAX.bytes()));
        return new StorageConfig(
                directories.isEmpty() ? List.of(directory) : directories,
                write,
                read,
                ahead,
                section.size("index-cache", DataSize.bytes(index), INDEX_CACHE_MIN, INDEX_CACHE_MAX),
                section.size("file-size-max", FILE_SIZE_MAX, DataSize.mebibytes(1), DataSize.gibibytes(16)),
                section.duration("flush-interval", FLUSH_INTERVAL, Duration.ofMillis(100), Duration.ofHours(1)),
                OPEN_FILES);
    }

    /** Returns a copy with the given data directories. */
    public StorageConfig with(List<Path> others) {
        return toBuilder().directories(others).build();
    }

    /** Returns the directories of the entry logs. */
    List<Path> entryDirectories() {
        return directories.stream()
                .map(directory -> new Layout(directory, directory).entries())
                .toList();
    }

    /** Returns the directory of the index. */
    public Path indexDirectory() {
        return new Layout(directories.get(0), directories.get(0)).index();
    }

    /**
     * Returns a builder that starts from the defaults.
     *
     * @param directories the data directories, at least one
     * @param memory the memory of the whole bookie, from which the default cache sizes are derived
     * @throws IllegalArgumentException if there is no directory
     */
    public static Builder builder(List<Path> directories, DataSize memory) {
        return new StorageConfig(
                        directories,
                        share(memory, WRITE_CACHE_PERCENT),
                        share(memory, READ_CACHE_PERCENT),
                        READ_AHEAD,
                        share(memory, INDEX_CACHE_PERCENT),
                        FILE_SIZE_MAX,
                        FLUSH_INTERVAL,
                        OPEN_FILES)
                .toBuilder();
    }

    private static DataSize share(DataSize memory, int percent) {
        return DataSize.bytes(Math.max(memory.bytes() / 100 * percent, 1 << 20));
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link StorageConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private List<Path> directories;
        private DataSize writeCache;
        private DataSize readCache;
        private DataSize readAhead;
        private DataSize indexCache;
        private DataSize fileSizeMax;
        private Duration flushInterval;
        private int openFiles;

        private Builder(StorageConfig from) {
            directories = from.directories;
            writeCache = from.writeCache;
            readCache = from.readCache;
            readAhead = from.readAhead;
            indexCache = from.indexCache;
            fileSizeMax = from.fileSizeMax;
            flushInterval = from.flushInterval;
            openFiles = from.openFiles;
        }

        /** Sets the data directories, one per device; the first also holds the index. */
        public Builder directories(List<Path> directories) {
            this.directories = List.copyOf(directories);
            return this;
        }

        /** Sets the total size of the write caches. */
        public Builder writeCache(DataSize writeCache) {
            this.writeCache = writeCache;
            return this;
        }

        /** Sets the total size of the read caches. */
        public Builder readCache(DataSize readCache) {
            this.readCache = readCache;
            return this;
        }

        /** Sets the maximum number of bytes prefetched for a sequential reader. */
        public Builder readAhead(DataSize readAhead) {
            this.readAhead = readAhead;
            return this;
        }

        /** Sets the memory of the index. */
        public Builder indexCache(DataSize indexCache) {
            this.indexCache = indexCache;
            return this;
        }

        /** Sets the size at which an entry log is closed. */
        public Builder fileSizeMax(DataSize fileSizeMax) {
            this.fileSizeMax = fileSizeMax;
            return this;
        }

        /** Sets how long an entry may stay in the write cache. */
        public Builder flushInterval(Duration flushInterval) {
            this.flushInterval = flushInterval;
            return this;
        }

        /** Sets the number of entry logs that each read loop keeps open. */
        public Builder openFiles(int openFiles) {
            this.openFiles = openFiles;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range, or the read-ahead exceeds the read cache
         */
        public StorageConfig build() {
            return new StorageConfig(
                    directories, writeCache, readCache, readAhead, indexCache, fileSizeMax, flushInterval, openFiles);
        }
    }
}
