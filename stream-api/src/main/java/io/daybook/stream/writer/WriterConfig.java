package io.daybook.stream.writer;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.base.error.Check;
import io.daybook.stream.metadata.UpkeepMutations;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings of all stream writers of one direct client.
 *
 * @param targetBatchSize the size at which a batch is sent even while others are in flight
 * @param linger how long a smaller batch waits for more records while others are in flight; with zero, it waits for
 *     their acknowledgement
 * @param inflightBatchesMin the number of batches in flight below which the next one is sent immediately
 * @param inflightBatchesMax the maximum number of batches in flight per stream; see {@link Builder#inflightBatchesMax}
 * @param inflightSizeMax the maximum number of bytes in flight per stream
 * @param queueSizeMax the maximum size of the unsent appends per stream
 * @param recoveryTimeout how long a new owner tries to recover the segments of the previous one
 * @param repairGiveUp how long a writer tries to continue after its ledger has failed
 * @param fencedDeleteDelay how long the ledgers of a fenced writer are kept before they may be deleted
 * @param readGrace how long other unused ledgers are kept, so that readers can finish with them
 * @param ownerLease how long an owner may continue without contact to the metadata store; at most a sixth of
 *     {@code fencedDeleteDelay}, or 1 s if that is longer
 */
public record WriterConfig(
        DataSize targetBatchSize,
        Duration linger,
        int inflightBatchesMin,
        int inflightBatchesMax,
        DataSize inflightSizeMax,
        DataSize queueSizeMax,
        Duration recoveryTimeout,
        Duration repairGiveUp,
        Duration fencedDeleteDelay,
        Duration readGrace,
        Duration ownerLease) {

    private static final Duration DURATION_MAX = Duration.ofDays(36_500);
    private static final Duration JANITOR_INTERVAL_MIN = Duration.ofSeconds(1);
    private static final Duration JANITOR_INTERVAL_MAX = Duration.ofMinutes(1);
    private static final Duration LEASE_MIN = Duration.ofSeconds(1);
    // The number of owner leases that fit into the fenced delete delay. Safety requires two; the other four are a
    // margin for clock skew.
    private static final int LEASES_PER_DELETE_DELAY = 6;

    /** The default settings. */
    public static final WriterConfig DEFAULT = new WriterConfig(
            DataSize.kibibytes(128),
            Duration.ZERO,
            2,
            64,
            DataSize.mebibytes(32),
            DataSize.mebibytes(64),
            Duration.ofSeconds(60),
            Duration.ofSeconds(60),
            Duration.ofMinutes(60),
            Duration.ofMinutes(5),
            longestLease(Duration.ofMinutes(60)));

    public WriterConfig {
        Check.argument(
                inflightBatchesMin >= 1 && inflightBatchesMin <= inflightBatchesMax,
                "%s to %s is not a valid range of batches in flight",
                inflightBatchesMin,
                inflightBatchesMax);
        Check.argument(inflightSizeMax.bytes() >= 1, "the size in flight must be positive, but is %s", inflightSizeMax);
        Objects.requireNonNull(targetBatchSize, "targetBatchSize must not be null");
        Objects.requireNonNull(queueSizeMax, "queueSizeMax must not be null");
        for (Duration time : List.of(linger, recoveryTimeout, repairGiveUp, fencedDeleteDelay, readGrace, ownerLease)) {
            Check.argument(
                    !time.isNegative() && time.compareTo(DURATION_MAX) <= 0,
                    "a duration of %s is outside 0 to 100 years",
                    time);
        }
    }

    private static Duration longestLease(Duration fencedDeleteDelay) {
        Duration lease = fencedDeleteDelay.dividedBy(LEASES_PER_DELETE_DELAY);
        return lease.compareTo(LEASE_MIN) < 0 ? LEASE_MIN : lease;
    }

    /**
     * Creates a configuration with the longest owner lease that {@code fencedDeleteDelay} allows.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public WriterConfig(
            DataSize targetBatchSize,
            Duration linger,
            int inflightBatchesMin,
            int inflightBatchesMax,
            DataSize inflightSizeMax,
            DataSize queueSizeMax,
            Duration recoveryTimeout,
            Duration repairGiveUp,
            Duration fencedDeleteDelay,
            Duration readGrace) {
        this(
                targetBatchSize,
                linger,
                inflightBatchesMin,
                inflightBatchesMax,
                inflightSizeMax,
                queueSizeMax,
                recoveryTimeout,
                repairGiveUp,
                fencedDeleteDelay,
                readGrace,
                longestLease(fencedDeleteDelay));
    }

    /**
     * Reads the settings from a configuration.
     *
     * @param section the section {@code client.stream}; invalid values are recorded there as problems
     * @return the settings
     */
    public static WriterConfig from(ConfigSection section) {
        Duration ms = Duration.ofMillis(1);
        Duration year = Duration.ofDays(365);
        DataSize kib = DataSize.kibibytes(1);
        Duration fenced = section.duration("fenced-delete-delay", DEFAULT.fencedDeleteDelay, ms, year);
        Duration longest = longestLease(fenced);
        Duration lease = section.duration("owner-lease", longest, LEASE_MIN, year);
        if (lease.compareTo(longest) > 0) {
            section.problem(
                    "owner-lease",
                    "is %s but must be at most a sixth of fenced-delete-delay, %s"
                            .formatted(Durations.format(lease), Durations.format(fenced)));
            lease = longest;
        }
        return new WriterConfig(
                section.size("target-batch-size", DEFAULT.targetBatchSize, kib, DataSize.mebibytes(4)),
                section.duration("linger", DEFAULT.linger, Duration.ZERO, Duration.ofSeconds(10)),
                DEFAULT.inflightBatchesMin,
                DEFAULT.inflightBatchesMax,
                DEFAULT.inflightSizeMax,
                section.size("queue-size-max", DEFAULT.queueSizeMax, kib, DataSize.gibibytes(1)),
                section.duration("recovery-timeout", DEFAULT.recoveryTimeout, ms, year),
                section.duration("repair-give-up", DEFAULT.repairGiveUp, ms, year),
                fenced,
                section.duration("read-grace", DEFAULT.readGrace, Duration.ZERO, year),
                lease);
    }

    /** Returns the metadata mutations that need no owner, configured with the delays of these settings. */
    public UpkeepMutations upkeep() {
        return new UpkeepMutations(fencedDeleteDelay.toMillis(), readGrace.toMillis());
    }

    /**
     * Returns how often a janitor checks for ledgers to delete: the read grace, limited to between one second and one
     * minute.
     */
    public Duration upkeepInterval() {
        Duration interval = readGrace.compareTo(JANITOR_INTERVAL_MIN) < 0 ? JANITOR_INTERVAL_MIN : readGrace;
        return interval.compareTo(JANITOR_INTERVAL_MAX) > 0 ? JANITOR_INTERVAL_MAX : interval;
    }

    /**
     * Sets the maximum size of the unsent appends per stream.
     *
     * @param next the size
     * @return a copy of these settings with that value
     */
    public WriterConfig withQueueSizeMax(DataSize next) {
        // Bypasses the builder's setter, which rejects a size of zero that this method has always accepted.
        Builder builder = toBuilder();
        builder.queueSizeMax = next;
        return builder.build();
    }

    /**
     * Sets how long a writer tries to continue after its ledger has failed.
     *
     * @param next the timeout
     * @return a copy of these settings with that value
     * @throws IllegalArgumentException if {@code next} is negative
     */
    public WriterConfig withRepairGiveUp(Duration next) {
        return toBuilder().repairGiveUp(next).build();
    }

    /**
     * Sets how long a new owner tries to recover the segments of the previous one.
     *
     * @param next the timeout
     * @return a copy of these settings with that value
     * @throws IllegalArgumentException if {@code next} is negative
     */
    public WriterConfig withRecoveryTimeout(Duration next) {
        return toBuilder().recoveryTimeout(next).build();
    }

    /**
     * Sets how long the ledgers of a fenced writer are kept. If this changes the delay, the owner lease becomes the
     * longest that the new delay allows.
     *
     * @param next the delay
     * @return a copy of these settings with that value
     * @throws IllegalArgumentException if {@code next} is negative
     */
    public WriterConfig withFencedDeleteDelay(Duration next) {
        return toBuilder().fencedDeleteDelay(next).build();
    }

    /**
     * Sets how long unused ledgers are kept for readers.
     *
     * @param next the time
     * @return a copy of these settings with that value
     * @throws IllegalArgumentException if {@code next} is negative
     */
    public WriterConfig withReadGrace(Duration next) {
        return toBuilder().readGrace(next).build();
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link WriterConfig}. The setters and {@link #build} reject invalid values. Not thread-safe. */
    public static final class Builder {
        private DataSize targetBatchSize;
        private Duration linger;
        private int inflightBatchesMin;
        private int inflightBatchesMax;
        private DataSize inflightSizeMax;
        private DataSize queueSizeMax;
        private Duration recoveryTimeout;
        private Duration repairGiveUp;
        private Duration fencedDeleteDelay;
        private Duration readGrace;
        private @Nullable Duration ownerLease;
        private final WriterConfig base;

        private Builder(WriterConfig from) {
            targetBatchSize = from.targetBatchSize;
            linger = from.linger;
            inflightBatchesMin = from.inflightBatchesMin;
            inflightBatchesMax = from.inflightBatchesMax;
            inflightSizeMax = from.inflightSizeMax;
            queueSizeMax = from.queueSizeMax;
            recoveryTimeout = from.recoveryTimeout;
            repairGiveUp = from.repairGiveUp;
            fencedDeleteDelay = from.fencedDeleteDelay;
            readGrace = from.readGrace;
            base = from;
        }

        /**
         * Sets the size at which a batch is sent even while others are in flight.
         *
         * @param targetBatchSize the size
         * @return this builder
         */
        public Builder targetBatchSize(DataSize targetBatchSize) {
            this.targetBatchSize = Objects.requireNonNull(targetBatchSize, "targetBatchSize must not be null");
            return this;
        }

        /**
         * Sets how long a smaller batch waits for more records.
         *
         * @param linger the time; with zero, the batch waits for the batches in flight
         * @return this builder
         */
        public Builder linger(Duration linger) {
            this.linger = Check.notNegative("linger", linger);
            return this;
        }

        /**
         * Sets the number of batches in flight below which the next one is sent immediately.
         *
         * @param inflightBatchesMin the number, at least 1
         * @return this builder
         */
        public Builder inflightBatchesMin(int inflightBatchesMin) {
            this.inflightBatchesMin = inflightBatchesMin;
            return this;
        }

        /**
         * Sets the maximum number of batches in flight per stream. A striped stream also has at most 1,024 divided by
         * its ensemble size, so that it can be recovered without a spare bookie.
         *
         * @param inflightBatchesMax the number
         * @return this builder
         */
        public Builder inflightBatchesMax(int inflightBatchesMax) {
            this.inflightBatchesMax = inflightBatchesMax;
            return this;
        }

        /**
         * Sets the maximum number of bytes in flight per stream.
         *
         * @param inflightSizeMax the size
         * @return this builder
         */
        public Builder inflightSizeMax(DataSize inflightSizeMax) {
            this.inflightSizeMax = Objects.requireNonNull(inflightSizeMax, "inflightSizeMax must not be null");
            return this;
        }

        /**
         * Sets the maximum size of the unsent appends per stream.
         *
         * @param queueSizeMax a positive size
         * @return this builder
         */
        public Builder queueSizeMax(DataSize queueSizeMax) {
            Objects.requireNonNull(queueSizeMax, "queueSizeMax must not be null");
            Check.argument(queueSizeMax.bytes() > 0, "queueSizeMax must be positive, but is %s", queueSizeMax);
            this.queueSizeMax = queueSizeMax;
            return this;
        }

        /**
         * Sets how long a new owner tries to recover the segments of the previous one.
         *
         * @param recoveryTimeout the timeout
         * @return this builder
         */
        public Builder recoveryTimeout(Duration recoveryTimeout) {
            this.recoveryTimeout = Check.notNegative("recoveryTimeout", recoveryTimeout);
            return this;
        }

        /**
         * Sets how long a writer tries to continue after its ledger has failed.
         *
         * @param repairGiveUp the timeout
         * @return this builder
         */
        public Builder repairGiveUp(Duration repairGiveUp) {
            this.repairGiveUp = Check.notNegative("repairGiveUp", repairGiveUp);
            return this;
        }

        /**
         * Sets how long the ledgers of a fenced writer are kept. If this changes the delay and {@link #ownerLease} is
         * not called, the lease becomes the longest that the new delay allows.
         *
         * @param fencedDeleteDelay the delay
         * @return this builder
         */
        public Builder fencedDeleteDelay(Duration fencedDeleteDelay) {
            this.fencedDeleteDelay = Check.notNegative("fencedDeleteDelay", fencedDeleteDelay);
            return this;
        }

        /**
         * Sets how long other unused ledgers are kept for readers.
         *
         * @param readGrace the time
         * @return this builder
         */
        public Builder readGrace(Duration readGrace) {
            this.readGrace = Check.notNegative("readGrace", readGrace);
            return this;
        }

        /**
         * Sets how long an owner may continue without contact to the metadata store.
         *
         * @param ownerLease the time; keep it within a sixth of the fenced delete delay, or 1 s if that is longer
         * @return this builder
         */
        public Builder ownerLease(Duration ownerLease) {
            this.ownerLease = Check.positive("ownerLease", ownerLease);
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public WriterConfig build() {
            return new WriterConfig(
                    targetBatchSize,
                    linger,
                    inflightBatchesMin,
                    inflightBatchesMax,
                    inflightSizeMax,
                    queueSizeMax,
                    recoveryTimeout,
                    repairGiveUp,
                    fencedDeleteDelay,
                    readGrace,
                    lease());
        }

        private Duration lease() {
            if (ownerLease != null) {
                return ownerLease;
            }
            return fencedDeleteDelay.equals(base.fencedDeleteDelay) ? base.ownerLease : longestLease(fencedDeleteDelay);
        }
    }
}
