package io.daybook.proxy.transport;

import com.linecorp.armeria.common.ExchangeType;
import com.linecorp.armeria.common.FilteredHttpRequest;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.stream.StreamMessage;
import com.linecorp.armeria.common.stream.SubscriptionOption;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.RoutingContext;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.MemoryBudget.Unqueued;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.stream.StreamException;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;

/**
 * Accounts for the body of one request in the memory budget for requests, from its first byte until the response is
 * written. A request that does not fit is rejected before it is applied.
 *
 * <p>Thread safety: may be used from any thread, but not concurrently.
 */
public final class RequestMemory {
    private static final AttributeKey<RequestMemory> KEY = AttributeKey.valueOf(RequestMemory.class, "memory");

    /**
     * The factor by which a body's size is multiplied, because the body and the records decoded from it are in memory
     * together.
     */
    public static final int COPIES = 2;

    /**
     * Requests up to this size, such as commits and admin operations, need no reservation, and are served even while
     * the budget is exhausted.
     */
    private static final int FREE_BYTES = 4 << 10;

    /** Smaller bodies may belong to light clients, and are not reserved ahead. */
    private static final int AHEAD_BYTES_MIN = 1 << 20;

    private static final Duration AHEAD_TIMEOUT = Duration.ofSeconds(2);

    private final ServiceRequestContext context;
    private final Reservation reservation;
    private volatile long size;

    // The declared size of a body that is still arriving, if that size has been reserved.
    private volatile long reservedAhead;
    private volatile @Nullable Deadline reservedAheadUntil;

    private RequestMemory(ServiceRequestContext context, Reservation reservation) {
        this.context = context;
        this.reservation = reservation;
    }

    /** Translates a rejection into the exception that fails the body of a request. */
    public interface Rejection {
        RuntimeException translate(ServiceRequestContext context, StreamException throttled);
    }

    /** Returns a decorator that charges the requests of a service to {@code budget}. */
    public static Function<HttpService, HttpService> decorator(MemoryBudget budget, Rejection rejection) {
        return service -> new SimpleDecoratingHttpService(service) {
            @Override
            public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
                RequestMemory memory = new RequestMemory(context, budget.newReservation());
                context.setAttr(KEY, memory);
                context.log().whenComplete().thenRun(memory.reservation::close);
                request.whenComplete().thenRun(memory.reservation::clientDone);
                // Do not call context.updateRequest(), which would replace the raw path with the normalized one.
                return unwrap().serve(context, memory.new ChargedRequest(request, rejection));
            }

            /**
             * Requests streaming. With any other exchange type, Armeria buffers the whole body before it calls the
             * service.
             */
            @Override
            public ExchangeType exchangeType(RoutingContext routing) {
                return ExchangeType.BIDI_STREAMING;
            }
        };
    }

    private final class ChargedRequest extends FilteredHttpRequest {
        private final Rejection rejection;

        ChargedRequest(HttpRequest request, Rejection rejection) {
            super(request, true);
            this.rejection = rejection;
        }

        @Override
        protected HttpObject filter(HttpObject part) {
            if (part instanceof HttpData data) {
                reserveAhead(headers().contentLength());
                if (!tryResize(size + data.length())) {
                    throw rejection.translate(context, reservation.rejection());
                }
                StalledClients.watch(context, reservation);
            }
            return part;
        }

        /**
         * Overridden because the inherited method would collect the whole body first, and charge it to the budget only
         * afterwards.
         */
        @Override
        public CompletableFuture<List<HttpObject>> collect(EventExecutor executor, SubscriptionOption... options) {
            Publisher<HttpObject> parts = subscriber -> subscribe(subscriber, executor);
            return StreamMessage.of(parts).collect(executor, options);
        }
    }

    /**
     * Reserves a large body at once if memory is scarce, because bodies that grow side by side would all fail before they are complete. A slow
     * sender keeps only what it has sent.
     */
    private void reserveAhead(long declaredBytes) {
        MemoryBudget budget = reservation.budget();
        Deadline until = reservedAheadUntil;
        if (until != null) {
            reservedAhead = until.expired(budget.clock()) ? 0 : reservedAhead;
        } else if (size == 0 && declaredBytes > AHEAD_BYTES_MIN && budget.isScarce()) {
            reservedAhead = Math.min(declaredBytes, ServiceLimits.REQUEST_BYTES_MAX);
            reservedAheadUntil = Deadline.after(budget.clock(), AHEAD_TIMEOUT);
        }
    }

    private boolean tryResize(long bytes) {
        if (bytes > Math.max(size, FREE_BYTES)) {
            reservation.expedite(reservation.budget().demand().add(client(), bytes - size));
        }
        size = bytes;
        return reservation.tryResizeUnqueued(
                bytes <= FREE_BYTES ? 0 : COPIES * Math.max(bytes, reservedAhead), Unqueued.FAILS);
    }

    /** An HTTP client may use many connections, but its path names a stream. All gRPC clients share a few paths. */
    private Object client() {
        MediaType type = context.request().contentType();
        return type != null && type.subtype().startsWith("grpc") ? context.remoteAddress() : context.path();
    }

    /**
     * Charges bytes that are derived from the body, such as its decompressed form.
     *
     * @throws StreamException.Throttled if they do not fit
     */
    public static void add(ServiceRequestContext context, long bytes) {
        RequestMemory memory = context.ownAttr(KEY);
        if (memory != null) {
            set(context, memory.size + bytes);
        }
    }

    /**
     * Sets the reservation to cover {@code bytes}, once the received data has been decoded.
     *
     * @throws StreamException.Throttled if the budget is exhausted
     */
    public static void set(ServiceRequestContext context, long bytes) {
        RequestMemory memory = context.ownAttr(KEY);
        if (memory == null) {
            // The admin port has no budget.
            return;
        }
        memory.reservation.clientDone();
        memory.reservedAhead = 0;
        if (!memory.tryResize(bytes)) {
            throw memory.reservation.rejection();
        }
    }
}
