package io.daybook.proxy.grpc;

import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.Serving;
import io.daybook.proxy.owned.StreamRequests;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.proto.AdminGrpc;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.ConfigureRequest;
import io.daybook.proxy.proto.CreateRequest;
import io.daybook.proxy.proto.DefaultsRequest;
import io.daybook.proxy.proto.FenceRequest;
import io.daybook.proxy.proto.ForceCloseRequest;
import io.daybook.proxy.proto.ListRequest;
import io.daybook.proxy.proto.ListResponse;
import io.daybook.proxy.proto.RenameRequest;
import io.daybook.proxy.proto.RenameResponse;
import io.daybook.proxy.proto.Stream;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.proto.TailResponse;
import io.daybook.proxy.proto.TruncateRequest;
import io.daybook.proxy.proto.WatchRequest;
import io.daybook.proxy.proto.WatchResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Streams by their names. Safe from any thread. */
public final class AdminService extends AdminGrpc.AdminImplBase {
    private static final int NAMES_MAX = 1_000;

    private final Supplier<Serving> serving;
    private final ProxyCalls proxies;

    public AdminService(Supplier<Serving> serving) {
        this(serving, new ProxyCalls());
    }

    /** @param proxies to hand on what only owners can do */
    public AdminService(Supplier<Serving> serving, ProxyCalls proxies) {
        this.serving = serving;
        this.proxies = proxies;
    }

    @Override
    public void create(CreateRequest request, StreamObserver<Stream> caller) {
        Answers.unary(caller, () -> {
            Namespace namespace = serving.get().namespace();
            CompletableFuture<StreamConfig> config = request.hasConfig()
                    ? CompletableFuture.completedFuture(Messages.config(request.getConfig()))
                    : namespace.defaults();
            OptionalLong version = Messages.nameVersion(request.hasNameVersion(), request.getNameVersion());
            return config.thenCompose(chosen -> namespace.createAtVersion(request.getStream(), chosen, version))
                    .thenCompose(LogStream::describe)
                    .thenApply(Messages::of);
        });
    }

    @Override
    public void configure(ConfigureRequest request, StreamObserver<Stream> caller) {
        Answers.unary(
                caller,
                serving,
                request.getId(),
                () -> streams()
                        .configure(
                                request.getStream(),
                                request.getId(),
                                Messages.config(request.getBefore()),
                                Messages.config(request.getAfter()),
                                Messages.nameVersion(request.hasNameVersion(), request.getNameVersion()))
                        .thenApply(Messages::of));
    }

    @Override
    public void describe(StreamRequest request, StreamObserver<Stream> caller) {
        Answers.unary(
                caller,
                serving,
                request.getId(),
                () -> streams()
                        .open(request.getStream(), request.getId())
                        .thenCompose(stream -> request.getIdOnly()
                                ? CompletableFuture.completedFuture(Stream.newBuilder()
                                        .setName(stream.name())
                                        .setId(stream.id().value())
                                        .build())
                                : stream.describe().thenApply(Messages::of)));
    }

    @Override
    public void list(ListRequest request, StreamObserver<ListResponse> caller) {
        Answers.unary(caller, () -> {
            int limit = request.getLimit() == 0 ? NAMES_MAX : request.getLimit();
            if (limit < 0 || limit > NAMES_MAX) {
                throw new StreamException.Invalid("limit is 1 to %d".formatted(NAMES_MAX));
            }
            return serving.get()
                    .namespace()
                    .list(request.getPrefix(), request.getAfter(), limit)
                    .thenApply(names ->
                            ListResponse.newBuilder().addAllStreams(names).build());
        });
    }

    @Override
    public void watch(WatchRequest request, StreamObserver<WatchResponse> caller) {
        try {
            NamesWatch.begin(serving.get().namespace(), (ServerCallStreamObserver<WatchResponse>) caller);
        } catch (RuntimeException refused) {
            caller.onError(Failures.of(refused));
        }
    }

    @Override
    public void rename(RenameRequest request, StreamObserver<RenameResponse> caller) {
        Answers.unary(
                caller,
                () -> streams()
                        .rename(
                                request.getStream(),
                                request.getId(),
                                request.getName(),
                                Messages.nameVersion(request.hasNameVersion(), request.getNameVersion()))
                        .thenApply(done -> RenameResponse.getDefaultInstance()));
    }

    @Override
    public void delete(StreamRequest request, StreamObserver<Stream> caller) {
        Answers.unary(
                caller,
                () -> streams().delete(request.getStream(), request.getId()).thenApply(Messages::of));
    }

    @Override
    public void truncate(TruncateRequest request, StreamObserver<Stream> caller) {
        Answers.unary(
                caller,
                serving,
                request.getId(),
                () -> streams()
                        .truncate(
                                request.getStream(),
                                request.getId(),
                                Messages.start(request.getBefore()),
                                request.getFixedPositionOnly(),
                                request.hasClientTimeMs()
                                        ? OptionalLong.of(request.getClientTimeMs())
                                        : OptionalLong.empty())
                        .thenApply(Messages::of));
    }

    @Override
    public void fence(FenceRequest request, StreamObserver<TailResponse> caller) {
        Answers.unary(caller, serving, request.getId(), () -> {
            OwnedStreams owned = serving.get().owned();
            return ByOwner.ask(
                    owned,
                    new Target(request.getStream(), request.getId(), ""),
                    0,
                    request.getHops(),
                    target -> owned.fence(target, request.getFence()).thenApply(Messages::tail),
                    (owner, id) -> proxies.fence(
                            owner,
                            request.toBuilder()
                                    .setId(id)
                                    .setHops(request.getHops() + 1)
                                    .build()));
        });
    }

    @Override
    public void seal(StreamRequest request, StreamObserver<Stream> caller) {
        Answers.unary(caller, serving, request.getId(), () -> {
            OwnedStreams owned = serving.get().owned();
            return ByOwner.ask(
                    owned,
                    new Target(request.getStream(), request.getId(), ""),
                    0,
                    request.getHops(),
                    target -> owned.sealAndDescribe(target).thenApply(Messages::of),
                    (owner, id) -> proxies.seal(
                            owner,
                            request.toBuilder()
                                    .setId(id)
                                    .setHops(request.getHops() + 1)
                                    .build()));
        });
    }

    @Override
    public void forceClose(ForceCloseRequest request, StreamObserver<Stream> caller) {
        Answers.unary(
                caller,
                serving,
                request.getId(),
                () -> streams()
                        .open(request.getStream(), request.getId())
                        .thenCompose(stream -> stream.forceClose(request.getSegment()))
                        .thenApply(Messages::of));
    }

    @Override
    public void defaults(DefaultsRequest request, StreamObserver<Config> caller) {
        Answers.unary(caller, () -> serving.get().namespace().defaults().thenApply(Messages::of));
    }

    @Override
    public void setDefaults(Config next, StreamObserver<Config> caller) {
        Answers.unary(
                caller,
                () -> serving.get()
                        .namespace()
                        .setDefaults(Messages.config(next))
                        .thenApply(done -> next));
    }

    private StreamRequests streams() {
        return serving.get().streams();
    }
}
