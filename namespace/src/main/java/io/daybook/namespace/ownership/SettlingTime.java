package io.daybook.namespace.ownership;

import io.daybook.base.time.Clock;
import io.daybook.base.time.Deadline;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time that other processes get to reconnect to the metadata store, after this process has reconnected.
 *
 * <p>Thread safety: thread-safe, because streams are acquired on all loops.
 */
final class SettlingTime {
    private final LongSupplier connection;
    private final Duration length;
    private final Clock clock;
    private long seenConnection;
    private Deadline end;

    /** @param connection returns a number that changes with each reconnection */
    SettlingTime(LongSupplier connection, Duration length, Clock clock) {
        this.connection = connection;
        this.length = length;
        this.clock = clock;
        this.seenConnection = connection.getAsLong();
        this.end = Deadline.after(clock, Duration.ZERO);
    }

    /** Starts the time if the store has just responded for the first time since a reconnection. */
    synchronized void onResponse() {
        long current = connection.getAsLong();
        if (current != seenConnection) {
            seenConnection = current;
            end = Deadline.after(clock, length);
        }
    }

    synchronized Duration remaining() {
        return Duration.ofNanos(Math.max(0, end.remainingNanos(clock)));
    }
}
