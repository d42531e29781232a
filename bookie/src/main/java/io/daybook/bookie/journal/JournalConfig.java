package io.daybook.bookie.journal;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import io.daybook.base.file.Directories;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The journal settings of a bookie, from the section {@code bookie.journal} of the configuration file.
 *
 * @param directory the directory of the first journal, preferably on a dedicated device
 * @param fileSizeMax the maximum size of a journal file; the first files are smaller, so that a lightly used bookie
 *     needs little space
 * @param groupSizeMax the maximum number of bytes written with one sync; a larger record is written alone
 * @param queueSizeMax the maximum number of bytes waiting to be written; further appends are rejected
 * @param direct whether to bypass the page cache where the file system allows it
 * @param moreDirectories the directories of additional journals, which have the same settings
 */
public record JournalConfig(
        Path directory,
        DataSize fileSizeMax,
        DataSize groupSizeMax,
        DataSize queueSizeMax,
        boolean direct,
        List<Path> moreDirectories) {

    /** The maximum size of an entry in the journal. */
    public static final DataSize RECORD_SIZE_MAX = DataSize.bytes(JournalFormat.PAYLOAD_MAX);

    public JournalConfig {
        moreDirectories = List.copyOf(moreDirectories);
        Check.argument(
                fileSizeMax.bytes() >= 64 << 10 && fileSizeMax.bytes() <= 8L << 30,
                "file-size-max is %s but must be between 64KiB and 8GiB",
                fileSizeMax);
        Check.argument(
                groupSizeMax.bytes() >= JournalFormat.BLOCK && groupSizeMax.bytes() <= 16 << 20,
                "group-size-max is %s but must be between 4KiB and 16MiB",
                groupSizeMax);
        Check.argument(
                queueSizeMax.compareTo(groupSizeMax) >= 0,
                "queue-size-max is %s but must be at least group-size-max, %s",
                queueSizeMax,
                groupSizeMax);
    }

    /**
     * Creates a configuration with a single journal.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public JournalConfig(
            Path directory, DataSize fileSizeMax, DataSize groupSizeMax, DataSize queueSizeMax, boolean direct) {
        this(directory, fileSizeMax, groupSizeMax, queueSizeMax, direct, List.of());
    }

    /** Returns a copy with the given journal directories, of which there must be at least one. */
    public JournalConfig with(List<Path> directories) {
        return new JournalConfig(
                directories.get(0),
                fileSizeMax,
                groupSizeMax,
                queueSizeMax,
                direct,
                directories.subList(1, directories.size()));
    }

    /** Returns a copy with the given maximum file size. */
    public JournalConfig withFileSizeMax(DataSize size) {
        return new JournalConfig(directory, size, groupSizeMax, queueSizeMax, direct, moreDirectories);
    }

    /** Returns a copy with the given maximum queue size. */
    public JournalConfig withQueueSizeMax(DataSize size) {
        return new JournalConfig(directory, fileSizeMax, groupSizeMax, size, direct, moreDirectories);
    }

    /** Returns the directories of all journals. */
    public List<Path> directories() {
        List<Path> all = new ArrayList<>(List.of(directory));
        all.addAll(moreDirectories);
        return all;
    }

    /** Returns a separate single-journal configuration for each directory. */
    public List<JournalConfig> each() {
        return directories().stream().map(path -> with(List.of(path))).toList();
    }

    /** Returns the default configuration, with one journal in {@code directory}. */
    public static JournalConfig in(Path directory) {
        return new JournalConfig(
                directory, DataSize.mebibytes(512), DataSize.kibibytes(512), DataSize.mebibytes(64), true, List.of());
    }

    /**
     * Reads the configuration from {@code section}, to which invalid values are reported.
     *
     * @param section the section {@code bookie.journal}
     * @param defaultDirectory the journal directory to use if the section names none
     */
    public static JournalConfig from(ConfigSection section, Path defaultDirectory) {
        JournalConfig defaults = in(defaultDirectory);
        DataSize group = section.size(
                "group-size-max", defaults.groupSizeMax(), DataSize.bytes(JournalFormat.BLOCK), DataSize.mebibytes(16));
        DataSize queue =
                section.size("queue-size-max", defaults.queueSizeMax(), DataSize.kibibytes(64), DataSize.gibibytes(4));
        if (queue.compareTo(group) < 0) {
            section.problem("queue-size-max", "is %s but must be at least group-size-max, %s".formatted(queue, group));
            queue = group;
        }
        List<Path> directories = Directories.resolveCommas(section.paths("directory", List.of(defaultDirectory)));
        return new JournalConfig(
                        defaultDirectory,
                        section.size(
                                "file-size-max", defaults.fileSizeMax(), DataSize.mebibytes(16), DataSize.gibibytes(8)),
                        group,
                        queue,
                        section.bool("direct", defaults.direct()),
                        List.of())
                .with(directories.isEmpty() ? List.of(defaultDirectory) : directories);
    }

    /** Returns a builder that starts from the defaults, with one journal in {@code directory}. */
    public static Builder builder(Path directory) {
        return in(directory).toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link JournalConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private Path directory;
        private DataSize fileSizeMax;
        private DataSize groupSizeMax;
        private DataSize queueSizeMax;
        private boolean direct;
        private List<Path> moreDirectories;

        private Builder(JournalConfig from) {
            directory = from.directory;
            fileSizeMax = from.fileSizeMax;
            groupSizeMax = from.groupSizeMax;
            queueSizeMax = from.queueSizeMax;
            direct = from.direct;
            moreDirectories = from.moreDirectories;
        }

        /** Sets the directory of the first journal. */
        public Builder directory(Path directory) {
            this.directory = directory;
            return this;
        }

        /** Sets the maximum size of a journal file. */
        public Builder fileSizeMax(DataSize fileSizeMax) {
            this.fileSizeMax = fileSizeMax;
            return this;
        }

        /** Sets the maximum number of bytes written with one sync. */
        public Builder groupSizeMax(DataSize groupSizeMax) {
            this.groupSizeMax = groupSizeMax;
            return this;
        }

        /** Sets the maximum number of bytes waiting to be written. */
        public Builder queueSizeMax(DataSize queueSizeMax) {
            this.queueSizeMax = queueSizeMax;
            return this;
        }

        /** Sets whether to bypass the page cache where the file system allows it. */
        public Builder direct(boolean direct) {
            this.direct = direct;
            return this;
        }

        /** Sets the directories of additional journals. */
        public Builder moreDirectories(List<Path> moreDirectories) {
            this.moreDirectories = List.copyOf(moreDirectories);
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public JournalConfig build() {
            return new JournalConfig(directory, fileSizeMax, groupSizeMax, queueSizeMax, direct, moreDirectories);
        }
    }
}
