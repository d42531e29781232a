package io.daybook.bookie.gc;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import java.time.Duration;

/**
 * The configuration of garbage collection, which frees the disk space of deleted ledgers on a bookie. It corresponds to
 * the section {@code bookie.gc} of the configuration file.
 *
 * @param every the interval between two garbage collections
 * @param absenceConfirmation how long a ledger without a tombstone must be missing from the metadata before it counts
 *     as deleted
 */
public record GcConfig(Duration every, Duration absenceConfirmation) {

    /** The default: a collection every 10 minutes, and a confirmation period of one hour. */
    public static final GcConfig DEFAULT = new GcConfig(Duration.ofMinutes(10), Duration.ofHours(1));

    /**
     * Validates the values.
     *
     * @throws IllegalArgumentException if {@code every} is not positive, or {@code absenceConfirmation} is negative
     */
    public GcConfig {
        Check.argument(!every.isNegative() && !every.isZero(), "gc.wait must be greater than 0");
        Check.argument(!absenceConfirmation.isNegative(), "gc.absence-confirmation must not be negative");
    }

    /**
     * Reads the configuration from a section of the configuration file.
     *
     * @param section the section {@code bookie.gc}, which also collects the problems with invalid values
     * @return the configuration, with defaults for the settings that are absent
     */
    public static GcConfig from(ConfigSection section) {
        return new GcConfig(
                section.duration("wait", DEFAULT.every, Duration.ofSeconds(1), Duration.ofDays(1)),
                section.duration(
                        "absence-confirmation", DEFAULT.absenceConfirmation, Duration.ZERO, Duration.ofDays(30)));
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link GcConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private Duration every;
        private Duration absenceConfirmation;

        private Builder(GcConfig from) {
            every = from.every;
            absenceConfirmation = from.absenceConfirmation;
        }

        /** Sets the interval between garbage collections. */
        public Builder every(Duration every) {
            this.every = every;
            return this;
        }

        /** Sets how long a ledger without a tombstone must be missing from metadata to count as deleted. */
        public Builder absenceConfirmation(Duration absenceConfirmation) {
            this.absenceConfirmation = absenceConfirmation;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public GcConfig build() {
            return new GcConfig(every, absenceConfirmation);
        }
    }
}
