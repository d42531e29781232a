package io.daybook.proxy.grpc;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.access.Callers;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.Serving;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.StreamException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Appends of one caller, in the order in which they come. So many are under way at most, and so many bytes. Belongs to the thread of its connection: what
 * is sent from there would overtake what others send.
 */
final class AppendSession implements StreamObserver<AppendRequest> {
    private static final int UNDER_WAY_MAX = 16;
    private static final long UNDER_WAY_BYTES_MAX = 8 << 20; // beyond which nothing more is asked for

    private final Supplier<Serving> serving;
    private final BiFunction<AppendRequest, String, CompletableFuture<AppendResponse>> single;
    private final ServerCallStreamObserver<AppendResponse> caller;
    private final ServiceRequestContext context = ServiceRequestContext.current();
    private final EventLoop loop = context.eventLoop();
    private final ArrayDeque<UnderWay> underWay = new ArrayDeque<>();
    private long underWayBytes;
    private boolean asked; // for a request that has not come yet
    private AppendRequest first = AppendRequest.getDefaultInstance(); // without its records
    private boolean begun;
    private @Nullable Appends appends; // unless they are independent
    private boolean refused; // for its shape
    private boolean complete; // nothing more will come
    private boolean over;

    private record UnderWay(CompletableFuture<AppendResponse> appended, int bytes) {}

    /** @param single appends one request for a caller as if it had come alone */
    AppendSession(
            Supplier<Serving> serving,
            BiFunction<AppendRequest, String, CompletableFuture<AppendResponse>> single,
            ServerCallStreamObserver<AppendResponse> caller) {
        this.serving = serving;
        this.single = single;
        this.caller = caller;
        caller.disableAutoRequest();
        caller.setOnCancelHandler(this::end);
        ask();
    }

    /** Asks for one more request if there is room: a caller may have so many outstanding, and so many bytes. */
    private void ask() {
        if (!asked && !over && underWay.size() < UNDER_WAY_MAX && underWayBytes < UNDER_WAY_BYTES_MAX) {
            asked = true;
            caller.request(1);
        }
    }

    @Override
    public void onNext(AppendRequest request) {
        asked = false;
        if (over || refused) {
            return;
        }
        CompletableFuture<AppendResponse> appended;
        try {
            if (!begun) {
                begun = true;
                first = request.toBuilder().clearRecords().clearEncoded().build();
            } else if (!request.getStream().isEmpty() && !request.getStream().equals(first.getStream())) {
                throw new StreamException.Invalid("a session is for one stream, %s".formatted(first.getStream()));
            }
            appended = first.getIndependent()
                    ? single.apply(ofSession(request), Callers.of(context, first.getCaller()))
                    : inOrder()
                            .append(Messages.records(request), Messages.options(request))
                            .thenApply(Messages::of);
            appended = KnownById.orNewName(serving, first.getId(), appended);
        } catch (RuntimeException malformed) {
            refused = !first.getIndependent(); // with all that comes behind it
            appended = CompletableFuture.failedFuture(malformed);
        }
        UnderWay next = new UnderWay(appended, request.getSerializedSize());
        underWay.add(next);
        underWayBytes += next.bytes();
        appended.whenComplete((result, failure) -> loop.execute(this::answer));
        ask();
    }

    private Appends inOrder() {
        Appends known = appends;
        if (known == null) {
            Target target = new Target(first.getStream(), first.getId(), first.getAvoid())
                    .notWaiting()
                    .by(Callers.of(context, first.getCaller()));
            known = serving.get().owned().inOrder(target, first.getHops());
            appends = known;
        }
        return known;
    }

    private AppendRequest ofSession(AppendRequest request) {
        return request.toBuilder()
                .setStream(first.getStream())
                .setId(first.getId())
                .build();
    }

    /** Answers what is done, in the order of the requests: one that is refused for its shape is done before those that are being stored. */
    private void answer() {
        while (!over && !underWay.isEmpty() && underWay.element().appended().isDone()) {
            UnderWay done = underWay.remove();
            underWayBytes -= done.bytes();
            done.appended().whenComplete((result, failure) -> {
                if (failure != null && first.getIndependent()) {
                    caller.onNext(AppendResponse.newBuilder()
                            .setFailure(Failures.inPlace(failure))
                            .build());
                } else if (failure != null) {
                    end();
                    caller.onError(Failures.of(failure));
                } else {
                    caller.onNext(result);
                }
            });
        }
        ask();
        if (complete && underWay.isEmpty() && !over) {
            end();
            caller.onCompleted();
        }
    }

    @Override
    public void onCompleted() {
        complete = true;
        answer();
    }

    @Override
    public void onError(Throwable gone) {
        end();
    }

    private void end() {
        over = true;
        if (appends != null) {
            appends.close();
        }
    }
}
