package io.daybook.proxy.grpc;

import com.google.protobuf.CodedOutputStream;
import io.daybook.proxy.proto.DrainRequest;
import io.daybook.proxy.proto.GiveRequest;
import io.daybook.proxy.proto.ListProxiesRequest;
import io.daybook.proxy.proto.OwnedList;
import io.daybook.proxy.proto.OwnedRequest;
import io.daybook.proxy.proto.PingRequest;
import io.daybook.proxy.proto.PingResponse;
import io.daybook.proxy.proto.ProxiesGrpc;
import io.daybook.proxy.proto.Proxy;
import io.daybook.proxy.proto.ProxyList;
import io.daybook.proxy.proto.TakeRequest;
import io.daybook.proxy.wire.Messages;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Implements the gRPC service {@code Proxies} by delegating to the proxy's protocol-independent operations. */
final class ProxyService extends ProxiesGrpc.ProxiesImplBase {

    @Override
    public void list(ListProxiesRequest request, StreamObserver<ProxyList> client) {
        CallResults.unary(
                client,
                (service, caller) -> request.getAlone()
                        ? service.proxies().state(caller).thenApply(List::of)
                        : service.proxies().list(caller),
                states -> ProxyList.newBuilder()
                        .addAllProxies(states.stream().map(Messages::of).toList())
                        .build());
    }

    @Override
    public void ping(PingRequest request, StreamObserver<PingResponse> client) {
        CallResults.unary(
                client,
                (service, caller) -> service.proxies()
                        .ping(caller)
                        .thenCombine(
                                request.getCheckBookies()
                                        ? service.proxies().canStore(caller)
                                        : CompletableFuture.completedFuture(false),
                                (result, canStore) -> PingResponse.newBuilder()
                                        .setInstanceId(result.instanceId())
                                        .setStalled(result.stalled())
                                        .setChanges(result.changes())
                                        .setCanStore(canStore)),
                PingResponse.Builder::build);
    }

    @Override
    public void owned(OwnedRequest request, StreamObserver<OwnedList> client) {
        CallResults.unary(
                client,
                (service, caller) -> service.proxies().ownedStreams(caller),
                names -> page(names, request.getAfter()));
    }

    /**
     * Returns one page of the sorted {@code names}. The page starts after the name {@code after}, and has as many names
     * as fit into a response.
     */
    static OwnedList page(List<String> names, String after) {
        OwnedList.Builder page = OwnedList.newBuilder();
        ResponseSize size = new ResponseSize();
        for (String name : names) {
            if (name.compareTo(after) > 0) {
                if (!size.tryAdd(CodedOutputStream.computeStringSizeNoTag(name))) {
                    return page.setNext(page.getStreams(page.getStreamsCount() - 1))
                            .build();
                }
                page.addStreams(name);
            }
        }
        return page.build();
    }

    @Override
    public void drain(DrainRequest request, StreamObserver<Proxy> client) {
        CallResults.unary(
                client,
                (service, caller) -> request.getEnd()
                        ? service.proxies().resume(caller)
                        : service.proxies().drain(caller),
                Messages::of);
    }

    @Override
    public void take(TakeRequest request, StreamObserver<Proxy> client) {
        CallResults.unary(
                client,
                (service, caller) -> request.getFetch()
                        ? service.proxies().fetch(caller, request.getStream())
                        : service.proxies().take(caller, request.getStream(), request.getHanded()),
                Messages::of);
    }

    @Override
    public void give(GiveRequest request, StreamObserver<Proxy> client) {
        CallResults.unary(
                client,
                (service, caller) -> service.proxies().give(caller, request.getStream(), request.getTo()),
                Messages::of);
    }
}
