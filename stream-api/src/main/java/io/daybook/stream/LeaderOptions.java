package io.daybook.stream;

import io.daybook.base.error.Check;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * How a process becomes the leader of a stream: through Daybook's {@linkplain #ELECTION election}, or with a
 * {@linkplain #ofTerm term} from the application's own election. All candidates of a stream should use the same way.
 */
public final class LeaderOptions {
    /**
     * Waits as a standby until the leader closes or its lease expires. The lease is 10 s for a direct client, and 4 s
     * through a proxy.
     */
    public static final LeaderOptions ELECTION = new LeaderOptions(OptionalLong.empty(), Optional.empty());

    private final OptionalLong term;
    private final Optional<Duration> lease;

    private LeaderOptions(OptionalLong term, Optional<Duration> lease) {
        this.term = term;
        this.lease = lease;
    }

    /**
     * Creates options that replace the current leader immediately, unless the stream has had a higher term. A lower
     * term is refused with {@link StreamException.FenceRejected}, and the current leader continues.
     *
     * @param term a number that the application's election raises for each new leader. It becomes the stream's
     *     {@linkplain StreamWriter#fence fencing token}.
     * @return the options
     * @throws IllegalArgumentException if {@code term} is negative
     */
    public static LeaderOptions ofTerm(long term) {
        Check.argument(term >= 0, "a term must not be negative, but is %s", term);
        return new LeaderOptions(OptionalLong.of(term), Optional.empty());
    }

    /**
     * Sets how long standbys wait after the last heartbeat of this leader. A longer lease tolerates longer pauses of
     * the leader, and delays the failover after a crash. Safety does not depend on it.
     *
     * @param next the lease, from 1 s to 1 day
     * @return a copy of these options with that value
     * @throws IllegalArgumentException if {@code next} is out of range, or these options have a term
     */
    public LeaderOptions withLease(Duration next) {
        Check.argument(term.isEmpty(), "a leader with its own term has no lease; set either a term or a lease");
        return new LeaderOptions(
                term, Optional.of(CursorOptions.DEFAULT.withLease(next).lease()));
    }

    /** Returns the application's term, or an empty value if Daybook elects the leader. */
    public OptionalLong term() {
        return term;
    }

    /** Returns the lease, or an empty value if it has the default or there is a term. */
    public Optional<Duration> lease() {
        return lease;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof LeaderOptions options && term.equals(options.term) && lease.equals(options.lease);
    }

    @Override
    public int hashCode() {
        return Objects.hash(term, lease);
    }

    @Override
    public String toString() {
        return term.isPresent()
                ? "term " + term.getAsLong()
                : "election" + lease.map(value -> " with lease " + value).orElse("");
    }
}
