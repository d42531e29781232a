package io.daybook.proxy.client;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.time.Deadline;
import io.daybook.base.time.SystemClock;
import io.daybook.proxy.proto.CommandRequest;
import io.daybook.proxy.proto.CompactRequest;
import io.daybook.proxy.proto.ConfigureRequest;
import io.daybook.proxy.proto.CursorList;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.DeleteCursorResponse;
import io.daybook.proxy.proto.FenceRequest;
import io.daybook.proxy.proto.ForceCloseRequest;
import io.daybook.proxy.proto.LastSequenceRequest;
import io.daybook.proxy.proto.LastSequenceResponse;
import io.daybook.proxy.proto.RenameRequest;
import io.daybook.proxy.proto.RenameResponse;
import io.daybook.proxy.proto.ResolveRequest;
import io.daybook.proxy.proto.ResolveResponse;
import io.daybook.proxy.proto.Stream;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.proto.TailRequest;
import io.daybook.proxy.proto.TailResponse;
import io.daybook.proxy.proto.TakeOverRequest;
import io.daybook.proxy.proto.TakeOverResponse;
import io.daybook.proxy.proto.TruncateRequest;
import io.daybook.proxy.proto.TxidsResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.TxidRange;
import io.daybook.stream.WriterCommand;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The unary gRPC calls for one stream. Requests carry the stream's id and its latest known name, and are retried with
 * the new name if the stream was renamed.
 *
 * <p>Thread safety: calls must be made on the loop of its pool. {@link #id} and {@link #name} may be called from any
 * thread.
 */
final class StreamCalls {
    private static final int TAKEOVER_ATTEMPTS_MAX = 10;
    private static final Duration RELEASE_POLL_INTERVAL = Duration.ofMillis(200);
    private static final Duration RESIGN_TIMEOUT = Duration.ofSeconds(5);

    private final ProxyPool pool;
    private final StreamId id;
    private volatile String name;

    /** The offset after the last record that a reader of this handle has received. */
    private long seenTail;

    StreamCalls(ProxyPool pool, StreamId id, String name) {
        this.pool = pool;
        this.id = id;
        this.name = name;
    }

    ProxyPool pool() {
        return pool;
    }

    StreamId id() {
        return id;
    }

    /** Returns the latest known name of the stream. */
    String name() {
        return name;
    }

    /** If {@code thrown} reports that the stream was renamed, stores the new name and returns true. */
    boolean followRename(Throwable thrown) {
        String next = Failures.newName(thrown);
        if (!next.isEmpty()) {
            name = next;
        }
        return !next.isEmpty();
    }

    /**
     * If {@code thrown} reports the stream's name, stores that name and returns whether it differs from
     * {@code requestedName}. The comparison is needed because proxies of earlier releases report the current name with
     * every NotFound, even if the missing object is a cursor.
     */
    boolean followRename(Throwable thrown, String requestedName) {
        return followRename(thrown) && !name.equals(requestedName);
    }

    private <T> CompletableFuture<T> send(BiConsumer<ProxyConnection, StreamObserver<T>> call) {
        return RetriedCall.send(pool, call, this::followRename);
    }

    CompletableFuture<StreamInfo> describe() {
        return lookUp(false).thenApply(Messages::info);
    }

    /** Describes the stream. With {@code idOnly}, the proxy returns only the name and the id, and needs no bookies. */
    CompletableFuture<Stream> lookUp(boolean idOnly) {
        return this.<Stream>send((proxy, response) -> proxy.admin()
                        .describe(request(name).toBuilder().setIdOnly(idOnly).build(), response))
                .thenApply(found -> {
                    // Proxies of early releases ignore the id.
                    if (found.getId() != id.value()) {
                        throw new StreamException.Deleted(
                                Outcome.NOT_APPLIED,
                                "the stream that was called %s is gone, and another one has its name".formatted(name));
                    }
                    return found;
                });
    }

    /** Returns the tail that readers can reach, without involving the stream's owner. */
    CompletableFuture<Long> committedTail() {
        return tail(TailRequest.newBuilder().setCommitted(true)).thenApply(TailResponse::getTail);
    }

    /** A proxy of an earlier release ignores the request's field, and asks the owner, whose tail is exact too. */
    CompletableFuture<Long> exactTail() {
        return tail(TailRequest.newBuilder().setExact(true)).thenApply(TailResponse::getTail);
    }

    CompletableFuture<Long> barrier() {
        return tail(TailRequest.newBuilder()).thenApply(end -> {
            if (end.getSealed()) {
                throw new StreamException.SealedStream(
                        "stream %s is sealed at offset %d".formatted(name, end.getTail()));
            }
            return end.getTail();
        });
    }

    private CompletableFuture<TailResponse> tail(TailRequest.Builder request) {
        request.setId(id.value());
        return send(
                (proxy, response) -> proxy.data().tail(request.setStream(name).build(), response));
    }

    CompletableFuture<Long> fence(long value) {
        FenceRequest.Builder request =
                FenceRequest.newBuilder().setId(id.value()).setFence(value);
        return this.<TailResponse>send((proxy, response) ->
                        proxy.admin().fence(request.setStream(name).build(), response))
                .thenApply(TailResponse::getTail);
    }

    CompletableFuture<TxidRange> txids() {
        return this.<TxidsResponse>send((proxy, response) -> proxy.data().txids(request(name), response))
                .thenApply(Messages::txids);
    }

    /** Fails with Unsupported if the proxy is too old to know {@code position}, and would mistake it for the head. */
    CompletableFuture<?> requireSupport(StartPosition position) {
        if (position.kind() != StartPosition.Kind.EXACT_TXID) {
            return CompletableFuture.completedFuture(null);
        }
        // The txids call probes for support, but may have to read the archive. It is skipped if the proxy reports
        // archive settings, because every such proxy supports the position.
        return lookUp(false)
                .thenCompose(
                        found -> found.getConfig().hasArchive() ? CompletableFuture.completedFuture(null) : txids());
    }

    /** Fences the current writer and makes this client the stream's leader. {@code epoch} is the last one seen. */
    CompletableFuture<TakeOverResponse> takeOver(long epoch) {
        return takeOver(epoch, 1);
    }

    private CompletableFuture<TakeOverResponse> takeOver(long epoch, int attempt) {
        TakeOverRequest.Builder request =
                TakeOverRequest.newBuilder().setId(id.value()).setEpoch(epoch);
        return this.<TakeOverResponse>send((proxy, response) ->
                        proxy.data().takeOver(request.setStream(name).build(), response))
                .exceptionallyCompose(Futures.on(StreamException.ConditionFailed.class, changed -> {
                    if (attempt == TAKEOVER_ATTEMPTS_MAX) {
                        throw new StreamException.Unavailable(
                                Outcome.UNKNOWN,
                                "cannot take stream %s over, because its owner keeps changing; retry later"
                                        .formatted(name),
                                changed);
                    }
                    return takeOver(changed.actual(), attempt + 1);
                }));
    }

    /** Executes a command, and completes with the tail. Fails with OwnershipLost if the writer has been replaced. */
    CompletableFuture<Long> execute(WriterCommand command) {
        RetriedChange<TailResponse> change = new RetriedChange<>(pool, this::followRename);
        return change.send((proxy, response) -> proxy.data().command(request(command), response))
                .thenApply(TailResponse::getTail)
                .exceptionallyCompose(thrown -> {
                    StreamException failure = Failures.from(thrown);
                    if (command.kind() == WriterCommand.Kind.SEAL
                            && failure instanceof StreamException.SealedStream
                            && change.inDoubt()) {
                        return describe().thenApply(StreamInfo::tail);
                    }
                    return replacement(failure, command.guard().proxied()).thenCompose(lost -> {
                        if (lost.isPresent()) {
                            throw lost.get().withOutcome(change.inDoubt() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED);
                        }
                        if (command.kind() == WriterCommand.Kind.BARRIER || failure.endsWriter()) {
                            throw failure;
                        }
                        return change.failure(failure).thenApply(TailResponse::getTail);
                    });
                });
    }

    /** Gives up the leadership from {@link #takeOver}, without waiting for proxies that are unavailable. */
    CompletableFuture<TailResponse> resign(ProxiedRequest leader) {
        WriterCommand command = WriterCommand.of(WriterCommand.Kind.RESIGN, AppendOptions.DEFAULT.withProxied(leader));
        return RetriedCall.probe(
                pool,
                (proxy, response) ->
                        proxy.data().withDeadlineAfter(RESIGN_TIMEOUT).command(request(command), response));
    }

    private CommandRequest request(WriterCommand command) {
        return Messages.of(command).setStream(name).setId(id.value()).build();
    }

    /**
     * Completes with an OwnershipLost if {@code failure} shows that {@code writer} has been replaced. While a direct
     * writer owns the stream, a proxy cannot check the epoch of a leader, and only reports that owner. The report may
     * predate the leader's takeover, so the stream is described again to confirm it.
     */
    CompletableFuture<Optional<StreamException>> replacement(StreamException failure, ProxiedRequest writer) {
        if (failure instanceof StreamException.FenceRejected rejected && rejected.writerReplaced()) {
            return CompletableFuture.completedFuture(Optional.of(new StreamException.OwnershipLost(
                    Outcome.NOT_APPLIED, null, String.valueOf(failure.getMessage()))));
        }
        if (!writer.leader() || !isDirect(Redirects.owner(failure))) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return describe()
                .thenApply(info -> !isDirect(info.owner())
                        ? Optional.empty()
                        : Optional.of(new StreamException.OwnershipLost(
                                Outcome.NOT_APPLIED,
                                info.owner(),
                                "stream %s: the writer of epoch %d was replaced by a direct writer; open a new writer, and read the new records before you append"
                                        .formatted(name, writer.writerEpoch()))));
    }

    /**
     * Waits until no direct writer owns the stream, and then describes the stream. Fails with Owned if a live direct
     * writer still owns it at the deadline.
     */
    CompletableFuture<StreamInfo> awaitRelease(StreamInfo seen, Deadline deadline) {
        if (!isDirect(seen.owner())) {
            return CompletableFuture.completedFuture(seen);
        }
        // The barrier makes a proxy acquire the stream. That waits for some seconds, and replaces an owner that has
        // crashed.
        return barrier()
                .thenCompose(tail -> describe())
                .exceptionallyCompose(failure -> Futures.cause(failure) instanceof StreamException.Owned
                                && !deadline.expired(pool.loop().clock())
                        ? Async.delay(pool.loop(), RELEASE_POLL_INTERVAL)
                                .thenCompose(waited -> describe())
                                .thenCompose(info -> awaitRelease(info, deadline))
                        : CompletableFuture.failedFuture(failure));
    }

    static boolean isDirect(@Nullable StreamOwner owner) {
        return owner != null && !Redirects.isProxy(owner.address());
    }

    CompletableFuture<StreamInfo> seal() {
        RetriedChange<Stream> change = new RetriedChange<>(pool, this::followRename);
        // Verify the id first, because proxies of early releases ignore it and would seal any stream with this name.
        return describe()
                .thenCompose(
                        info -> change.send((proxy, response) -> proxy.admin().seal(request(name), response)))
                .thenApply(Messages::info)
                .exceptionallyCompose(
                        failure -> change.inDoubt() && Futures.cause(failure) instanceof StreamException.SealedStream
                                ? describe()
                                : CompletableFuture.failedFuture(failure));
    }

    /** Deletes the stream if it is still called {@code expectedName}. */
    CompletableFuture<StreamInfo> delete(String expectedName) {
        RetriedChange<Stream> change = new RetriedChange<>(pool, failure -> false);
        return change.send((proxy, response) -> proxy.admin().delete(request(expectedName), response))
                .exceptionallyCompose(change::failure)
                .thenApply(Messages::info);
    }

    /** Renames the stream if it is still called {@code expectedName}. */
    CompletableFuture<Void> rename(String expectedName, String next) {
        RenameRequest request = RenameRequest.newBuilder()
                .setStream(expectedName)
                .setId(id.value())
                .setName(next)
                .build();
        RetriedChange<RenameResponse> change = new RetriedChange<>(pool, failure -> false);
        return change.sendAtNameVersion(version -> (proxy, response) -> proxy.admin()
                        .rename(request.toBuilder().setNameVersion(version).build(), response))
                .exceptionallyCompose(change::failure)
                .thenRun(() -> name = next);
    }

    CompletableFuture<StreamInfo> configure(UnaryOperator<StreamConfig> update) {
        RetriedChange<Stream> change = new RetriedChange<>(pool, this::followRename);
        return describe().thenCompose(current -> {
            ConfigureRequest.Builder request = ConfigureRequest.newBuilder()
                    .setId(id.value())
                    .setBefore(Messages.of(current.config()))
                    .setAfter(Messages.of(update.apply(current.config())));
            return change.sendAtNameVersion(version -> (proxy, response) -> proxy.admin()
                            .configure(
                                    request.setStream(name)
                                            .setNameVersion(version)
                                            .build(),
                                    response))
                    .exceptionallyCompose(change::failure)
                    .thenApply(changed -> {
                        ProxyNamespace.requireApplied(
                                request.getAfter(), changed.getConfig(), "stream " + name + " was configured");
                        return Messages.info(changed);
                    });
        });
    }

    /**
     * Truncates the stream. A position that can move, such as the tail, needs two requests: the first resolves it to an
     * offset, and the second truncates at that offset. A delayed duplicate of a request therefore cannot delete newer
     * records.
     */
    CompletableFuture<StreamInfo> truncate(StartPosition before) {
        return requireSupport(before)
                .thenCompose(supported -> truncateAtFixedPosition(before))
                .exceptionallyCompose(Futures.on(
                        StreamException.ConditionFailed.class,
                        resolved -> truncateAtFixedPosition(StartPosition.offset(resolved.actual()))));
    }

    /**
     * Converts a time to an offset without truncating. However, a proxy that is too old to know
     * {@code fixed_position_only} truncates the stream.
     */
    CompletableFuture<Long> truncationOffset(long beforeMillis, OptionalLong callerMillis) {
        return truncateAtFixedPosition(
                        StartPosition.time(Instant.ofEpochMilli(beforeMillis)),
                        callerMillis.orElseGet(SystemClock.INSTANCE::millis))
                .thenApply(StreamInfo::head)
                .exceptionallyCompose(Futures.on(
                        StreamException.ConditionFailed.class,
                        resolved -> CompletableFuture.completedFuture(resolved.actual())));
    }

    private CompletableFuture<StreamInfo> truncateAtFixedPosition(StartPosition before) {
        return truncateAtFixedPosition(before, SystemClock.INSTANCE.millis());
    }

    private CompletableFuture<StreamInfo> truncateAtFixedPosition(StartPosition before, long clientMillis) {
        TruncateRequest.Builder request = TruncateRequest.newBuilder()
                .setId(id.value())
                .setBefore(Messages.of(before))
                .setFixedPositionOnly(true)
                .setClientTimeMs(clientMillis);
        return this.<Stream>send((proxy, response) ->
                        proxy.admin().truncate(request.setStream(name).build(), response))
                .thenApply(Messages::info);
    }

    CompletableFuture<StreamInfo> requestCompaction() {
        CompactRequest.Builder request = CompactRequest.newBuilder().setId(id.value());
        return this.<Stream>send((proxy, response) ->
                        proxy.admin().compact(request.setStream(name).build(), response))
                .thenApply(Messages::info);
    }

    CompletableFuture<StreamInfo> forceClose(long sequence) {
        return forceClose(ForceCloseRequest.newBuilder().setSegment(sequence));
    }

    CompletableFuture<StreamInfo> acceptLoss(long sequence) {
        return forceClose(ForceCloseRequest.newBuilder().setSegment(sequence).setAcceptLoss(true))
                .thenApply(info -> {
                    if (info.segments().stream()
                            .anyMatch(segment -> segment.sequence() == sequence
                                    && segment.state().equals("LOST"))) {
                        throw lossNotAccepted(
                                "segment %d of stream %s was abandoned, but its loss".formatted(sequence, name));
                    }
                    return info;
                });
    }

    CompletableFuture<StreamInfo> acceptLosses() {
        // A proxy of an earlier release looks for segment 0, which no stream has.
        return forceClose(ForceCloseRequest.newBuilder().setAcceptLoss(true))
                .exceptionallyCompose(Futures.on(
                        StreamException.NotFound.class,
                        notFound -> describe().<StreamInfo>thenApply(exists -> {
                            throw lossNotAccepted("the loss in stream " + name);
                        })));
    }

    private static StreamException lossNotAccepted(String loss) {
        return new StreamException.Unsupported(
                loss + " was not accepted, because the proxy does not support that; upgrade the proxy", null);
    }

    private CompletableFuture<StreamInfo> forceClose(ForceCloseRequest.Builder request) {
        request.setId(id.value());
        return RetriedCall.<Stream>change(
                        pool,
                        (proxy, response) ->
                                proxy.admin().forceClose(request.setStream(name).build(), response),
                        this::followRename)
                .thenApply(Messages::info);
    }

    CompletableFuture<List<CursorInfo>> cursors() {
        return cursorsAfter("", new ArrayList<>());
    }

    private CompletableFuture<List<CursorInfo>> cursorsAfter(String after, List<CursorInfo> found) {
        return this.<CursorList>send((proxy, response) -> proxy.cursors()
                        .list(request(name).toBuilder().setAfterCursor(after).build(), response))
                .thenCompose(page -> {
                    page.getCursorsList()
                            .forEach(cursor -> found.add(new CursorInfo(
                                    cursor.getName(),
                                    cursor.getOffset(),
                                    cursor.getHolder(),
                                    cursor.getKept(),
                                    cursor.getUpdated(),
                                    cursor.getLeaseMs())));
                    return page.getNext().isEmpty()
                            ? CompletableFuture.completedFuture(List.copyOf(found))
                            : cursorsAfter(page.getNext(), found);
                });
    }

    CompletableFuture<Boolean> deleteCursor(String cursor) {
        CursorRequest.Builder request =
                CursorRequest.newBuilder().setId(id.value()).setCursor(cursor);
        RetriedChange<DeleteCursorResponse> change = new RetriedChange<>(pool, this::followRename);
        return change.sendAtNameVersion(version -> (proxy, response) -> proxy.cursors()
                        .delete(request.setStream(name).setNameVersion(version).build(), response))
                .exceptionallyCompose(change::failure)
                .thenApply(result -> result.getDeleted() || change.inDoubt());
    }

    void onRecordsRead(long nextOffset) {
        seenTail = Math.max(seenTail, nextOffset);
    }

    long seenTail() {
        return seenTail;
    }

    private StreamRequest request(String stream) {
        return StreamRequest.newBuilder().setStream(stream).setId(id.value()).build();
    }

    CompletableFuture<Long> lastSequence(long producer) {
        LastSequenceRequest.Builder request =
                LastSequenceRequest.newBuilder().setId(id.value()).setProducer(producer);
        return this.<LastSequenceResponse>send((proxy, response) ->
                        proxy.data().lastSequence(request.setStream(name).build(), response))
                .thenApply(LastSequenceResponse::getSequence);
    }

    CompletableFuture<Optional<AppendResult>> resolve(AppendAttempt attempt) {
        ResolveRequest.Builder request =
                ResolveRequest.newBuilder().setId(id.value()).setAppend(Messages.of(attempt));
        return this.<ResolveResponse>send((proxy, response) ->
                        proxy.data().resolve(request.setStream(name).build(), response))
                .thenApply(found -> found.getMissing()
                        ? Optional.empty()
                        : Optional.of(
                                new AppendResult(found.getOffset(), found.getOffset() + attempt.count() - 1, 0, true)));
    }
}
