package io.daybook.stream.reader;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import java.time.Duration;
import java.util.Objects;

/**
 * The settings of the stream readers of a client. Durations below one millisecond are rounded up to one.
 *
 * @param readAheadSize the maximum number of bytes prefetched per reader
 * @param readAheadEntries the maximum number of batches prefetched per reader; this limits the number of objects when
 *     batches are small
 * @param pollTimeout how long a bookie may hold a long poll for the next entry
 * @param refreshInterval how often the stream's metadata is reread while no segment contains the next offset
 * @param stallCheck how long a reader waits without progress before it checks for missed changes
 * @param stallLimit the number of unsuccessful checks after which a read fails as stalled
 */
public record ReaderConfig(
        DataSize readAheadSize,
        int readAheadEntries,
        Duration pollTimeout,
        Duration refreshInterval,
        Duration stallCheck,
        int stallLimit) {

    private static final Duration SHORTEST = Duration.ofMillis(1);
    private static final Duration LONGEST = Duration.ofDays(36_500);

    public static final ReaderConfig DEFAULT = new ReaderConfig(
            DataSize.mebibytes(8), 4_000, Duration.ofSeconds(10), Duration.ofSeconds(5), Duration.ofSeconds(15), 5);

    public ReaderConfig {
        Objects.requireNonNull(readAheadSize, "readAheadSize must not be null");
        Check.argument(stallLimit >= 0, "stallLimit must not be negative, but is %s", stallLimit);
        pollTimeout = checked(pollTimeout);
        refreshInterval = checked(refreshInterval);
        stallCheck = checked(stallCheck);
    }

    /** Checks the range of a duration, and rounds it up to one millisecond. */
    private static Duration checked(Duration time) {
        Check.argument(
                !time.isNegative() && time.compareTo(LONGEST) <= 0,
                "a duration must be between 0 and 100 years, but is %s",
                time);
        return time.compareTo(SHORTEST) < 0 ? SHORTEST : time;
    }

    /**
     * Returns a copy with a different read-ahead size.
     *
     * @param next the maximum number of bytes prefetched per reader
     */
    public ReaderConfig withReadAheadSize(DataSize next) {
        return new ReaderConfig(next, readAheadEntries, pollTimeout, refreshInterval, stallCheck, stallLimit);
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link ReaderConfig}. The setters and {@link #build} reject invalid values. Not thread-safe. */
    public static final class Builder {
        private DataSize readAheadSize;
        private int readAheadEntries;
        private Duration pollTimeout;
        private Duration refreshInterval;
        private Duration stallCheck;
        private int stallLimit;

        private Builder(ReaderConfig from) {
            readAheadSize = from.readAheadSize;
            readAheadEntries = from.readAheadEntries;
            pollTimeout = from.pollTimeout;
            refreshInterval = from.refreshInterval;
            stallCheck = from.stallCheck;
            stallLimit = from.stallLimit;
        }

        /** Sets the maximum number of bytes prefetched per reader. */
        public Builder readAheadSize(DataSize readAheadSize) {
            this.readAheadSize = Objects.requireNonNull(readAheadSize, "readAheadSize must not be null");
            return this;
        }

        /** Sets the maximum number of batches prefetched per reader. */
        public Builder readAheadEntries(int readAheadEntries) {
            Check.argument(readAheadEntries > 0, "readAheadEntries must be positive, but is %d", readAheadEntries);
            this.readAheadEntries = readAheadEntries;
            return this;
        }

        /** Sets how long a bookie may hold a long poll. */
        public Builder pollTimeout(Duration pollTimeout) {
            this.pollTimeout = Check.notNegative("pollTimeout", pollTimeout);
            return this;
        }

        /** Sets how often the stream's metadata is reread while no segment has the next offset. */
        public Builder refreshInterval(Duration refreshInterval) {
            this.refreshInterval = Check.notNegative("refreshInterval", refreshInterval);
            return this;
        }

        /** Sets how long a reader waits without progress before it checks for missed changes. */
        public Builder stallCheck(Duration stallCheck) {
            this.stallCheck = Check.notNegative("stallCheck", stallCheck);
            return this;
        }

        /** Sets the number of unsuccessful checks after which a reader counts as stalled. */
        public Builder stallLimit(int stallLimit) {
            this.stallLimit = stallLimit;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public ReaderConfig build() {
            return new ReaderConfig(
                    readAheadSize, readAheadEntries, pollTimeout, refreshInterval, stallCheck, stallLimit);
        }
    }
}
