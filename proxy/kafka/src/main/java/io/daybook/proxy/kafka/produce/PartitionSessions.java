package io.daybook.proxy.kafka.produce;

import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.WriteOperations;
import io.daybook.stream.AppendResult;
import io.daybook.stream.StreamException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The append sessions of one connection. All requests in flight for a partition share one session, which stores their
 * batches in order and stores none after a failure. A session ends with its last request, so an idle connection holds
 * nothing, and a producer's retry gets a new session.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class PartitionSessions {
    private final WriteOperations writes;
    private final ConnectionState connection;
    private final Map<StreamRef, Session> sessions = new LinkedHashMap<>();

    PartitionSessions(WriteOperations writes, ConnectionState connection) {
        this.writes = writes;
        this.connection = connection;
    }

    /**
     * Returns null if a batch may join its session now, and otherwise a future after which to check again. A batch that
     * will not be retried must not fail merely because it follows one that is redirected. Any other batch
     * must not be forwarded.
     */
    @Nullable
    CompletableFuture<?> awaitTurn(StreamRef stream, boolean withoutAcks) {
        Session session = sessions.get(stream);
        return session != null && session.forwards != withoutAcks ? session.ended : null;
    }

    /**
     * Returns the session for a batch. The caller must call {@link Session#leave} when the batch is no longer in flight.
     *
     * @param withoutAcks whether the client will not retry the batch. A new session then forwards to any other owner.
     * @throws StreamException.Denied if the caller may not append to the stream
     * @throws StreamException.Throttled if the stream's session has been stopped, and still has batches in flight
     */
    Session join(Caller caller, StreamRef stream, boolean withoutAcks) {
        Session session = sessions.computeIfAbsent(
                stream,
                absent -> new Session(
                        stream,
                        withoutAcks,
                        writes.openPacedSession(
                                caller, stream, withoutAcks, connection::throttle, connection::isExempt)));
        if (session.stopped) {
            throw new StreamException.Throttled(
                    "an earlier batch for stream %s has failed or is overdue; retry".formatted(stream.name()));
        }
        session.batches++;
        return session;
    }

    /** The session of one partition. */
    final class Session {
        private final StreamRef stream;
        private final Appends appends;
        private final boolean forwards;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private int batches;
        private boolean stopped;

        private Session(StreamRef stream, boolean forwards, Appends appends) {
            this.forwards = forwards;
            this.stream = stream;
            this.appends = appends;
        }

        CompletableFuture<AppendResult> append(BatchConversion.Converted batch) {
            return appends.append(batch.records(), batch.options());
        }

        /** Refuses further batches, because they would overtake a batch that the producer will send again. */
        void stop() {
            stopped = true;
        }

        void leave() {
            if (--batches == 0) {
                sessions.remove(stream);
                appends.close();
                ended.complete(null);
            }
        }
    }
}
