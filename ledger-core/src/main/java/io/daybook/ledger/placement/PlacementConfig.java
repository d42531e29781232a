package io.daybook.ledger.placement;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import io.daybook.base.seam.Entropy;
import io.daybook.ledger.placement.SpreadPlacement.Strictness;
import java.util.Objects;

/**
 * The settings for choosing bookies, which correspond to the {@code client.placement} section of a configuration file.
 *
 * @param policy the kind of failure domain over which replicas are spread
 * @param strictness whether a placement that spans too few domains is refused; has no effect with {@link Policy#RANDOM}
 * @param domainsMin the number of racks or zones that each write set must span with {@link Strictness#REQUIRE}
 */
public record PlacementConfig(Policy policy, Strictness strictness, int domainsMin) {
    private static final int DOMAINS_MAX = 64;

    /** Random placement, which ignores racks and zones. */
    public static final PlacementConfig DEFAULT = new PlacementConfig(Policy.RANDOM, Strictness.PREFER, 2);

    public PlacementConfig {
        Objects.requireNonNull(policy, "policy is null");
        Objects.requireNonNull(strictness, "strictness is null");
        Check.argument(
                domainsMin >= 1 && domainsMin <= DOMAINS_MAX,
                "domains-min is %s but must be between 1 and %s",
                domainsMin,
                DOMAINS_MAX);
    }

    /**
     * Reads the {@code placement} section of a configuration. Invalid values are reported to {@code section} instead of
     * being thrown.
     */
    public static PlacementConfig from(ConfigSection section) {
        Policy policy = DEFAULT.policy;
        String wanted = section.text("policy", "random");
        switch (wanted) {
            case "random" -> policy = Policy.RANDOM;
            case "rack-aware" -> policy = Policy.RACK_AWARE;
            case "zone-aware" -> policy = Policy.ZONE_AWARE;
            default -> section.problem("policy", "must be random, rack-aware or zone-aware, not '" + wanted + "'");
        }
        String strictness = section.text("strictness", "prefer");
        if (!strictness.equals("prefer") && !strictness.equals("require")) {
            section.problem(
                    "strictness",
                    "must be prefer (spread replicas as widely as possible) or require (refuse a placement that spans too few domains), not '"
                            + strictness + "'");
        }
        return new PlacementConfig(
                policy,
                strictness.equals("require") ? Strictness.REQUIRE : Strictness.PREFER,
                section.integer("domains-min", DEFAULT.domainsMin, 1, DOMAINS_MAX));
    }

    /** Creates the configured policy. Each loop needs its own instance. */
    public PlacementPolicy create(Entropy entropy) {
        return switch (policy) {
            case RANDOM -> new RandomPlacement(entropy);
            case RACK_AWARE -> new SpreadPlacement(FailureDomain.RACK, strictness, domainsMin, entropy);
            case ZONE_AWARE -> new SpreadPlacement(FailureDomain.ZONE, strictness, domainsMin, entropy);
        };
    }

    /** The kind of failure domain over which the replicas of an entry are spread. */
    public enum Policy {
        RANDOM,
        RACK_AWARE,
        ZONE_AWARE
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link PlacementConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private Policy policy;
        private Strictness strictness;
        private int domainsMin;

        private Builder(PlacementConfig from) {
            policy = from.policy;
            strictness = from.strictness;
            domainsMin = from.domainsMin;
        }

        /** Sets the failure domains that copies are spread over. */
        public Builder policy(Policy policy) {
            this.policy = policy;
            return this;
        }

        /** Sets whether a placement that spans too few domains is refused. */
        public Builder strictness(Strictness strictness) {
            this.strictness = strictness;
            return this;
        }

        /** Sets the number of racks or zones that each write set must span. */
        public Builder domainsMin(int domainsMin) {
            this.domainsMin = domainsMin;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public PlacementConfig build() {
            return new PlacementConfig(policy, strictness, domainsMin);
        }
    }
}
