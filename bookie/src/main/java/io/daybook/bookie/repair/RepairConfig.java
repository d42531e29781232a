package io.daybook.bookie.repair;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import java.time.Duration;

/**
 * How a bookie takes part in repairing ledgers that have lost copies: section {@code bookie.repair}.
 *
 * @param enabled whether it does
 * @param lostAfter how long a bookie may be away before its copies are made anew elsewhere. A cluster keeps what its first auditor was given
 * @param copyRate most bytes that this bookie copies in a second
 * @param spread whether, as auditor, it has copies moved that stand in one zone or rack although there are others. What was copied away stays on the old bookie's disk until
 *     the ledger is deleted
 */
public record RepairConfig(boolean enabled, Duration lostAfter, DataSize copyRate, boolean spread) {

    /** Five minutes: a machine that only starts again is back by then, and two copies seldom get lost within them. */
    private static final Duration LOST_AFTER = Duration.ofMinutes(5);

    /** As long as a bookie may be away at most before it counts as lost. */
    public static final Duration LOST_AFTER_MAX = Duration.ofDays(30);

    public static final RepairConfig DEFAULT = new RepairConfig(true, LOST_AFTER, DataSize.mebibytes(32), false);

    public RepairConfig {
        Check.argument(
                !lostAfter.isNegative() && lostAfter.compareTo(LOST_AFTER_MAX) <= 0,
                "lost-after is %s but must be between 0 and 30 days",
                lostAfter);
        Check.argument(copyRate.bytes() > 0, "copy-rate is %s but must be more than 0", copyRate);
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

    /** Reads the section; problems are recorded there. */
    public static RepairConfig from(ConfigSection section) {
        return new RepairConfig(
                section.bool("enabled", DEFAULT.enabled), // off where others repair, such as stock daemons
                section.duration("lost-after", LOST_AFTER, Duration.ZERO, LOST_AFTER_MAX),
                section.size(
                        "copy-rate", // a part of what the network carries
                        DEFAULT.copyRate,
                        DataSize.kibibytes(64),
                        DataSize.gibibytes(16)),
                section.bool("spread", DEFAULT.spread)); // on once bookies have got labels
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
