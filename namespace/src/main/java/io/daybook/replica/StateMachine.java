package io.daybook.replica;

import io.daybook.stream.LogRecord;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The state that a {@link Replica} replicates. The replica calls these methods and runs its queries on one thread at a
 * time, so the state needs no locks.
 *
 * @param <R> the result of a command
 */
public interface StateMachine<R extends @Nullable Object> {

    /**
     * Applies one command. The new state must depend only on the old state and the command, and not on a clock or on
     * random numbers. An exception stops the replica, and every other replica too when it reaches that command. Report
     * an invalid command in the result instead.
     *
     * @param command the command, as it was submitted
     * @return the result, which the leader returns to the caller of {@link Replica#submit}
     */
    R apply(LogRecord command);

    /**
     * Writes the whole state. The bytes are kept in memory until they are stored.
     *
     * @param out receives the snapshot
     * @throws IOException if the snapshot cannot be written; the replica continues without it
     */
    void writeSnapshot(DataOutputStream out) throws IOException;

    /**
     * Replaces the whole state with a snapshot. The old state need not be empty, because a follower that falls behind
     * loads a snapshot too.
     *
     * @param in the bytes that {@link #writeSnapshot} has written
     * @throws IOException if the snapshot cannot be read, which stops the replica
     */
    void readSnapshot(DataInputStream in) throws IOException;
}
