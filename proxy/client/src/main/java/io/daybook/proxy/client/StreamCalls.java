package io.daybook.proxy.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.time.SystemClock;
import io.daybook.proxy.client.Peers.Peer;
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
import io.daybook.proxy.proto.TruncateRequest;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.grpc.stub.StreamObserver;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/** Asks proxies about one stream, which stays the same under whatever name others give it. Safe from any thread. */
final class StreamCalls {
    private final Peers peers;
    private final StreamId id;
    private volatile String name;

    StreamCalls(Peers peers, StreamId id, String name) {
        this.peers = peers;
        this.id = id;
        this.name = name;
    }

    StreamId id() {
        return id;
    }

    /** What the stream is called now, as far as this process has heard. */
    String name() {
        return name;
    }

    /** Whether {@code thrown} says that the stream has another name now; that is used from then on. */
    boolean follow(Throwable thrown) {
        String next = Failures.newName(thrown);
        if (!next.isEmpty()) {
            name = next;
        }
        return !next.isEmpty();
    }

    private <T> CompletableFuture<T> ask(BiConsumer<Peer, StreamObserver<T>> call) {
        return peers.ask(call, this::follow);
    }

    CompletableFuture<StreamInfo> describe() {
        return this.<Stream>ask((peer, answer) -> peer.admin().describe(request(name), answer))
                .thenApply(found -> {
                    if (found.getId() != id.value()) { // from a proxy that looks at names only
                        throw new StreamException.Deleted(
                                Outcome.NOT_APPLIED,
                                "the stream that was called %s is gone, and another one has its name".formatted(name));
                    }
                    return Messages.info(found);
                });
    }

    CompletableFuture<Long> barrier() {
        return this.<TailResponse>ask((peer, answer) -> peer.data()
                        .tail(
                                TailRequest.newBuilder()
                                        .setStream(name)
                                        .setId(id.value())
                                        .build(),
                                answer))
                .thenApply(end -> {
                    if (end.getSealed()) {
                        throw new StreamException.SealedStream(
                                "stream %s is sealed at offset %d".formatted(name, end.getTail()));
                    }
                    return end.getTail();
                });
    }

    CompletableFuture<Long> fence(long value) {
        return this.<TailResponse>ask((peer, answer) -> peer.admin()
                        .fence(
                                FenceRequest.newBuilder()
                                        .setStream(name)
                                        .setId(id.value())
                                        .setFence(value)
                                        .build(),
                                answer))
                .thenApply(TailResponse::getTail);
    }

    CompletableFuture<StreamInfo> seal() {
        RetriedChange<Stream> change = new RetriedChange<>(peers, this::follow);
        // Describes first, because proxies of early releases ignore the id and would seal whatever has the name.
        return describe()
                .thenCompose(info -> change.send((peer, answer) -> peer.admin().seal(request(name), answer)))
                .thenApply(Messages::info)
                .exceptionallyCompose(
                        failure -> change.inDoubt() && Futures.cause(failure) instanceof StreamException.SealedStream
                                ? describe()
                                : CompletableFuture.failedFuture(failure));
    }

    /** Deletes the stream if it is still called {@code expectedName}. */
    CompletableFuture<StreamInfo> delete(String expectedName) {
        RetriedChange<Stream> change = new RetriedChange<>(peers, failure -> false);
        return change.send((peer, answer) -> peer.admin().delete(request(expectedName), answer))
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
        RetriedChange<RenameResponse> change = new RetriedChange<>(peers, failure -> false);
        return change.sendAtNameVersion(version -> (peer, answer) -> peer.admin()
                        .rename(request.toBuilder().setNameVersion(version).build(), answer))
                .exceptionallyCompose(change::failure)
                .thenRun(() -> name = next);
    }

    CompletableFuture<StreamInfo> configure(UnaryOperator<StreamConfig> update) {
        RetriedChange<Stream> change = new RetriedChange<>(peers, this::follow);
        return describe().thenCompose(current -> {
            ConfigureRequest request = ConfigureRequest.newBuilder()
                    .setId(id.value())
                    .setBefore(Messages.of(current.config()))
                    .setAfter(Messages.of(update.apply(current.config())))
                    .build();
            return change.sendAtNameVersion(version -> (peer, answer) -> peer.admin()
                            .configure(
                                    request.toBuilder()
                                            .setStream(name)
                                            .setNameVersion(version)
                                            .build(),
                                    answer))
                    .exceptionallyCompose(change::failure)
                    .thenApply(Messages::info);
        });
    }

