package io.daybook.proxy.peer;

import com.linecorp.armeria.client.ClientRequestContext;
import com.linecorp.armeria.client.HttpClient;
import com.linecorp.armeria.client.UnprocessedRequestException;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.ResponseCompleteException;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.OtherProxies;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.proto.AdminGrpc.AdminStub;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.proto.DataGrpc.DataStub;
import io.daybook.proxy.proto.DrainRequest;
import io.daybook.proxy.proto.FenceRequest;
import io.daybook.proxy.proto.GiveRequest;
import io.daybook.proxy.proto.LastSequenceRequest;
import io.daybook.proxy.proto.LastSequenceResponse;
import io.daybook.proxy.proto.ListProxiesRequest;
import io.daybook.proxy.proto.OwnedList;
import io.daybook.proxy.proto.OwnedRequest;
import io.daybook.proxy.proto.ProxiesGrpc.ProxiesStub;
import io.daybook.proxy.proto.Proxy;
import io.daybook.proxy.proto.ProxyList;
import io.daybook.proxy.proto.ResolveRequest;
import io.daybook.proxy.proto.ResolveResponse;
import io.daybook.proxy.proto.Stream;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.proto.TailRequest;
import io.daybook.proxy.proto.TailResponse;
import io.daybook.proxy.proto.TakeRequest;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.proxy.wire.UnaryCall;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** Asks proxies about themselves, and to hand streams to each other. Safe from any thread. */
public final class ProxyCalls implements OtherProxies {
    private static final Duration STATE_MAX = Duration.ofSeconds(2);
    private static final Duration TAKEN_MAX = Duration.ofSeconds(7); // more than a proxy waits for who writes directly
    private static final Duration ANSWERED_MAX = Duration.ofSeconds(30); // by an owner
    private static final Duration FETCHED_MAX = Duration.ofSeconds(20); // with what it asks of others
    private static final Duration DRAINED_MAX = Duration.ofMinutes(1);

    private final ConcurrentHashMap<String, ProxiesStub> proxies = new ConcurrentHashMap<>();
    private final ProxyLinks links;
    private final ConcurrentHashMap<String, Peer> owners = new ConcurrentHashMap<>();

    /** Over connections without TLS, and without a token. */
    public ProxyCalls() {
        this(ProxyLinks.PLAIN);
    }

    public ProxyCalls(ProxyLinks links) {
        this.links = links;
    }

    @Override
    public CompletableFuture<Void> take(String address, String stream, boolean handed) {
        TakeRequest request =
                TakeRequest.newBuilder().setStream(stream).setHanded(handed).build();
        return this.<Proxy>ask(address, TAKEN_MAX, (proxy, answer) -> proxy.take(request, answer))
                .thenApply(taken -> null);
    }

    /** Has the proxy at {@code address} take a stream, from whichever proxy has it. */
    public CompletableFuture<Void> fetch(String address, String stream) {
        TakeRequest request =
                TakeRequest.newBuilder().setStream(stream).setFetch(true).build();
        return this.<Proxy>ask(address, FETCHED_MAX, (proxy, answer) -> proxy.take(request, answer))
                .thenApply(taken -> null);
    }

    @Override
    public CompletableFuture<Void> give(String address, String stream, String to) {
        GiveRequest request =
                GiveRequest.newBuilder().setStream(stream).setTo(to).build();
        return this.<Proxy>ask(address, TAKEN_MAX.multipliedBy(2), (proxy, answer) -> proxy.give(request, answer))
                .thenApply(given -> null);
    }

    @Override
    public CompletableFuture<ProxyState> state(String address) {
        return list(address, true, STATE_MAX).thenApply(states -> states.get(0));
    }

    /** The proxies of a cluster that answer, as the one at {@code address} knows them. */
    public CompletableFuture<List<ProxyState>> states(String address) {
        return list(address, false, STATE_MAX.multipliedBy(2));
    }

    private CompletableFuture<List<ProxyState>> list(String address, boolean alone, Duration patience) {
        ListProxiesRequest request =
                ListProxiesRequest.newBuilder().setAlone(alone).build();
        return this.<ProxyList>ask(address, patience, (proxy, answer) -> proxy.list(request, answer))
                .thenApply(list ->
                        list.getProxiesList().stream().map(Messages::state).toList());
    }

    /** Names of the streams that a proxy owns now, in order. */
    public CompletableFuture<List<String>> owned(String address) {
        return this.<OwnedList>ask(
                        address, STATE_MAX, (proxy, answer) -> proxy.owned(OwnedRequest.getDefaultInstance(), answer))
                .thenApply(list -> List.copyOf(list.getStreamsList()));
    }

    /** Has a proxy hand over all its streams and take no more, or with {@code end} take streams again. */
    public CompletableFuture<ProxyState> drain(String address, boolean end) {
        DrainRequest request = DrainRequest.newBuilder().setEnd(end).build();
        return this.<Proxy>ask(address, DRAINED_MAX, (proxy, answer) -> proxy.drain(request, answer))
                .thenApply(Messages::state);
    }

