package io.daybook.stream;

import io.daybook.base.Internal;
import java.util.concurrent.CompletableFuture;

/**
 * The result of {@link LogStream#campaign}: the first writer of a leader, and its lease. The lease outlasts that
 * writer, because the leader reopens the stream after an outage.
 *
 * @param replaced completes with an OwnershipLost, Deleted or SealedStream if renewing the lease shows that the
 *     leadership has ended
 * @param release ends the lease in the background; idempotent
 * @param resign ends the leadership in the background, in case closing the writer could not do that
 * @hidden
 */
@Internal
public record LeaderSession(
        StreamWriter writer, CompletableFuture<StreamException> replaced, Runnable release, Runnable resign) {

    /** The options of a leader's writers. */
    public static final WriterOptions WRITER_OPTIONS =
            WriterOptions.takingOver().withOrdered(true);

    /** Ends a session that the caller no longer wants. */
    public void close() {
        writer.close().whenComplete((closed, failure) -> {
            release.run();
            resign.run();
        });
    }
}
