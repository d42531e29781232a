package io.daybook.proxy.owned;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Opens readers for clients that follow streams. The followers of a stream share one read of its newest records.
 *
 * <p>Thread safety: public methods are safe from any thread. All other state is confined to the loop.
 */
public final class SharedTails implements AutoCloseable {
    private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(30);

    private final Namespace namespace;
    private final Loop loop;
    private final OwnedMetrics metrics;
    private final ProxyMemory memory;
    private final long bufferedBytesMax;
    private final TreeMap<String, FollowedStream> streams = new TreeMap<>();
    private final Set<Follower> followers = new LinkedHashSet<>();
    private long bufferedBytes;
    private boolean closed;

    /** Creates an instance with the default memory budgets for this JVM's heap. */
    public SharedTails(Namespace namespace, Loop loop) {
        this(namespace, loop, ProxyMemory.of(ProxyMemory.affordable(), loop.clock()));
    }

    /**
     * Creates an instance with the default memory budgets, except for the shared tails.
     *
     * @param bufferMax the limit for the buffered records of all streams together
     */
    public SharedTails(Namespace namespace, Loop loop, DataSize bufferMax) {
        this(namespace, loop, ProxyMemory.of(ProxyMemory.affordable(), loop.clock()), bufferMax);
    }

    public SharedTails(Namespace namespace, Loop loop, ProxyMemory memory) {
        this(namespace, loop, memory, memory.sharedTails());
    }

    private SharedTails(Namespace namespace, Loop loop, ProxyMemory memory, DataSize bufferMax) {
        this.namespace = namespace;
        this.loop = loop;
        this.memory = memory;
        this.bufferedBytesMax = bufferMax.bytes();
        this.metrics = new OwnedMetrics(namespace.metrics());
    }

    /**
     * A stream that has followers. Its shared tail is null until a follower needs one, and becomes null again when the
     * shared tail ends.
     */
    final class FollowedStream implements SharedTail.EndListener {
        private final String key;
        private @Nullable SharedTail tail;
        private @Nullable Throwable failure;
        private int followers;

        private FollowedStream(String key) {
            this.key = key;
        }

        /**
         * Returns why the current followers cannot continue, or null. Later followers of the stream are not affected.
         */
        @Nullable
        Throwable failure() {
            return failure;
        }

        @Override
        public void failed(Throwable cause) {
            failure = cause;
            streams.remove(key, this);
        }

        @Override
        public void ended() {
            tail = null;
            metrics.tails.add(-1);
        }
    }

    /** Returns the budgets that reads are charged to. */
    public ProxyMemory memory() {
        return memory;
    }

    /** Resolves the name of a stream and opens a follower whose records are not charged to a response. */
    public CompletableFuture<StreamReader> open(String stream, StartPosition start, ReaderOptions options) {
        return namespace.open(stream).thenCompose(found -> open(found, start, options));
    }

    /** Opens a follower whose records are not charged to a response. */
    public CompletableFuture<StreamReader> open(LogStream stream, StartPosition start, ReaderOptions options) {
        return open(stream, start, options, null);
    }

    /**
     * Opens a follower. Fails with Throttled if there is no memory for its reader within 30 s.
     *
     * @param response the memory that each read reserves for the records that it returns; the caller releases it before
     *     the next read
     */
    public CompletableFuture<StreamReader> open(
            LogStream stream, StartPosition start, ReaderOptions options, @Nullable ResponseMemory response) {
        Reservation readerMemory = memory.readers().newReservation();
        CompletableFuture<StreamReader> opened = readerMemory
                .reserve(ProxyMemory.READER_BYTES, OPEN_TIMEOUT, loop)
                .thenCompose(granted -> granted
                        ? TailWait.openReader(stream, start, options, loop)
                        : CompletableFuture.failedFuture(readerMemory.rejection()))
                .<StreamReader>thenApply(reader ->
                        new Follower(this, stream, reader.offset(), options, reader, readerMemory, response, loop))
                .whenComplete((follower, failure) -> {
                    if (failure != null) {
                        readerMemory.close();
                    }
                });
        return Futures.own(opened, StreamReader::close);
    }

    /**
     * Returns a follower at an offset that is known to be valid. The follower opens a private reader only if the shared
     * tail does not have that offset.
     */
    public StreamReader follow(
            LogStream stream, long offset, ReaderOptions options, @Nullable ResponseMemory response) {
        return new Follower(
                this, stream, offset, options, null, memory.readers().newReservation(), response, loop);
    }

    /** Fails all followers with Unavailable, including those opened later, so that their clients reconnect. */
    @Override
    public void close() {
        loop.run(() -> {
            closed = true;
            List.copyOf(followers).forEach(follower -> follower.close(stopping()));
        });
    }

    private static StreamException stopping() {
        return new StreamException.Unavailable(
                Outcome.NOT_APPLIED, "this proxy is stopping; reconnect to continue reading", null);
    }

    void onFollowerOpened(Follower follower) {
        if (closed) {
            follower.close(stopping());
        } else {
            followers.add(follower);
        }
    }

    void closed(Follower follower) {
        followers.remove(follower);
    }

    /** Counts records that a client receives. Safe from any thread. */
    void delivered(Records records) {
        loop.run(() -> metrics.delivered(records));
    }

    /** Returns the end of the stream as far as a reader from {@link #open} knows it. */
    public static long tail(StreamReader reader) {
        return reader instanceof Follower follower ? follower.tail() : reader.offset();
    }

    /**
     * Returns the key of a shared tail. Followers that want stored batches get a separate shared tail, so that batches
     * are decoded only if some follower wants records.
     */
    private static String key(StreamId id, boolean stored) {
        return stored ? id + " stored" : id.toString();
    }

    FollowedStream join(StreamId id, boolean stored) {
        FollowedStream followed = streams.computeIfAbsent(key(id, stored), FollowedStream::new);
        followed.followers++;
        metrics.followers.add(1);
        return followed;
    }

    void leave(FollowedStream followed) {
        metrics.followers.add(-1);
        if (--followed.followers == 0) {
            streams.remove(followed.key, followed);
            SharedTail tail = followed.tail;
            if (tail != null) {
                tail.close();
                metrics.tails.add(-1);
            }
        }
    }

    /** Returns the shared tail of a followed stream, and opens it if necessary. */
    SharedTail tail(FollowedStream followed, LogStream stream, boolean stored) {
        SharedTail existing = followed.tail;
        if (existing != null) {
            return existing;
        }
        SharedTail created = new SharedTail(stream, stored, loop, this::onSizeChange, followed);
        metrics.tails.add(1);
        followed.tail = created;
        return created;
    }

    /**
     * Accounts for a change in the size of a shared tail. Above the limit, shrinks the largest tails until the total is
     * at most 7/8 of the limit, so that shrinking is rarely needed.
     */
    private void onSizeChange(long deltaBytes) {
        bufferedBytes += deltaBytes;
        if (bufferedBytes <= bufferedBytesMax) {
            return;
        }
        for (long bytesMax = SharedTail.BUFFER_BYTES_MAX / 2;
                bufferedBytes > bufferedBytesMax / 8 * 7 && bytesMax > 0;
                bytesMax /= 2) {
            for (FollowedStream each : streams.values()) {
                bufferedBytes -= each.tail == null ? 0 : each.tail.shrink(bytesMax);
            }
        }
    }
}
