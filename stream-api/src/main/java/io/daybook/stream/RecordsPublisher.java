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
            Reading reading = new Reading(subscriber);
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
    private final class Reading implements Flow.Subscription {
        private final Flow.Subscriber<? super Records> subscriber;

        // The mutable fields are guarded by this.
        private long wanted;
        // Starts as true, so that no signal is delivered before onSubscribe has returned.
        private boolean working = true;
        private boolean over;
        private @Nullable CompletableFuture<Records> next;
        private @Nullable Throwable refused;

        Reading(Flow.Subscriber<? super Records> subscriber) {
            this.subscriber = subscriber;
        }

        void begin() {
            synchronized (this) {
                working = false;
            }
            work();
        }

        @Override
        public void request(long n) {
            synchronized (this) {
                if (n <= 0) {
                    refused = new IllegalArgumentException("a subscriber must request at least 1 element, not " + n);
                } else {
                    wanted = wanted + n < 0 ? Long.MAX_VALUE : wanted + n;
                }
                if (working || next != null && refused == null) {
                    // The delivery in progress, or the one after the pending read, will see the new demand.
                    return;
                }
            }
            Threads.runBlocking(this::work);
        }

        @Override
        public void cancel() {
            CompletableFuture<Records> waiting;
            synchronized (this) {
                if (over) {
                    return;
                }
                over = true;
                waiting = next;
            }
            if (waiting != null) {
                waiting.cancel(false);
            }
            reader.close();
        }

        private void work() {
            while (true) {
                Throwable failure;
                CompletableFuture<Records> ready;
                synchronized (this) {
                    if (working || over || refused == null && (next == null ? wanted == 0 : !next.isDone())) {
                        return;
                    }
                    working = true;
                    failure = refused;
                    ready = next;
                }
                if (failure != null) {
                    if (end()) {
                        subscriber.onError(failure);
                    }
                } else if (ready == null) {
                    CompletableFuture<Records> asked = reader.next();
                    synchronized (this) {
                        next = asked;
                    }
                    asked.whenComplete((records, unread) -> Threads.runBlocking(this::work));
                } else {
                    deliver(ready);
                }
                synchronized (this) {
                    working = false;
                }
            }
        }

        /** Signals the outcome of a completed read. */
        private void deliver(CompletableFuture<Records> ready) {
            synchronized (this) {
                next = null;
                wanted -= wanted == Long.MAX_VALUE ? 0 : 1;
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
                if (over) {
                    return false;
                }
                over = true;
            }
            reader.close();
            return true;
        }
    }
}
