package io.daybook.proxy.transport;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.AggregationOptions;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseDuplicator;
import com.linecorp.armeria.common.stream.StreamMessageWrapper;
import com.linecorp.armeria.common.stream.SubscriptionOption;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * Reports when a part of a streaming response has been written to the socket. Armeria's own signals,
 * {@code whenConsumed} and gRPC's {@code isReady}, fire too early, when the data is only queued. The connection
 * requests the next part of a response only after it has written the previous one, so this class treats each such
 * request as the signal.
 *
 * <p>Thread safety: confined to the event loop of the connection.
 */
public final class WriteTracker {
    private static final AttributeKey<WriteTracker> KEY = AttributeKey.valueOf(WriteTracker.class, "tracker");

    private final ServiceRequestContext context;
    private Runnable listener = () -> {};
    private boolean writing;

    private WriteTracker(ServiceRequestContext context) {
        this.context = context;
    }

    /** Returns the tracker of a request. It sees only a response that is passed through {@link #track}. */
    public static WriteTracker of(ServiceRequestContext context) {
        WriteTracker tracker = context.ownAttr(KEY);
        if (tracker == null) {
            tracker = new WriteTracker(context);
            context.setAttr(KEY, tracker);
        }
        return tracker;
    }

    /** Returns the response to send instead of {@code response}. */
    public HttpResponse track(HttpResponse response) {
        return new TrackedResponse(response);
    }

    /** Returns whether the connection has taken a part of the response that it has not written yet. */
    public boolean isWriting() {
        return writing;
    }

    /** Sets a listener that runs in a separate event loop task after each completed write. */
    public void onWritten(Runnable next) {
        listener = next;
    }

    private final class TrackedResponse extends StreamMessageWrapper<HttpObject> implements HttpResponse {
        TrackedResponse(HttpResponse delegate) {
            super(delegate);
        }

        @Override
        public void subscribe(
                Subscriber<? super HttpObject> subscriber, EventExecutor executor, SubscriptionOption... options) {
            super.subscribe(new DemandObserver(subscriber), executor, options);
        }

        @Override
        public HttpResponseDuplicator toDuplicator(EventExecutor executor) {
            return HttpResponse.super.toDuplicator(executor);
        }

        @Override
        public HttpResponseDuplicator toDuplicator() {
            return HttpResponse.super.toDuplicator();
        }

        @Override
        @SuppressWarnings("unchecked")
        public CompletableFuture<AggregatedHttpResponse> aggregate(AggregationOptions options) {
            return super.aggregate(options);
        }
    }

    private final class DemandObserver implements Subscriber<HttpObject> {
        private final Subscriber<? super HttpObject> connection;
        private long demand;

        DemandObserver(Subscriber<? super HttpObject> connection) {
            this.connection = connection;
        }

        @Override
        public void onSubscribe(Subscription subscription) {
            connection.onSubscribe(new Subscription() {
                @Override
                public void request(long count) {
                    demand = count > Long.MAX_VALUE - demand ? Long.MAX_VALUE : demand + count;
                    writing = false;
                    subscription.request(count);
                    context.eventLoop().withoutContext().execute(() -> listener.run());
                }

                @Override
                public void cancel() {
                    subscription.cancel();
                }
            });
        }

        @Override
        public void onNext(HttpObject part) {
            writing = --demand == 0;
            connection.onNext(part);
        }

        @Override
        public void onError(Throwable failure) {
            connection.onError(failure);
        }

        @Override
        public void onComplete() {
            connection.onComplete();
        }
    }
}
