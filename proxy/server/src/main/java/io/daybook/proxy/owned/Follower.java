package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.stream.LogStream;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads by itself until it has come to what {@link SharedTail} keeps, then from there, and by itself again when it has fallen behind. One {@code next} at a time. Safe from any thread; what is not the
 * interface's belongs to the loop.
 */
final class Follower implements StreamReader {
    private static final long OPENING_NANOS_MAX = 100_000_000;
    private static final long REST_NANOS = 1_000_000_000;

    private final SharedTails tails;
    private final LogStream stream;
    private final ReaderOptions options;
    private final Loop loop;
    private @Nullable StreamReader own;
    private boolean reading; // by itself
    private boolean watched; // for rest
    private long readNanos; // when it last read by itself
    private SharedTails.@Nullable Followed joined;
    private boolean closed;
    private volatile long offset;
    private volatile long knownTail;

    Follower(SharedTails tails, LogStream stream, StreamReader own, ReaderOptions options, Loop loop) {
        this.tails = tails;
        this.stream = stream;
        this.own = own;
        this.options = options;
        this.loop = loop;
        this.offset = own.offset();
        loop.execute(() -> {
            if (!closed) {
                share();
                restLater();
            }
        });
    }

    private SharedTails.Followed followed() {
        SharedTails.Followed followed = joined;
        if (followed == null) {
            followed = tails.join(stream.id(), options.stored());
            joined = followed;
        }
        return followed;
    }

    private SharedTail sharedTail() {
        return tails.tail(followed(), stream, options.stored());
    }

    /** Gives up reading by itself as soon as the tail has what comes next, be it asked for or not: an open reader reads ahead. */
    private void share() {
        if (closed || followed().failure() != null) {
            return;
        }
        SharedTail tail = sharedTail();
        if (tail.opening()) {
            tail.await(this::share);
        } else if (own != null && !reading && tail.has(offset)) {
            own.close();
            own = null;
        }
    }

    /** Closes its own reader when nobody has asked for more for a while: what that has read ahead would lie in memory for as long as a caller likes. */
    private void restLater() {
        readNanos = loop.clock().nanos();
        if (!watched && own != null) {
            watched = true;
            loop.schedule(REST_NANOS, this::rest);
        }
    }

    private void rest() {
        long left = readNanos + REST_NANOS - loop.clock().nanos();
        StreamReader reader = own;
        if (reader == null || closed) {
            watched = false;
        } else if (reading || left > 0) {
            loop.schedule(reading ? REST_NANOS : left, this::rest);
        } else {
            watched = false;
            own = null;
            reader.close();
        }
    }

    /** What a caller waits for. */
    private record StreamTask(int maxRecords, long maxBytes, long untilNanos, Promise<Records> answer) {}

    @Override
    public CompletableFuture<Records> next(int maxRecords, long maxBytes, Duration maxWait) {
        Promise<Records> answer = loop.promise();
        loop.execute(() -> {
            long wait = maxWait.compareTo(Duration.ofDays(1)) > 0
                    ? Duration.ofDays(1).toNanos()
                    : maxWait.toNanos();
            serve(new StreamTask(maxRecords, maxBytes, loop.clock().nanos() + wait, answer), true);
        });
        return answer;
    }

    /** @param patient whether to wait for a tail that is being opened */
    private void serve(StreamTask request, boolean patient) {
        if (closed) {
            request.answer()
                    .completeExceptionally(new StreamException.Closed(
                            Outcome.NOT_APPLIED, "the reader of stream %s was closed".formatted(stream.name())));
            return;
        }
        Throwable invalid = followed().failure();
        if (invalid != null) {
            request.answer().completeExceptionally(invalid);
            return;
        }
        SharedTail tail = sharedTail();
        StreamReader reader = own;
        if (patient && tail.opening()) {
            new Waiting(tail, request, () -> serve(request, false)).begin(Math.min(left(request), OPENING_NANOS_MAX));
        } else if (tail.has(offset)) {
            share();
            ride(tail, request);
        } else if (reader != null) {
            readOwn(reader, request);
        } else {
            Futures.whenDone(
                    stream.openReader(StartPosition.offset(offset), options),
                    loop,
                    (opened, failure) -> loop.run(() -> {
                        own = opened;
                        if (opened == null) {
                            request.answer().completeExceptionally(failure);
                        } else if (closed || followed().failure() != null) {
                            opened.close();
                            serve(request, false);
                        } else {
                            readOwn(opened, request);
                        }
                    }));
        }
    }

    private void readOwn(StreamReader reader, StreamTask request) {
        reading = true;
        Futures.whenDone(
                reader.next(request.maxRecords(), request.maxBytes(), Duration.ofNanos(left(request))),
                loop,
                (records, failure) -> loop.run(() -> {
                    reading = false;
                    offset = reader.offset();
                    lookAtTail();
                    restLater();
                    if (records == null) {
                        request.answer().completeExceptionally(failure);
                    } else {
                        tails.delivered(records);
                        request.answer().complete(records);
                    }
                }));
    }

    private void lookAtTail() {
        if (!closed && followed().failure() == null) {
            knownTail = Math.max(offset, sharedTail().end());
        }
    }

    /** Where the stream ends, as far as is known here. Any thread. */
    long tail() {
        return Math.max(offset, knownTail);
    }

    private long left(StreamTask request) {
        return Math.max(0, request.untilNanos() - loop.clock().nanos());
    }

    private void ride(SharedTail tail, StreamTask request) {
        Records records = tail.take(offset, request.maxRecords(), request.maxBytes());
        if (records != null) {
            offset = records.endOffset(offset);
            lookAtTail();
            tails.delivered(records);
            request.answer().complete(records);
        } else if (left(request) == 0) {
            request.answer().complete(Records.NONE);
        } else {
            new Waiting(tail, request, () -> request.answer().complete(Records.NONE)).begin(left(request));
        }
    }

    /** For the next records of a tail, or its end. */
    private final class Waiting implements Runnable {
        private final SharedTail tail;
        private final StreamTask request;
        private final Runnable otherwise;
        private Loop.@Nullable Timer timer;

        /** @param otherwise what to do when the time is up */
        Waiting(SharedTail tail, StreamTask request, Runnable otherwise) {
            this.tail = tail;
            this.request = request;
            this.otherwise = otherwise;
        }

        void begin(long nanos) {
            timer = loop.schedule(nanos, () -> {
                tail.forget(this);
                otherwise.run();
            });
            tail.await(this);
        }

        @Override
        public void run() {
            if (timer != null) {
                timer.cancel();
            }
            serve(request, false);
        }
    }

    @Override
    public StreamId stream() {
        return stream.id();
    }

    @Override
    public long offset() {
        return offset;
    }

    @Override
    public PositionToken position() {
        return new PositionToken(stream.id(), offset, 0, 0);
    }

    @Override
    public void close() {
        loop.run(() -> {
            if (closed) {
                return;
            }
            closed = true;
            if (own != null) {
                own.close();
            }
            if (joined != null) {
                tails.leave(joined);
            }
        });
    }
}
