package io.daybook.proxy.client;

import com.linecorp.armeria.client.ClientRequestContext;
import com.linecorp.armeria.client.HttpClient;
import com.linecorp.armeria.client.grpc.GrpcClientBuilder;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.ResponseCompleteException;
import io.daybook.proxy.proto.AdminGrpc.AdminStub;
import io.daybook.proxy.proto.CursorsGrpc.CursorsStub;
import io.daybook.proxy.proto.DataGrpc.DataStub;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.proxy.wire.UnaryCall;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamOwner;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** The proxies that a client knows, and those that they name. Safe from any thread. */
final class Peers {
    private static final Duration ANSWER_MAX = Duration.ofMinutes(1);

    private final List<String> addresses; // such as http://127.0.0.1:3180
    private final ProxyLinks links;
    private final AtomicInteger preferred = new AtomicInteger();
    private final ConcurrentHashMap<String, Peer> peers = new ConcurrentHashMap<>();

    Peers(List<String> addresses, ProxyLinks links) {
        this.addresses = addresses;
        this.links = links;
    }

    /** One proxy; calls of {@code admin} have a limit of time, those of the others have none. */
    record Peer(String address, DataStub data, AdminStub admin, AdminStub watches, CursorsStub cursors) {}

    /** The one to ask, until it does not answer. */
    Peer any() {
        return at(addresses.get(Math.floorMod(preferred.get(), addresses.size())));
    }

    Peer at(String address) {
        return peers.computeIfAbsent(address, this::connect);
    }

    /** Has others asked from now on, where there are some. */
    void avoid(Peer silent) {
        int now = preferred.get();
        if (addresses.get(Math.floorMod(now, addresses.size())).equals(silent.address())) {
            preferred.compareAndSet(now, now + 1);
        }
    }

    /** The proxy that {@code failure} names as the stream's owner, unless that is {@code silent}; or else any. */
    Peer after(StreamException failure, String silent) {
        StreamOwner owner = failure instanceof StreamException.Owned owned
                ? owned.owner()
                : failure instanceof StreamException.OwnershipLost lost ? lost.owner() : null;
        return owner != null
                        && links.reaches(owner.address())
                        && !owner.address().equals(silent)
                ? at(owner.address())
                : any();
    }

    <T> CompletableFuture<T> ask(BiConsumer<Peer, StreamObserver<T>> call) {
        return ask(call, thrown -> false);
    }

    /** @param changed whether {@code call} asks for something else since it has failed with this */
    <T> CompletableFuture<T> ask(BiConsumer<Peer, StreamObserver<T>> call, Predicate<Throwable> changed) {
        return ask(call, changed, any(), addresses.size());
    }

    /** Asks another proxy where one does not answer, or names it; what was asked may then be done twice, which its failure shows. */
    private <T> CompletableFuture<T> ask(
            BiConsumer<Peer, StreamObserver<T>> call, Predicate<Throwable> changed, Peer peer, int attempts) {
        return UnaryCall.start(call, peer).exceptionallyCompose(thrown -> {
            StreamException failure = Failures.from(thrown);
            boolean silent = failure instanceof StreamException.Unavailable; // or has said: ask another one
            if (silent) {
                avoid(peer);
            }
            Peer next = after(failure, "");
            boolean worthIt = silent && attempts > 1
                    || failure instanceof StreamException.Owned && !next.equals(peer) && attempts >= 0
                    || changed.test(thrown) && attempts >= 0;
            return worthIt ? ask(call, changed, next, attempts - 1) : CompletableFuture.failedFuture(failure);
        });
    }

    private Peer connect(String address) {
        GrpcClientBuilder sessions = links.calls(address)
                .decorator(Peers::endQuietly)
                .responseTimeout(Duration.ZERO)
                .maxResponseLength(0);
        GrpcClientBuilder calls = links.calls(address).responseTimeout(ANSWER_MAX);
        return new Peer(
                address,
                sessions.build(DataStub.class),
                calls.build(AdminStub.class),
                sessions.build(AdminStub.class),
                sessions.build(CursorsStub.class));
    }

    /** A proxy may end a session that is still asked through; its answer says why, and the log need not. */
    private static HttpResponse endQuietly(HttpClient next, ClientRequestContext context, HttpRequest request)
            throws Exception {
        HttpRequest quiet = request.mapError(
                failure -> failure instanceof StatusRuntimeException ? ResponseCompleteException.get() : failure);
        context.updateRequest(quiet);
        return next.execute(context, quiet);
    }
}
