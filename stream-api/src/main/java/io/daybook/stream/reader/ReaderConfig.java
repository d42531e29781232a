package io.daybook.stream.reader;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import java.time.Duration;
import java.util.Objects;

/**
 * How this process reads streams.
 *
 * @param readAheadSize bytes of batches kept ready per reader
 * @param readAheadEntries batches kept ready per reader; a bound on objects, while the bytes are what is meant to limit
 * @param pollTimeout how long a bookie may hold a question for the next entry
 * @param refreshInterval how often the record is read again while no segment holds the next offset
 * @param stallCheck after so long without progress a reader looks whether it has missed something
 * @param stallLimit so many fruitless checks make a stalled reader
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
        Objects.requireNonNull(readAheadSize, "the read-ahead size is missing");
        Check.argument(stallLimit >= 0, "a reader cannot check %s times", stallLimit);
        pollTimeout = checked(pollTimeout);
        refreshInterval = checked(refreshInterval);
        stallCheck = checked(stallCheck);
    }

    /** Less than a millisecond counts as one. */
    private static Duration checked(Duration time) {
        Check.argument(
                !time.isNegative() && time.compareTo(LONGEST) <= 0, "a time of %s is outside 0 to 100 years", time);
        return time.compareTo(SHORTEST) < 0 ? SHORTEST : time;
    }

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