    /** A proxy only resolves a position that can move, so that a late duplicate cannot delete newer records. */
    CompletableFuture<StreamInfo> truncate(StartPosition before) {
        return truncateAtFixedPosition(before)
                .exceptionallyCompose(
                        failure -> Futures.cause(failure) instanceof StreamException.ConditionFailed resolved
                                ? truncateAtFixedPosition(StartPosition.offset(resolved.actual()))
                                : CompletableFuture.failedFuture(failure));
    }

    /** Resolves a time without truncating. A proxy that predates {@code fixed_position_only} does truncate. */
    CompletableFuture<Long> truncationOffset(long beforeMillis, OptionalLong callerMillis) {
        return truncateAtFixedPosition(
                        StartPosition.time(Instant.ofEpochMilli(beforeMillis)),
                        callerMillis.orElseGet(SystemClock.INSTANCE::millis))
                .thenApply(StreamInfo::head)
                .exceptionallyCompose(
                        failure -> Futures.cause(failure) instanceof StreamException.ConditionFailed resolved
                                ? CompletableFuture.completedFuture(resolved.actual())
                                : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<StreamInfo> truncateAtFixedPosition(StartPosition before) {
        return truncateAtFixedPosition(before, SystemClock.INSTANCE.millis());
    }

    private CompletableFuture<StreamInfo> truncateAtFixedPosition(StartPosition before, long clientMillis) {
        TruncateRequest request = TruncateRequest.newBuilder()
                .setId(id.value())
                .setBefore(Messages.of(before))
                .setFixedPositionOnly(true)
                .setClientTimeMs(clientMillis)
                .build();
        return this.<Stream>ask((peer, answer) -> peer.admin()
                        .truncate(request.toBuilder().setStream(name).build(), answer))
                .thenApply(Messages::info);
    }

    CompletableFuture<StreamInfo> forceClose(long sequence) {
        return this.<Stream>ask((peer, answer) -> peer.admin()
                        .forceClose(
                                ForceCloseRequest.newBuilder()
                                        .setStream(name)
                                        .setId(id.value())
                                        .setSegment(sequence)
                                        .build(),
                                answer))
                .thenApply(Messages::info);
    }

    CompletableFuture<List<CursorInfo>> cursors() {
        return this.<CursorList>ask((peer, answer) -> peer.cursors().list(request(name), answer))
                .thenApply(list -> list.getCursorsList().stream()
                        .map(cursor -> new CursorInfo(
                                cursor.getName(),
                                cursor.getOffset(),
                                cursor.getHolder(),
                                cursor.getKept(),
                                cursor.getUpdated()))
                        .toList());
    }

    CompletableFuture<Boolean> deleteCursor(String cursor) {
        CursorRequest request =
                CursorRequest.newBuilder().setId(id.value()).setCursor(cursor).build();
        RetriedChange<DeleteCursorResponse> change = new RetriedChange<>(peers, this::follow);
        return change.sendAtNameVersion(version -> (peer, answer) -> peer.cursors()
                        .delete(
                                request.toBuilder()
                                        .setStream(name)
                                        .setNameVersion(version)
                                        .build(),
                                answer))
                .exceptionallyCompose(change::failure)
                .thenApply(response -> response.getDeleted() || change.inDoubt());
    }

    private StreamRequest request(String stream) {
        return StreamRequest.newBuilder().setStream(stream).setId(id.value()).build();
    }

    CompletableFuture<Long> lastSequence(long producer) {
        return this.<LastSequenceResponse>ask((peer, answer) -> peer.data()
                        .lastSequence(
                                LastSequenceRequest.newBuilder()
                                        .setStream(name)
                                        .setId(id.value())
                                        .setProducer(producer)
                                        .build(),
                                answer))
                .thenApply(LastSequenceResponse::getSequence);
    }

    CompletableFuture<Optional<AppendResult>> resolve(AppendAttempt attempt) {
        return this.<ResolveResponse>ask((peer, answer) -> peer.data()
                        .resolve(
                                ResolveRequest.newBuilder()
                                        .setStream(name)
                                        .setId(id.value())
                                        .setAppend(Messages.of(attempt))
                                        .build(),
                                answer))
                .thenApply(found -> found.getMissing()
                        ? Optional.empty()
                        : Optional.of(
                                new AppendResult(found.getOffset(), found.getOffset() + attempt.count() - 1, 0, true)));
    }
}
