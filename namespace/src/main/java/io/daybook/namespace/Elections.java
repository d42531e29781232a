package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.StreamId;
import io.daybook.stream.WriterClaim;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Elects the clients of a proxy as exclusive leaders. The proxy keeps no state for a leader, which renews its lease
 * through any proxy. Thread-safe.
 *
 * @hidden
 */
@Internal
public interface Elections {
    /** The default lease of a proxy's client. It is short, because the client can renew it through another proxy. */
    Duration PROXIED_LEASE = Duration.ofSeconds(4);

    /**
     * Acquires the stream for a candidate, whose result is a {@code T}.
     *
     * @hidden
     */
    interface Candidate<T> {
        /** Opens the stream's writer with {@code claim}. */
        CompletableFuture<T> claim(WriterClaim claim);

        /** Raises the stream's fencing token in the name of the new leader. */
        CompletableFuture<?> fence(T leader, long term);

        /** Ends a leadership that cannot be delivered. */
        void resign(T leader);
    }

    /**
     * Makes a client the leader. Cancelling the future ends the wait.
     *
     * @param waitMax how long to wait for another leader, before failing with ConditionFailed
     * @param expectedEpoch with a term, fails with ConditionFailed unless the stream has this epoch
     */
    <T> CompletableFuture<T> lead(
            StreamId stream,
            LeaderOptions options,
            Duration waitMax,
            OptionalLong expectedEpoch,
            Candidate<T> candidate);

    /** Renews the lease of a leader, if it has one. Fails with FenceRejected if the leader has been replaced. */
    CompletableFuture<Void> renew(StreamId stream, long leaderEpoch);

    /** Releases the lease of a proxy's client that has resigned, if it still has one. */
    CompletableFuture<Void> release(StreamId stream, long leaderEpoch);
}
