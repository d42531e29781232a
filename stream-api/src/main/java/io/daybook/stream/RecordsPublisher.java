package io.daybook.stream;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Threads;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adapts a {@link StreamReader} to {@link Flow.Publisher}. Each element is the result of one call of {@code next}, and
 * the reader is called only while there is demand. Only one subscriber is accepted. Cancelling the subscription closes
 * the reader.
 *
 * <p>A subscriber is never signalled on an I/O thread, so it may block without delaying other streams.
 */
final class RecordsPublisher implements Flow.Publisher<Records> {
    private static final Logger LOG = LoggerFactory.getLogger(RecordsPublisher.class);

    private final StreamReader reader;
    private final AtomicBoolean subscribed = new AtomicBoolean();

    RecordsPublisher(StreamReader reader) {
        this.reader = reader;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super Records> subscriber) {
        Objects.requireNonNull(subscriber, "the subscriber must not be null");
        boolean first = subscribed.compareAndSet(false, true);
        Threads.runBlocking(() -> onSubscribe(subscriber, first));
    }

    private void onSubscribe(Flow.Subscriber<? super Records> subscriber, boolean first) {
        if (first) {
            ReaderSubscription reading = new ReaderSubscription(subscriber);
            subscriber.onSubscribe(reading);
            reading.begin();
        } else {
            subscriber.onSubscribe(new Flow.Subscription() {
                @Override
                public void request(long n) {}

                @Override
                public void cancel() {}
            });
            subscriber.onError(
                    new IllegalStateException("the reader of stream %s has a subscriber already; open another reader"
                            .formatted(reader.stream())));
        }
    }

    /**
     * The subscription of the one subscriber. Signals are serialized: the thread that sets {@code draining} delivers
     * everything that is pending.
     */
    private final class ReaderSubscription implements Flow.Subscription {
        private final Flow.Subscriber<? super Records> subscriber;

        // The mutable fields are guarded by this.
        private long demand;
        // Starts as true, so that no signal is delivered before onSubscribe has returned.
        private boolean draining = true;
        private boolean terminated;
        private @Nullable CompletableFuture<Records> next;
        private @Nullable Throwable invalidRequest;

        ReaderSubscription(Flow.Subscriber<? super Records> subscriber) {
            this.subscriber = subscriber;
        }

        void begin() {
            synchronized (this) {
                draining = false;
            }
            drain();
        }

        @Override
        public void request(long n) {
            synchronized (this) {
                if (n <= 0) {
                    invalidRequest =
                            new IllegalArgumentException("a subscriber must request at least 1 element, not " + n);
                } else {
                    demand = demand + n < 0 ? Long.MAX_VALUE : demand + n;
                }
                if (draining || next != null && invalidRequest == null) {
                    // The delivery in progress, or the one after the pending read, will see the new demand.
                    return;
                }
            }
            Threads.runBlocking(this::drain);
        }

        @Override
        public void cancel() {
            CompletableFuture<Records> waiting;
            synchronized (this) {
                if (terminated) {
                    return;
                }
                terminated = true;
                waiting = next;
            }
            if (waiting != null) {
                waiting.cancel(false);
            }
            reader.close();
        }

        private void drain() {
            while (true) {
                Throwable failure;
                CompletableFuture<Records> ready;
                synchronized (this) {
                    if (draining
                            || terminated
                            || invalidRequest == null && (next == null ? demand == 0 : !next.isDone())) {
                        return;
                    }
                    draining = true;
                    failure = invalidRequest;
                    ready = next;
                }
                if (failure != null) {
                    if (end()) {
                        subscriber.onError(failure);
                    }
                } else if (ready == null) {
                    CompletableFuture<Records> read = reader.next();
                    synchronized (this) {
                        next = read;
                    }
                    read.whenComplete((records, unread) -> Threads.runBlocking(this::drain));
                } else {
                    deliver(ready);
                }
                synchronized (this) {
                    draining = false;
                }
            }
        }

        /** Signals the outcome of a completed read. */
        private void deliver(CompletableFuture<Records> ready) {
            synchronized (this) {
                next = null;
                demand -= demand == Long.MAX_VALUE ? 0 : 1;
            }
            ready.whenComplete((records, failure) -> {
                if (failure != null) {
                    if (end()) {
                        subscriber.onError(Futures.cause(failure));
                    }
                    return;
                }
                if (!records.isEmpty() || !records.gaps().isEmpty()) {
                    try {
                        subscriber.onNext(records);
                    } catch (RuntimeException | Error bug) {
                        end();
                        LOG.error(
                                "a subscriber of stream {} failed; its subscription is cancelled",
                                reader.stream(),
                                bug);
                        return;
                    }
                }
                if (records.endOfStream() && end()) {
                    subscriber.onComplete();
                }
            });
        }

        /** Ends the subscription; returns false if it had already ended. */
        private boolean end() {
            synchronized (this) {
                if (terminated) {
                    return false;
                }
                terminated = true;
            }
            reader.close();
            return true;
        }
    }
}
