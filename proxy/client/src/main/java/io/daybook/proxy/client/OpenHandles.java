package io.daybook.proxy.client;

import io.daybook.base.time.Deadline;
import io.daybook.namespace.StreamName;
import io.daybook.proxy.proto.LeadResponse;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LeaderSession;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.memory.ClientMemory;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Opens the writers, readers and cursors of the streams on one loop, and closes them with the client.
 *
 * <p>Thread safety: confined to the loop of its pool.
 */
final class OpenHandles {
    private final ProxyPool pool;
    private final IdleProducers idleProducers;
    private final ClientMemory memory;
    private final Set<ProxyWriter> writers = new HashSet<>();
    private final Set<ProxyReader> readers = new HashSet<>();
    private final Set<ProxyCursor> cursors = new HashSet<>();
    private final Set<CompletableFuture<?>> elections = new HashSet<>();

    OpenHandles(ProxyPool pool, IdleProducers idleProducers, ClientMemory memory) {
        this.memory = memory;
        this.pool = pool;
        this.idleProducers = idleProducers;
    }

    CompletableFuture<StreamWriter> openWriter(StreamInfo info, WriterOptions options, WriterClaim claim) {
        if (info.sealed()) {
            throw new StreamException.SealedStream(
                    "stream %s is sealed at offset %d".formatted(info.name(), info.tail()));
        }
        boolean resumes = claim.kind() == WriterClaim.Kind.RESUME;
        if (!resumes && options.mode() == WriterOptions.Mode.WAIT && StreamCalls.isDirect(info.owner())) {
            StreamCalls stream = new StreamCalls(pool, info.id(), info.name());
            return stream.awaitRelease(info, Deadline.after(pool.loop().clock(), options.waitMax()))
                    .thenApply(free -> newWriter(free, options, free.epoch(), free.tail()));
        }
        if (resumes || options.mode() != WriterOptions.Mode.TAKE_OVER) {
            // The proxy checks each request of a resumed writer against its first epoch.
            return CompletableFuture.completedFuture(
                    newWriter(info, options, resumes ? claim.epoch() : info.epoch(), info.tail()));
        }
        return new StreamCalls(pool, info.id(), info.name())
                .takeOver(info.epoch())
                .thenApply(leader -> newWriter(info, options, leader.getEpoch(), leader.getTail()));
    }

    /** Makes this client the leader. Gives up when {@code caller} completes, or this client is closed. */
    CompletableFuture<LeaderSession> campaign(StreamInfo info, LeaderOptions options, CompletableFuture<?> caller) {
        StreamCalls stream = new StreamCalls(pool, info.id(), info.name());
        CompletableFuture<LeadResponse> elected = new ProxyElection(stream, options, info.epoch()).start();
        elections.add(elected);
        elected.whenComplete((leader, failure) -> pool.loop().post(() -> elections.remove(elected)));
        caller.whenComplete((session, failure) -> elected.cancel(false));
        return elected.thenApply(leader -> {
            ProxyWriter writer = newWriter(info, LeaderSession.WRITER_OPTIONS, leader.getEpoch(), leader.getTail());
            ProxyLease lease = new ProxyLease(stream, leader);
            return new LeaderSession(writer, lease.start(), lease::stop, writer::ensureResigned);
        });
    }

    private ProxyWriter newWriter(StreamInfo info, WriterOptions options, long epoch, long tail) {
        ProxyWriter writer = new ProxyWriter(pool, idleProducers, info, options, epoch, tail);
        writers.add(writer);
        writer.closed().whenComplete((ended, failure) -> writers.remove(writer));
        return writer;
    }

    CompletableFuture<StreamReader> openReader(StreamCalls stream, StartPosition start, ReaderOptions options) {
        PositionToken token = start.token();
        if (token != null && !token.stream().equals(stream.id())) {
            throw new StreamException.Invalid(
                    "the position token belongs to stream %s, not to %s".formatted(token.stream(), stream.id()));
        }
        return stream.requireSupport(start).thenCompose(supported -> {
            ProxyReader reader = new ProxyReader(pool, stream, start, options, memory.newReader(), readers::remove);
            readers.add(reader);
            return reader.open();
        });
    }

    /** Returns a cursor that the caller must open. */
    ProxyCursor newCursor(StreamCalls stream, String name, CursorOptions options) {
        ProxyCursor cursor =
                new ProxyCursor(pool, stream, StreamName.ofCursor(name).value(), options);
        cursors.add(cursor);
        cursor.closed().whenComplete((released, failure) -> cursors.remove(cursor));
        return cursor;
    }

    /** Closes all handles. Completes when earlier appends and commits are stored and the cursors are released. */
    CompletableFuture<Void> close() {
        readers.forEach(ProxyReader::close);
        elections.forEach(election -> election.completeExceptionally(ProxyClientLoop.closedFailure(Outcome.UNKNOWN)));
        List<CompletableFuture<Void>> ending = new ArrayList<>();
        writers.forEach(writer -> ending.add(writer.close()));
        cursors.forEach(cursor -> ending.add(cursor.release()));
        return CompletableFuture.allOf(ending.toArray(CompletableFuture<?>[]::new));
    }

    void abortWriters() {
        writers.forEach(ProxyWriter::abort);
    }
}
