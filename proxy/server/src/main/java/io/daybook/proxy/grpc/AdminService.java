package io.daybook.proxy.grpc;

import io.daybook.proxy.proto.AdminGrpc;
import io.daybook.proxy.proto.CompactRequest;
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
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.wire.Messages;
import io.grpc.stub.StreamObserver;
import java.util.OptionalLong;

/** Implements the gRPC service {@code Admin} by delegating to the proxy's protocol-independent operations. */
final class AdminService extends AdminGrpc.AdminImplBase {

    @Override
    public void create(CreateRequest request, StreamObserver<Stream> client) {
        OptionalLong version = Requests.optional(request.hasNameVersion(), request.getNameVersion());
        CallResults.unary(
                client,
                (service, caller) -> service.streams()
                        .create(caller, request.getStream(), Requests.settings(request.getConfig()), version),
                Messages::of);
    }

    @Override
    public void configure(ConfigureRequest request, StreamObserver<Stream> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        OptionalLong version = Requests.optional(request.hasNameVersion(), request.getNameVersion());
        CallResults.unary(
                client,
                (service, caller) -> {
                    caller.authorize(Action.CONFIGURE, stream.name());
                    return service.streams()
                            .configure(
                                    caller,
                                    stream,
                                    Requests.settings(request.getBefore()),
                                    Requests.newSettings(request),
                                    version);
                },
                Messages::of);
    }

    @Override
    public void describe(StreamRequest request, StreamObserver<Stream> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        if (request.getIdOnly()) {
            CallResults.unary(
                    client,
                    (service, caller) -> service.streams().identify(caller, stream),
                    id -> Stream.newBuilder()
                            .setName(stream.name())
                            .setId(id.value())
                            .build());
            return;
        }
        CallResults.unary(client, (service, caller) -> service.streams().describe(caller, stream), Messages::of);
    }

    @Override
    public void list(ListRequest request, StreamObserver<ListResponse> client) {
        long limit = Requests.limit(request.getLimit(), ServiceLimits.NAMES_MAX);
        CallResults.unary(
                client,
                (service, caller) -> service.streams().list(caller, request.getPrefix(), request.getAfter(), limit),
                page -> ListResponse.newBuilder()
                        .addAllStreams(page.names())
                        .setNext(page.next().orElse(""))
                        .build());
    }

    @Override
    public void watch(WatchRequest request, StreamObserver<WatchResponse> client) {
        NamesWatch.start(client);
    }

    @Override
    public void rename(RenameRequest request, StreamObserver<RenameResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        OptionalLong version = Requests.optional(request.hasNameVersion(), request.getNameVersion());
        CallResults.unary(
                client,
                (service, caller) -> service.streams().rename(caller, stream, request.getName(), version),
                done -> RenameResponse.getDefaultInstance());
    }

    @Override
    public void delete(StreamRequest request, StreamObserver<Stream> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(client, (service, caller) -> service.streams().delete(caller, stream), Messages::of);
    }

    @Override
    public void truncate(TruncateRequest request, StreamObserver<Stream> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        OptionalLong clientTime = Requests.optional(request.hasClientTimeMs(), request.getClientTimeMs());
        CallResults.unary(
                client,
                (service, caller) -> {
                    caller.authorize(Action.TRUNCATE, stream.name());
                    if (request.hasFence()) {
                        return service.writes()
                                .truncate(
                                        caller,
                                        stream,
                                        Requests.truncationPoint(request),
                                        request.getFixedPositionOnly(),
                                        clientTime,
                                        Requests.fence(request.getFence()));
                    }
                    return service.streams()
                            .truncate(
                                    caller,
                                    stream,
                                    Requests.truncationPoint(request),
                                    request.getFixedPositionOnly(),
                                    clientTime);
                },
                Messages::of);
    }

    @Override
    public void compact(CompactRequest request, StreamObserver<Stream> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(
                client, (service, caller) -> service.streams().requestCompaction(caller, stream), Messages::of);
    }

    @Override
    public void fence(FenceRequest request, StreamObserver<TailResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(
                client,
                (service, caller) ->
                        service.writes().fence(caller.forwarded(request.getHops(), ""), stream, request.getFence()),
                tail -> TailResponse.newBuilder().setTail(tail).build());
    }

    @Override
    public void seal(StreamRequest request, StreamObserver<Stream> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(
                client,
                (service, caller) -> request.hasFence()
                        ? service.writes().seal(caller, stream, Requests.fence(request.getFence()))
                        : service.writes().seal(caller.forwarded(request.getHops(), ""), stream),
                Messages::of);
    }

    @Override
    public void forceClose(ForceCloseRequest request, StreamObserver<Stream> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(
                client,
                (service, caller) -> {
                    if (!request.getAcceptLoss()) {
                        return service.streams().forceClose(caller, stream, request.getSegment());
                    }
                    return request.hasSegment()
                            ? service.streams().acceptLoss(caller, stream, request.getSegment())
                            : service.streams().acceptLosses(caller, stream);
                },
                Messages::of);
    }

    @Override
    public void defaults(DefaultsRequest request, StreamObserver<Config> client) {
        CallResults.unary(client, (service, caller) -> service.streams().defaults(caller), Messages::of);
    }

    @Override
    public void setDefaults(Config request, StreamObserver<Config> client) {
        CallResults.unary(
                client,
                (service, caller) -> service.streams().setDefaults(caller, Requests.settings(request)),
                Messages::of);
    }
}
