package io.daybook.proxy.grpc;

import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.Serving;
import io.daybook.proxy.proto.DrainRequest;
import io.daybook.proxy.proto.GiveRequest;
import io.daybook.proxy.proto.ListProxiesRequest;
import io.daybook.proxy.proto.OwnedList;
import io.daybook.proxy.proto.OwnedRequest;
import io.daybook.proxy.proto.ProxiesGrpc;
import io.daybook.proxy.proto.Proxy;
import io.daybook.proxy.proto.ProxyList;
import io.daybook.proxy.proto.TakeRequest;
import io.daybook.proxy.wire.Messages;
import io.daybook.proxy.wire.ProxyState;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** What proxies ask each other, and those who run them. Safe from any thread. */
public final class ProxyService extends ProxiesGrpc.ProxiesImplBase {
    private final Supplier<Serving> serving;

    public ProxyService(Supplier<Serving> serving) {
        this.serving = serving;
    }

    @Override
    public void list(ListProxiesRequest request, StreamObserver<ProxyList> caller) {
        Answers.unary(caller, () -> {
            OwnedStreams owned = serving.get().owned();
            CompletableFuture<List<ProxyState>> states =
                    request.getAlone() ? owned.state().thenApply(List::of) : owned.states();
            return states.thenApply(all -> ProxyList.newBuilder()
                    .addAllProxies(all.stream().map(Messages::of).toList())
                    .build());
        });
    }

    @Override
    public void owned(OwnedRequest request, StreamObserver<OwnedList> caller) {
        Answers.unary(
                caller,
                () -> serving.get()
                        .owned()
                        .names()
                        .thenApply(names ->
                                OwnedList.newBuilder().addAllStreams(names).build()));
    }

    @Override
    public void drain(DrainRequest request, StreamObserver<Proxy> caller) {
        Answers.unary(caller, () -> {
            OwnedStreams owned = serving.get().owned();
            return state(owned, request.getEnd() ? owned.resume() : owned.drain());
        });
    }

    @Override
    public void take(TakeRequest request, StreamObserver<Proxy> caller) {
        Answers.unary(caller, () -> {
            OwnedStreams owned = serving.get().owned();
            String stream = request.getStream();
            return state(owned, request.getFetch() ? owned.fetch(stream) : owned.take(stream, request.getHanded()));
        });
    }

    @Override
    public void give(GiveRequest request, StreamObserver<Proxy> caller) {
        Answers.unary(caller, () -> {
            OwnedStreams owned = serving.get().owned();
            return state(owned, owned.give(request.getStream(), request.getTo()));
        });
    }

    private static CompletableFuture<Proxy> state(OwnedStreams owned, CompletableFuture<Void> step) {
        return step.thenCompose(done -> owned.state()).thenApply(Messages::of);
    }
}