    /** Hands on an append to the proxy that owns its stream. Fails with Unavailable, nothing having been stored, if that one cannot be reached or has the stream no more. */
    public CompletableFuture<AppendResponse> append(String address, AppendRequest request) {
        return owner(
                address,
                (peer, answer) -> peer.data().withDeadlineAfter(ANSWERED_MAX).append(request, answer));
    }

    /** What only the owner of a stream can tell: its tail. Fails as {@link #append} does. */
    public CompletableFuture<TailResponse> tail(String address, TailRequest request) {
        return owner(
                address,
                (peer, answer) -> peer.data().withDeadlineAfter(ANSWERED_MAX).tail(request, answer));
    }

    /** As {@link #tail}, the last number of a producer. */
    public CompletableFuture<LastSequenceResponse> lastSequence(String address, LastSequenceRequest request) {
        return owner(
                address,
                (peer, answer) -> peer.data().withDeadlineAfter(ANSWERED_MAX).lastSequence(request, answer));
    }

    /** What became of an append. Fails as {@link #append} does. */
    public CompletableFuture<ResolveResponse> resolve(String address, ResolveRequest request) {
        return owner(
                address,
                (peer, answer) -> peer.data().withDeadlineAfter(ANSWERED_MAX).resolve(request, answer));
    }

    /** Has the owner raise the fence of its stream. Fails as {@link #append} does. */
    public CompletableFuture<TailResponse> fence(String address, FenceRequest request) {
        return owner(address, (peer, answer) -> peer.admin().fence(request, answer));
    }

    /** Has the owner end its stream for good. Fails as {@link #append} does. */
    public CompletableFuture<Stream> seal(String address, StreamRequest request) {
        return owner(address, (peer, answer) -> peer.admin().seal(request, answer));
    }

    private <T> CompletableFuture<T> owner(String address, BiConsumer<Peer, StreamObserver<T>> call) {
        if (!links.reaches(address)) {
            return CompletableFuture.failedFuture(unreachable(address));
        }
        return UnaryCall.start(call, peer(address))
                .exceptionallyCompose(thrown -> CompletableFuture.failedFuture(failure(address, thrown)));
    }

    @Override
    public Appends appends(String address, Target stream, int hops) {
        return links.reaches(address)
                ? new RemoteAppends(address, peer(address).data(), stream, hops)
                : new Unreachable(unreachable(address));
    }

    /** Appends that get nowhere. */
    private record Unreachable(StreamException why) implements Appends {
        @Override
        public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
            return CompletableFuture.failedFuture(why);
        }

        @Override
        public void close() {}
    }

    private static StreamException unreachable(String address) {
        return silence(address, Outcome.NOT_APPLIED, new IllegalArgumentException(address));
    }

    /** What {@code thrown} says of a call to {@code address}; that nothing was done if it did not get there. */
    static StreamException failure(String address, Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof UnprocessedRequestException) {
                return silence(address, Outcome.NOT_APPLIED, thrown);
            }
        }
        StreamException failure = Failures.from(thrown);
        AppendAttempt attempt = Failures.attempt(thrown);
        if (attempt != null) {
            return failure.of(attempt);
        }
        boolean silent = failure instanceof StreamException.Unavailable && failure.outcome() == Outcome.UNKNOWN;
        return silent ? silence(address, Outcome.UNKNOWN, thrown) : failure;
    }

    private <T> CompletableFuture<T> ask(
            String address, Duration patience, BiConsumer<ProxiesStub, StreamObserver<T>> call) {
        ProxiesStub proxy;
        try {
            proxy = proxies.computeIfAbsent(address, this::connect);
        } catch (IllegalArgumentException noAddress) {
            return CompletableFuture.failedFuture(silence(address, Outcome.UNKNOWN, noAddress));
        }
        return UnaryCall.start(call, proxy.withDeadlineAfter(patience)).exceptionallyCompose(thrown -> {
            StreamException failure = Failures.from(thrown);
            boolean silent = failure instanceof StreamException.Unavailable && failure.outcome() == Outcome.UNKNOWN;
            return CompletableFuture.failedFuture(silent ? silence(address, Outcome.UNKNOWN, thrown) : failure);
        });
    }

    private record Peer(DataStub data, AdminStub admin) {}

    private Peer peer(String address) {
        return owners.computeIfAbsent(
                address,
                url -> new Peer(
                        links.calls(url)
                                .decorator(ProxyCalls::endQuietly)
                                .responseTimeout(Duration.ZERO)
                                .maxResponseLength(0)
                                .build(DataStub.class),
                        links.calls(url).responseTimeout(Duration.ofMinutes(1)).build(AdminStub.class)));
    }

    /** A proxy may end a session that is still asked through; its answer says why, and the log need not. */
    private static HttpResponse endQuietly(HttpClient next, ClientRequestContext context, HttpRequest request)
            throws Exception {
        HttpRequest quiet = request.mapError(
                failure -> failure instanceof StatusRuntimeException ? ResponseCompleteException.get() : failure);
        context.updateRequest(quiet);
        return next.execute(context, quiet);
    }

    private ProxiesStub connect(String address) {
        return links.calls(address).responseTimeout(DRAINED_MAX).build(ProxiesStub.class);
    }

    private static StreamException silence(String address, Outcome outcome, Throwable cause) {
        return new StreamException.Unavailable(outcome, "no proxy answers at %s".formatted(address), cause);
    }
}
