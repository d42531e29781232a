package io.daybook.bookie.repair;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import java.time.Duration;

/**
 * The configuration of auto-recovery, which re-replicates ledgers that have lost copies. It corresponds to the section
 * {@code bookie.repair} of the configuration file.
 *
 * @param enabled whether this bookie repairs ledgers and can be elected as the auditor
 * @param lostAfter how long a bookie may be down before its ledgers are re-replicated. The first auditor stores its
 *     value in the cluster's metadata, and the stored value applies from then on.
 * @param copyRate the maximum number of bytes that this bookie copies per second
 * @param spread whether copies that share a zone or rack are moved to other zones or racks, if any are available. It
 *     takes effect while this bookie is the auditor. The old bookie drops a moved copy during garbage collection.
 */
public record RepairConfig(boolean enabled, Duration lostAfter, DataSize copyRate, boolean spread) {

    /**
     * The default is long enough for a machine to reboot, and short enough that a second copy is rarely lost in that
     * time.
     */
    private static final Duration LOST_AFTER = Duration.ofMinutes(5);

    /** The maximum value of {@link #lostAfter}. */
    public static final Duration LOST_AFTER_MAX = Duration.ofDays(30);

    /**
     * The default: repair is enabled, a bookie is lost after 5 minutes, the copy rate is 32 MiB/s, and copies are not
     * spread.
     */
    public static final RepairConfig DEFAULT = new RepairConfig(true, LOST_AFTER, DataSize.mebibytes(32), false);

    /**
     * Validates the values.
     *
     * @throws IllegalArgumentException if {@code lostAfter} is negative or longer than 30 days, or {@code copyRate} is
     *     not positive
     */
    public RepairConfig {
        Check.argument(
                !lostAfter.isNegative() && lostAfter.compareTo(LOST_AFTER_MAX) <= 0,
                "lost-after is %s but must be between 0 and 30 days",
                lostAfter);
        Check.argument(copyRate.bytes() > 0, "copy-rate is %s but must be greater than 0", copyRate);
    }

    /**
     * Creates a configuration that does not move copies to spread them better.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public RepairConfig(boolean enabled, Duration lostAfter, DataSize copyRate) {
        this(enabled, lostAfter, copyRate, DEFAULT.spread);
    }

    /**
     * Reads the configuration from a section of the configuration file.
     *
     * @param section the section {@code bookie.repair}, which also collects the problems with invalid values
     * @return the configuration, with defaults for the settings that are absent
     */
    public static RepairConfig from(ConfigSection section) {
        return new RepairConfig(
                section.bool("enabled", DEFAULT.enabled),
                section.duration("lost-after", LOST_AFTER, Duration.ZERO, LOST_AFTER_MAX),
                section.size("copy-rate", DEFAULT.copyRate, DataSize.kibibytes(64), DataSize.gibibytes(16)),
                section.bool("spread", DEFAULT.spread));
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link RepairConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private boolean enabled;
        private Duration lostAfter;
        private DataSize copyRate;
        private boolean spread;

        private Builder(RepairConfig from) {
            enabled = from.enabled;
            lostAfter = from.lostAfter;
            copyRate = from.copyRate;
            spread = from.spread;
        }

        /** Sets whether the bookie takes part in repairs. */
        public Builder enabled(boolean enabled) {
            this.enabled = enabled;
            return this;
        }

        /** Sets how long a bookie may be unavailable before its copies are replaced. */
        public Builder lostAfter(Duration lostAfter) {
            this.lostAfter = lostAfter;
            return this;
        }

        /** Sets the maximum number of bytes that the bookie copies per second. */
        public Builder copyRate(DataSize copyRate) {
            this.copyRate = copyRate;
            return this;
        }

        /** Sets whether the auditor moves copies that share a zone or rack. */
        public Builder spread(boolean spread) {
            this.spread = spread;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public RepairConfig build() {
            return new RepairConfig(enabled, lostAfter, copyRate, spread);
        }
    }
}
