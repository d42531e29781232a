package io.daybook.ledger.placement;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import io.daybook.base.seam.Entropy;
import io.daybook.ledger.placement.SpreadPlacement.Strictness;
import java.util.Objects;

/**
 * How a client chooses bookies: section {@code placement} of a client's configuration.
 *
 * @param policy what copies are spread over
 * @param strictness whether a choice that spreads too little is refused; means nothing to {@link Policy#RANDOM}
 * @param domainsMin racks or zones that each write set must span where that is required
 */
public record PlacementConfig(Policy policy, Strictness strictness, int domainsMin) {
    private static final int DOMAINS_MAX = 64;

    /** Any bookie will do. */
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

    /** Reads the section; problems are recorded there. */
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
                    "must be prefer (place as well as can be) or require (refuse what spreads too little), not '"
                            + strictness + "'");
        }
        return new PlacementConfig(
                policy,
                strictness.equals("require") ? Strictness.REQUIRE : Strictness.PREFER,
                section.integer(
                        "domains-min", DEFAULT.domainsMin, 1, DOMAINS_MAX)); // more to survive more domains' loss
    }

    /** A policy as configured; for one loop. */
    public PlacementPolicy create(Entropy entropy) {
        return switch (policy) {
            case RANDOM -> new RandomPlacement(entropy);
            case RACK_AWARE -> new SpreadPlacement(FailureDomain.RACK, strictness, domainsMin, entropy);
            case ZONE_AWARE -> new SpreadPlacement(FailureDomain.ZONE, strictness, domainsMin, entropy);
        };
    }

    /** What the copies of an entry are spread over. */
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
