package io.daybook.stream.writer;

import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.Leadership;
import io.daybook.stream.metadata.StreamMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the exclusiveness of a proxy's client that has taken the stream over; see {@link WriterClaim}.
 *
 * <ul>
 *   <li>A request of a former leader is rejected.
 *   <li>While there is a leader, a request of a writer that was opened before its takeover is rejected.
 *   <li>While there is an exclusive leader, all changes by other clients are rejected.
 *   <li>Any other append is accepted, and replaces the leader. A proxy cannot tell whether the leader is alive, and a
 *       leader that has crashed must not block the stream. The same holds for a direct leader that has lost the stream during an outage.
 * </ul>
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class LeaderGuard {
    private final String stream;
    private long leaderEpoch;
    private boolean absentLeader;

    // The exclusive leader, which may be this writer or an absent direct one; otherwise Leadership.NONE.
    private long exclusiveEpoch;

    LeaderGuard(StreamMetadata metadata) {
        this.stream = metadata.name();
        this.leaderEpoch = Leadership.proxiedLeader(metadata);
        this.absentLeader = Leadership.hasAbsentLeader(metadata);
        this.exclusiveEpoch = Leadership.isExclusive(metadata) ? Leadership.current(metadata) : Leadership.NONE;
    }

    /** Returns whether the stream has an exclusive leader. All appends that are not rejected are then its own. */
    boolean isExclusive() {
        return exclusiveEpoch != Leadership.NONE;
    }

    /** Returns why a change that {@link #refusal} permits must be rejected in favor of an exclusive leader, or null. */
    @Nullable
    StreamException exclusion(ProxiedRequest request, long fence) {
        if (isExclusive() && request.leader() && request.byName()) {
            // The leader of an earlier stream with this name can have the same epoch.
            return new StreamException.Invalid(
                    "a request of the leader of stream %s needs the stream's id; send the id that Lead returned"
                            .formatted(stream));
        }
        boolean servesProxyClients = leaderEpoch != Leadership.NONE || absentLeader;
        return isExclusive() && servesProxyClients && !request.leader()
                ? new StreamException.FenceRejected(fence, Leadership.exclusion(stream, exclusiveEpoch))
                : null;
    }

    /** Returns whether the request is from a former leader, or from one that does not say which stream it leads. */
    boolean mayBeReplaced(ProxiedRequest request) {
        return request.leader() && (refusal(request, 0) != null || exclusion(request, 0) != null);
    }

    /** Returns why a request must be rejected, or null. {@code fence} is the stream's fencing token. */
    @Nullable
    StreamException refusal(ProxiedRequest request, long fence) {
        long writer = request.writerEpoch();
        boolean replaced =
                request.leader() ? writer != leaderEpoch : writer != ProxiedRequest.NO_WRITER && writer < leaderEpoch;
        if (!replaced) {
            return null;
        }
        String reason = leaderEpoch == Leadership.NONE
                ? "it has resigned, or another writer has opened the stream or appended to it"
                : "another writer took the stream over in epoch " + leaderEpoch;
        return new StreamException.FenceRejected(
                fence,
                "stream %s: the writer of epoch %d was replaced, because %s; open a new writer, and read the new records before you append"
                        .formatted(stream, writer, reason),
                true);
    }

    /** Removes the leader, and returns whether there was one. The caller must store that before any later batch. */
    boolean endLeadership() {
        boolean hadLeader = leaderEpoch != Leadership.NONE || absentLeader;
        exclusiveEpoch = hadLeader ? Leadership.NONE : exclusiveEpoch;
        absentLeader = false;
        leaderEpoch = Leadership.NONE;
        return hadLeader;
    }
}
