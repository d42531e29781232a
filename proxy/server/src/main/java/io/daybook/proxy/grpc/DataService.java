package io.daybook.proxy.grpc;

import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.exec.Futures;
import io.daybook.proxy.access.Callers;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.RecordsPage;
import io.daybook.proxy.owned.Serving;
import io.daybook.proxy.owned.SharedTails;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.LastSequenceRequest;
import io.daybook.proxy.proto.LastSequenceResponse;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.proto.ResolveRequest;
import io.daybook.proxy.proto.ResolveResponse;
import io.daybook.proxy.proto.TailRequest;
import io.daybook.proxy.proto.TailResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Records of streams. Safe from any thread. */
public final class DataService extends DataGrpc.DataImplBase {
    private static final int RECORDS_MAX = 10_000;
    private static final Duration WAIT_MAX = Duration.ofMinutes(5);

    private final Supplier<Serving> serving;
    private final ProxyCalls proxies;

    public DataService(Supplier<Serving> serving) {
        this(serving, new ProxyCalls());
    }

    /** @param proxies to hand on what others own */
    public DataService(Supplier<Serving> serving, ProxyCalls proxies) {
        this.serving = serving;
        this.proxies = proxies;
    }

    @Override
    public void append(AppendRequest request, StreamObserver<AppendResponse> caller) {
        String who = Callers.of(ServiceRequestContext.current(), request.getCaller());
        Answers.unary(caller, serving, request.getId(), () -> append(request, who));
    }

    private CompletableFuture<AppendResponse> append(AppendRequest request, String who) {
        List<LogRecord> records = Messages.records(request);
        OwnedStreams owned = serving.get().owned();
        return ByOwner.ask(
                owned,
                new Target(request.getStream(), request.getId(), "").by(who),
                request.getSerializedSize(),
                request.getHops(),
                target ->
                        owned.append(target, records, Messages.options(request)).thenApply(Messages::of),
                (owner, id) -> proxies.append(
                        owner,
                        request.toBuilder()
                                .setId(id)
                                .setHops(request.getHops() + 1)
                                .setCaller(who)
                                .build()));
    }

    @Override
    public StreamObserver<AppendRequest> appendSession(StreamObserver<AppendResponse> caller) {
        return new AppendSession(serving, this::append, (ServerCallStreamObserver<AppendResponse>) caller);
    }

    @Override
    public void read(ReadRequest request, StreamObserver<ReadResponse> caller) {
        Answers.unary(caller, serving, request.getId(), () -> {
            Duration wait = Duration.ofMillis(Integer.toUnsignedLong(request.getWaitMs()));
            if (wait.compareTo(WAIT_MAX) > 0) {
                throw new StreamException.Invalid("wait_ms is at most %d".formatted(WAIT_MAX.toMillis()));
            }
            ServiceRequestContext.current().setRequestTimeout(TimeoutMode.EXTEND, wait);
            return stream(request.getStream(), request.getId())
                    .thenCompose(stream -> RecordsPage.read(
                            serving.get(),
                            stream,
                            Messages.start(request.getFrom()),
                            Messages.options(request),
                            limit(request),
                            wait,
                            request.getMinOffset()))
                    .thenApply(page -> Messages.of(page.records(), page.next()).toBuilder()
                            .setTail(page.tail())
                            .build());
        });
    }

    @Override
    public void readSession(ReadRequest request, StreamObserver<ReadResponse> caller) {
        ServerCallStreamObserver<ReadResponse> listener = (ServerCallStreamObserver<ReadResponse>) caller;
        ReadSession session = new ReadSession(listener, limit(request));
        CompletableFuture<Void> begins = begin(request, session);
        KnownById.orNewName(serving, request.getId(), begins).whenComplete((begun, failure) -> {
            if (failure != null) {
                listener.onError(Failures.of(failure));
            }
        });
    }

