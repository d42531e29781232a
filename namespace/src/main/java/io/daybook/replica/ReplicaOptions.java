package io.daybook.replica;

import io.daybook.base.config.DataSize;
import io.daybook.stream.LeaderOptions;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/** The options of a {@link Replica}. Start from {@link #DEFAULT} and use the {@code with…} methods. */
public final class ReplicaOptions {
    /** The election's default lease, a snapshot after 16 MiB of commands, and a thread for each replica. */
    public static final ReplicaOptions DEFAULT =
            new ReplicaOptions(LeaderOptions.ELECTION, DataSize.mebibytes(16), null);

    final LeaderOptions election;
    final DataSize snapshotAfter;
    final @Nullable ScheduledExecutorService executor;

    private ReplicaOptions(
            LeaderOptions election, DataSize snapshotAfter, @Nullable ScheduledExecutorService executor) {
        this.election = election;
        this.snapshotAfter = snapshotAfter;
        this.executor = executor;
    }

    /**
     * Sets how long followers wait for this replica if it crashes while it leads.
     *
     * @param next the {@linkplain LeaderOptions#withLease lease}, from 1 s to 1 day
     * @return a copy of these options with that value
     * @throws IllegalArgumentException if {@code next} is out of range
     */
    public ReplicaOptions withLease(Duration next) {
        return new ReplicaOptions(election.withLease(next), snapshotAfter, executor);
    }

    /**
     * Sets when the leader takes a snapshot: once the commands since the last one have this size, and at least the size
     * of that snapshot.
     *
     * @param next the size
     * @return a copy of these options with that value
     */
    public ReplicaOptions withSnapshotAfter(DataSize next) {
        return new ReplicaOptions(election, Objects.requireNonNull(next, "the size must not be null"), executor);
    }

    /**
     * Sets the thread of the replica, so that several replicas can share one.
     *
     * @param next an executor with a single thread, which must run until the replica has stopped
     * @return a copy of these options with that value
     */
    public ReplicaOptions withExecutor(ScheduledExecutorService next) {
        return new ReplicaOptions(
                election, snapshotAfter, Objects.requireNonNull(next, "the executor must not be null"));
    }
}
