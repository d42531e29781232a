package io.daybook.proxy.owned;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Lets many follow a stream for the price of one. {@link #open} may be called by any thread; the rest belongs to the loop. */
public final class SharedTails {
    private final Namespace namespace;
    private final Loop loop;
    private final OwnedMetrics metrics;
    private final long keptBytesMax;
    private final TreeMap<String, Followed> streams = new TreeMap<>(); // by key
    private long keptBytes; // of all of them

    public SharedTails(Namespace namespace, Loop loop) {
        this(namespace, loop, DataSize.bytes(Runtime.getRuntime().maxMemory() / 8));
    }

    /** @param keptMax what it keeps of all streams together */
    public SharedTails(Namespace namespace, Loop loop, DataSize keptMax) {
        this.keptBytesMax = keptMax.bytes();
        this.namespace = namespace;
        this.loop = loop;
        this.metrics = new OwnedMetrics(namespace.metrics());
    }

    /** A stream with followers; the tail is null while none could be had. */
    final class Followed implements SharedTail.EndListener {
        private final String key;
        private @Nullable SharedTail tail;
        private @Nullable Throwable failure;
        private int followers;

        private Followed(String key) {
            this.key = key;
        }

        /** Returns why these followers cannot continue, or null. Later followers of the stream are not affected. */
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

    /** Reads as {@link Namespace#openReader} does, for somebody who means to follow the stream. */
    public CompletableFuture<StreamReader> open(String stream, StartPosition start, ReaderOptions options) {
        return namespace.open(stream).thenCompose(found -> open(found, start, options));
    }

    /** Opens a reader of a stream that has been resolved already. */
    public CompletableFuture<StreamReader> open(LogStream stream, StartPosition start, ReaderOptions options) {
        return NewestRecords.openReader(stream, start, options, loop)
                .thenApply(own -> new Follower(this, stream, own, options, loop));
    }

    /** Counts what somebody gets to read. Any thread. */
    void delivered(Records records) {
        loop.run(() -> metrics.delivered(records));
    }

    /** Where the stream ends, as far as {@code reader} has heard, which {@link #open} gave. */
    public static long tail(StreamReader reader) {
        return reader instanceof Follower follower ? follower.tail() : reader.offset();
    }

    /** Batches are kept apart from records, so that nobody decodes what nobody wants decoded. */
    private static String key(StreamId id, boolean stored) {
        return stored ? id + " stored" : id.toString();
    }

    Followed join(StreamId id, boolean stored) {
        Followed followed = streams.computeIfAbsent(key(id, stored), Followed::new);
        followed.followers++;
        metrics.followers.add(1);
        return followed;
    }

    void leave(Followed followed) {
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

    /** The newest records of a stream that somebody has joined. */
    SharedTail tail(Followed followed, LogStream stream, boolean stored) {
        SharedTail known = followed.tail;
        if (known != null) {
            return known;
        }
        SharedTail made = new SharedTail(stream, stored, loop, this::kept, followed);
        metrics.tails.add(1);
        followed.tail = made;
        return made;
    }

    /** Beyond the limit those that keep most let their oldest records go, and some more, so that this is not needed again at once. */
    private void kept(long more) {
        keptBytes += more;
        if (keptBytes <= keptBytesMax) {
            return;
        }
        for (long most = SharedTail.KEPT_BYTES_MAX / 2; keptBytes > keptBytesMax / 8 * 7 && most > 0; most /= 2) {
            for (Followed each : streams.values()) {
                keptBytes -= each.tail == null ? 0 : each.tail.shrink(most);
            }
        }
    }
}
