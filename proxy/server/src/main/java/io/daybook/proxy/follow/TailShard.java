package io.daybook.proxy.follow;

import io.daybook.base.exec.Loop;
import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.proxy.memory.StreamMemory;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The followers and shared tails of the streams on one loop.
 *
 * <p>Thread safety: confined to the loop, except {@link #loop}, {@link #delivered}, {@link #shrinkLater},
 * {@link #setCutOff} and {@link #close}.
 */
final class TailShard {
    private final Loop loop;
    private final Counter deliveredBytes;
    private final Gauge tailCount;
    private final Gauge followerCount;
    private final Budget budget;
    private final TreeMap<String, FollowedStream> streams = new TreeMap<>();
    private final Set<Follower> followers = new LinkedHashSet<>();
    private final AtomicBoolean shrinkPending = new AtomicBoolean();
    private long bufferedBytes;
    private boolean closed;
    private boolean cutOff;

    /**
     * The limit for the buffered records of all shards together.
     *
     * @param streams the memory that is charged for each follower and each followed stream
     * @param usedBytes the current total
     * @param shards the number of shards
     * @param onExceeded makes all shards shrink
     */
    record Budget(StreamMemory streams, long bytesMax, AtomicLong usedBytes, int shards, Runnable onExceeded) {}

    TailShard(Loop loop, Metrics metrics, Budget budget) {
        this.loop = loop;
        this.deliveredBytes = metrics.counter("daybook.proxy.delivered.bytes");
        this.tailCount = metrics.gauge("daybook.proxy.tails.shared");
        this.followerCount = metrics.gauge("daybook.proxy.followers");
        this.budget = budget;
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
        private boolean charged;

        private FollowedStream(String key) {
            this.key = key;
        }

        /** Returns why the current followers cannot continue, or null. Later followers are not affected. */
        @Nullable
        Throwable failure() {
            return failure;
        }

        int followers() {
            return followers;
        }

        @Override
        public void failed(Throwable cause) {
            failure = cause;
            streams.remove(key, this);
        }

        @Override
        public void ended() {
            tail = null;
            tailCount.add(-1);
        }
    }

    Loop loop() {
        return loop;
    }

    /** Fails all followers with Unavailable, including those opened later. */
    void close() {
        loop.run(() -> {
            closed = true;
            List.copyOf(followers).forEach(follower -> follower.close(stopping()));
        });
    }

    void setCutOff(boolean next) {
        loop.run(() -> {
            cutOff = next;
            if (next) {
                List.copyOf(followers)
                        .forEach(follower -> follower.close(SharedTails.cutOffFailure(Outcome.NOT_APPLIED)));
            }
        });
    }

    private static StreamException stopping() {
        return StreamException.Unavailable.notApplied("this proxy is stopping; reconnect to continue reading");
    }

    void onFollowerOpened(Follower follower) {
        if (closed) {
            follower.close(stopping());
        } else if (cutOff) {
            follower.close(SharedTails.cutOffFailure(Outcome.NOT_APPLIED));
        } else {
            followers.add(follower);
        }
    }

    void closed(Follower follower) {
        followers.remove(follower);
    }

    /** Counts records that a client receives. */
    void delivered(Records records) {
        loop.run(() -> {
            for (ReadRecord record : records) {
                deliveredBytes.add(record.content().contentBytes());
            }
            records.batches().forEach(batch -> deliveredBytes.add(batch.size()));
        });
    }

    /**
     * Returns the key of a shared tail. Followers that want stored batches get a separate shared tail, so that batches
     * are decoded only if some follower wants records.
     */
    private static String key(StreamId id, boolean stored) {
        return stored ? id + " stored" : id.toString();
    }

    /** Adds a follower to a stream. If memory is short, {@link FollowedStream#failure} of the result is set. */
    FollowedStream join(StreamId id, boolean stored) {
        String key = key(id, stored);
        FollowedStream followed = streams.get(key);
        if (!budget.streams()
                .tryFollow(StreamMemory.FOLLOWER_BYTES + (followed == null ? StreamMemory.FOLLOWED_BYTES : 0))) {
            followed = new FollowedStream(key);
            followed.failure = budget.streams().rejection();
        } else if (followed == null) {
            followed = new FollowedStream(key);
            followed.charged = true;
            streams.put(key, followed);
        }
        followed.followers++;
        followerCount.add(1);
        return followed;
    }

    void leave(FollowedStream followed) {
        followerCount.add(-1);
        if (followed.charged) {
            budget.streams()
                    .releaseFollowed(
                            StreamMemory.FOLLOWER_BYTES + (followed.followers == 1 ? StreamMemory.FOLLOWED_BYTES : 0));
        }
        if (--followed.followers == 0) {
            streams.remove(followed.key, followed);
            SharedTail tail = followed.tail;
            if (tail != null) {
                tail.close();
                tailCount.add(-1);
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
        tailCount.add(1);
        followed.tail = created;
        return created;
    }

    /** Accounts for a change in the size of a shared tail. Above the limit, this shard shrinks before the others. */
    private void onSizeChange(long deltaBytes) {
        if (charge(deltaBytes) > budget.bytesMax() && deltaBytes > 0) {
            shrink();
            if (budget.usedBytes().get() > budget.bytesMax()) {
                budget.onExceeded().run();
            }
        }
    }

    /** Returns the new total of all shards. */
    private long charge(long deltaBytes) {
        bufferedBytes += deltaBytes;
        return budget.usedBytes().addAndGet(deltaBytes);
    }

    /** Makes this shard shrink in a task of its loop. */
    void shrinkLater() {
        if (shrinkPending.compareAndSet(false, true)) {
            loop.execute(() -> {
                shrinkPending.set(false);
                shrink();
            });
        }
    }

    /**
     * Shrinks the largest tails until the total is at most 7/8 of the limit, so that shrinking is rarely needed. A
     * shard stops once it is within its equal share of that size, because the excess is then in other shards.
     */
    private void shrink() {
        long target = budget.bytesMax() / 8 * 7;
        for (long bytesMax = SharedTail.BUFFER_BYTES_MAX / 2;
                budget.usedBytes().get() > target && bufferedBytes > target / budget.shards() && bytesMax > 0;
                bytesMax /= 2) {
            for (FollowedStream each : streams.values()) {
                charge(each.tail == null ? 0 : -each.tail.shrink(bytesMax));
            }
        }
    }
}
