package io.daybook.namespace.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.Elections;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.MetadataRetry;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LeaderSession;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.metadata.Leadership;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.proto.CursorRecord;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@linkplain Election elections} of a namespace, for this process and for the clients of a proxy, and keeps
 * the leases of their leaders. Thread-safe; all work runs on the stream's loop.
 */
record StoredElections(NamespaceComponents components, NamespaceLifecycle lifecycle) implements Elections {
    private static final Logger LOG = LoggerFactory.getLogger(StoredElections.class);

    /** The default lease of a direct leader. Like the default session, it outlasts the failure of a ZooKeeper server. */
    private static final Duration DIRECT_LEASE = Duration.ofSeconds(10);

    private static final Duration FOREVER = Duration.ofDays(36_500);

    /** Makes this process the leader; see {@link LogStream#campaign}. */
    CompletableFuture<LeaderSession> campaign(LogStream stream, LeaderOptions options) {
        Candidate<StreamWriter> self = new Candidate<>() {
            @Override
            public CompletableFuture<StreamWriter> claim(WriterClaim claim) {
                return stream.openWriter(LeaderSession.WRITER_OPTIONS, claim);
            }

            @Override
            public CompletableFuture<?> fence(StreamWriter leader, long term) {
                return leader.fence(term);
            }

            @Override
            public void resign(StreamWriter leader) {
                leader.close().whenComplete((closed, failure) -> endLeadership(stream.id(), leader.epoch()));
            }
        };
        Election.Request request = new Election.Request(
                stream.id(),
                options,
                options.lease().orElse(DIRECT_LEASE),
                false,
                Deadline.after(loop(stream.id()).clock(), FOREVER),
                OptionalLong.empty());
        return run(request, self, won -> session(stream.name(), won), LeaderSession::close);
    }

    private LeaderSession session(String stream, Election.Won<StreamWriter> won) {
        CompletableFuture<StreamException> replaced = new CompletableFuture<>();
        HeldCursor lease = won.lease();
        Runnable resign =
                () -> endLeadership(won.leader().stream(), won.leader().epoch());
        if (lease == null) {
            return new LeaderSession(won.leader(), replaced, () -> {}, resign);
        }
        lifecycle.trackLease(lease);
        lease.closed().whenComplete((released, failure) -> {
            // If the lease was deleted with its stream, the writer reports that.
            if (failure != null && Futures.cause(failure) instanceof StreamException.CursorFenced) {
                replaced.complete(new StreamException.OwnershipLost(
                        Outcome.NOT_APPLIED,
                        null,
                        replacement(stream, won.leader().epoch())));
            }
        });
        return new LeaderSession(won.leader(), replaced, lease::close, resign);
    }

    /** Retries for as long as the namespace is open, because other writers are refused until then. */
    private void endLeadership(StreamId stream, long epoch) {
        Loop loop = loop(stream);
        lifecycle
                .callOn(
                        loop,
                        () -> new StreamMetadataHandle(components.streams(), stream, loop)
                                .change(Leadership.resign(epoch), Deadline.after(loop.clock(), FOREVER), () -> true))
                .whenComplete((ended, failure) -> {
                    if (failure != null) {
                        LOG.debug("cannot confirm that leader {} of stream {} has resigned", epoch, stream, failure);
                    }
                });
    }

    @Override
    public <T> CompletableFuture<T> lead(
            StreamId stream,
            LeaderOptions options,
            Duration waitMax,
            OptionalLong expectedEpoch,
            Candidate<T> candidate) {
        Election.Request request = new Election.Request(
                stream,
                options,
                options.lease().orElse(PROXIED_LEASE),
                true,
                Deadline.after(loop(stream).clock(), waitMax),
                expectedEpoch);
        return run(
                request,
                candidate,
                won -> {
                    if (won.lease() != null) {
                        won.lease().detach();
                    }
                    return won.leader();
                },
                candidate::resign);
    }

    private <T, R> CompletableFuture<R> run(
            Election.Request request,
            Candidate<T> candidate,
            Function<Election.Won<T>, R> deliver,
            Consumer<R> discard) {
        return lifecycle.callOn(
                loop(request.stream()),
                call -> {
                    Promise<Election.Won<T>> won = new Election<>(components, request, candidate).start();
                    call.whenComplete((value, failure) -> won.cancel(false));
                    return won.thenApply(deliver);
                },
                discard);
    }

    @Override
    public CompletableFuture<Void> renew(StreamId stream, long leaderEpoch) {
        return withMetadata(stream, metadata -> {
            StreamAccess.check(metadata, Operation.CLAIM);
            Promise<Boolean> leads = leaderEpoch == Leadership.NONE || Leadership.proxiedLeader(metadata) != leaderEpoch
                    ? loop(stream).completed(false)
                    : writeLease(metadata, leaderEpoch, false);
            return leads.thenAccept(renewed -> {
                if (!renewed) {
                    throw new StreamException.FenceRejected(
                            metadata.tail().fence(), replacement(metadata.name(), leaderEpoch), true);
                }
            });
        });
    }

    @Override
    public CompletableFuture<Void> release(StreamId stream, long leaderEpoch) {
        return withMetadata(
                stream,
                metadata -> Leadership.hasDirectLeader(metadata, leaderEpoch)
                        ? loop(stream).completed(null)
                        : writeLease(metadata, leaderEpoch, true).thenRun(() -> {}));
    }

    private CompletableFuture<Void> withMetadata(StreamId stream, Function<StreamMetadata, Promise<Void>> step) {
        Loop loop = loop(stream);
        return lifecycle.callOn(
                loop,
                () -> new StreamMetadataHandle(components.streams(), stream, loop)
                        .read()
                        .thenCompose(step));
    }

    /** Renews or releases a leader's lease. Completes with false if it had a lease, and has lost it. */
    private Promise<Boolean> writeLease(StreamMetadata stream, long leaderEpoch, boolean release) {
        Loop loop = loop(stream.id());
        long leaseEpoch = Leadership.leaseEpoch(stream, leaderEpoch);
        if (leaseEpoch == 0) {
            return loop.completed(true);
        }
        CursorNodes nodes = components.leaderLeases();
        return MetadataRetry.change(
                loop,
                "write the lease of stream " + stream.name(),
                () -> nodes.read(stream.id(), Election.LEASE, loop).thenCompose(found -> {
                    if (found == null
                            || found.value().getLeaseEpoch() != leaseEpoch
                            || found.value().getHolder().isEmpty()) {
                        return loop.completed(false);
                    }
                    CursorRecord next = found.value().toBuilder()
                            .setHolder(release ? "" : found.value().getHolder())
                            .setUpdatedMs(loop.clock().millis())
                            .build();
                    return nodes.replace(stream.id(), Election.LEASE, next, found.version(), loop)
                            .thenApply(written -> true);
                }));
    }

    private static String replacement(String stream, long leaderEpoch) {
        return "stream %s: leader %d has been replaced, or has resigned; become the leader again, and read the new records before you append"
                .formatted(stream, leaderEpoch);
    }

    private Loop loop(StreamId stream) {
        return components.loops().of(stream.value());
    }
}