    private CompletableFuture<Void> begin(ReadRequest request, ReadSession session) {
        try {
            SharedTails tails = serving.get().tails();
            StartPosition from = Messages.start(request.getFrom());
            ReaderOptions options = Messages.options(request);
            return stream(request.getStream(), request.getId())
                    .thenCompose(stream -> end(request, stream)
                            .thenCompose(end -> tails.open(stream, from, options)
                                    .thenAccept(reader -> session.begin(reader, end))));
        } catch (RuntimeException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    /** The offset in front of which a session ends. */
    private static CompletableFuture<Long> end(ReadRequest request, LogStream stream) {
        return request.getToTail()
                ? stream.tail()
                : CompletableFuture.completedFuture(request.hasUntil() ? request.getUntil() : Long.MAX_VALUE);
    }

    @Override
    public void tail(TailRequest request, StreamObserver<TailResponse> caller) {
        Answers.unary(
                caller,
                serving,
                request.getId(),
                () -> request.getCommitted()
                        ? committedTail(request)
                        : serving.get()
                                .owned()
                                .identify(new Target(request.getStream(), request.getId(), ""), 0)
                                .thenCompose(target -> certainTail(
                                        request.toBuilder().setId(target.id()).build())));
    }

    private CompletableFuture<TailResponse> certainTail(TailRequest request) {
        OwnedStreams owned = serving.get().owned();
        return ByOwner.ask(
                        owned,
                        new Target(request.getStream(), request.getId(), ""),
                        0,
                        request.getHops(),
                        target -> owned.barrier(target).thenApply(Messages::tail),
                        (owner, id) -> proxies.tail(
                                owner,
                                request.toBuilder()
                                        .setId(id)
                                        .setHops(request.getHops() + 1)
                                        .build()))
                .exceptionallyCompose(failure -> Futures.cause(failure) instanceof StreamException.SealedStream
                        ? committedTail(request)
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<TailResponse> committedTail(TailRequest request) {
        return stream(request.getStream(), request.getId())
                .thenCompose(LogStream::describe)
                .thenApply(found -> TailResponse.newBuilder()
                        .setTail(found.tail())
                        .setHead(found.head())
                        .setSealed(found.sealed())
                        .build());
    }

    private CompletableFuture<LogStream> stream(String name, long id) {
        return serving.get().streams().open(name, id);
    }

    @Override
    public void resolve(ResolveRequest request, StreamObserver<ResolveResponse> caller) {
        Answers.unary(
                caller,
                serving,
                request.getId(),
                () -> request.hasAppend() ? resolveAppend(request) : resolvePosition(request));
    }

    private CompletableFuture<ResolveResponse> resolvePosition(ResolveRequest request) {
        return stream(request.getStream(), request.getId())
                .thenCompose(stream -> stream.openReader(Messages.start(request.getPosition())))
                .thenApply(reader -> {
                    ResolveResponse place = Messages.of(reader.position());
                    reader.close();
                    return place;
                });
    }

    private CompletableFuture<ResolveResponse> resolveAppend(ResolveRequest request) {
        AppendAttempt attempt = Messages.attempt(request.getAppend());
        OwnedStreams owned = serving.get().owned();
        return ByOwner.ask(
                owned,
                new Target(request.getStream(), request.getId(), ""),
                0,
                request.getHops(),
                target -> owned.resolve(target, attempt).thenApply(stored -> Messages.of(attempt, stored)),
                (owner, id) -> proxies.resolve(
                        owner,
                        request.toBuilder()
                                .setId(id)
                                .setHops(request.getHops() + 1)
                                .build()));
    }

    @Override
    public void lastSequence(LastSequenceRequest request, StreamObserver<LastSequenceResponse> caller) {
        Answers.unary(caller, serving, request.getId(), () -> {
            OwnedStreams owned = serving.get().owned();
            return ByOwner.ask(
                    owned,
                    new Target(request.getStream(), request.getId(), ""),
                    0,
                    request.getHops(),
                    target -> owned.lastSequence(target, request.getProducer())
                            .thenApply(last -> LastSequenceResponse.newBuilder()
                                    .setSequence(last)
                                    .build()),
                    (owner, id) -> proxies.lastSequence(
                            owner,
                            request.toBuilder()
                                    .setId(id)
                                    .setHops(request.getHops() + 1)
                                    .build()));
        });
    }

    private static int limit(ReadRequest request) {
        int asked = request.getLimit();
        return asked <= 0 || asked > RECORDS_MAX ? RECORDS_MAX : asked;
    }
}
