package io.daybook.stream.writer;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.Leadership;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Watches the metadata of an owned stream for changes by other processes: a new configuration, a truncation, a rename,
 * or a release request. A truncation can require a roll, because the records of an open segment cannot be deleted.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class OwnerWatch {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);
    private static final Duration IDLE_INTERVAL = Duration.ofDays(1);
    private static final Duration TRUNCATION_DELAY_MIN = Duration.ofSeconds(1);

    private final WriterEnvironment env;
    private final Runnable onNewConfig;
    private final LongConsumer onTruncated;
    private final Consumer<StreamMetadata> onRead;
    private final PeriodicTask reads;
    private final MetaStore.Watch watch;

    private RollLimits limits;
    private String name;
    private long head;
    // The metadata that showed the latest head. Kept while the writer's own metadata may still have an older head.
    private @Nullable StreamMetadata truncated;
    private int releaseRequests;
    private volatile Runnable onReleaseRequested = () -> {};
    private boolean upToDate;
    private long changes;

    // The MetaStore.eventEpoch in which the last read confirmed the ownership; NO_EVENTS after any change.
    private long confirmedEpoch = MetaStore.NO_EVENTS;

    private Loop.@Nullable Timer truncationTimer;

    /**
     * Starts watching the stream.
     *
     * @param onRead receives the result of every read
     * @param onTruncated receives the new head once the head has been unchanged for the read grace period. Without this
     *     delay, a stream that is constantly truncated to its tail would roll constantly.
     */
    OwnerWatch(
            WriterEnvironment env,
            StreamMetadata stream,
            Runnable onNewConfig,
            LongConsumer onTruncated,
            Consumer<StreamMetadata> onRead) {
        this.onRead = onRead;
        this.env = env;
        this.onNewConfig = onNewConfig;
        this.onTruncated = onTruncated;
        this.limits = RollLimits.of(stream.config(), env.settings().readGrace());
        this.name = stream.name();
        this.head = stream.head();
        this.reads = new PeriodicTask(
                env.loop(),
                "reading the settings of stream " + env.name(),
                () -> upToDate ? IDLE_INTERVAL : RETRY_INTERVAL,
                this::read);
        this.watch = env.metadataStore().watch(this::readNow);
    }

    /**
     * Reads the metadata again, which also reveals changes between the claim and the start of the watch. The write that
     * opens the first segment normally triggers this. If that write preceded the watch, the writer must call this.
     */
    void readNow() {
        changes++;
        confirmedEpoch = MetaStore.NO_EVENTS;
        reads.trigger();
    }

    /** See {@link OwnerLease.Listener#isUnchanged}. */
    boolean isUnchanged() {
        return confirmedEpoch > 0 && confirmedEpoch == env.metadataStore().eventEpoch();
    }

    /** Returns the last known name of the stream. A direct writer continues after a rename. */
    String name() {
        return name;
    }

    /** Returns a lower bound of the stream's head. */
    long head() {
        return head;
    }

    /** Returns the writer's own metadata, or a later version if another process has truncated the stream since. */
    StreamMetadata withLatestHead(StreamMetadata own) {
        if (own.head() >= head) {
            truncated = null;
        }
        return truncated == null ? own : truncated;
    }

    RollLimits limits() {
        return limits;
    }

    /** Sets the listener for requests to release the stream. May be called from any thread. */
    void onReleaseRequested(Runnable listener) {
        onReleaseRequested = listener;
    }

    void close() {
        reads.close();
        watch.close();
        cancelTimer();
    }

    private Promise<Void> read() {
        upToDate = false;
        long changesBefore = changes;
        long epoch = env.metadataStore().eventEpoch();
        StreamMetadataHandle store = env.metadataStore();
        Deadline deadline = env.deadline(READ_TIMEOUT);
        // While the event epoch is positive and unchanged, the watch reports every change that a stale read misses.
        Promise<StreamMetadata> read = epoch > 0
                ? store.readStale(deadline)
                        .thenCompose(found -> found != null && store.eventEpoch() == epoch
                                ? env.loop().completed(found)
                                : store.read(deadline))
                : store.read(deadline);
        return read.thenAccept(stream -> {
                    boolean confirmed =
                            changes == changesBefore && env.mutations().ownerRefusal(stream) == null;
                    confirmedEpoch = confirmed ? epoch : MetaStore.NO_EVENTS;
                    apply(stream);
                })
                // OwnerLease handles a stream that was deleted or cannot be read.
                .recoverWith(StreamException.class, failure -> env.loop().completed(null));
    }

    private void apply(StreamMetadata stream) {
        upToDate = true;
        if (reads.isClosed()) {
            return;
        }
        boolean renamed = !stream.name().equals(name);
        name = stream.name();
        onRead.accept(stream);
        if (reads.isClosed()) {
            return;
        }
        if (stream.head() != head) {
            head = stream.head();
            truncated = stream;
            cancelTimer();
            long delayNanos = Math.max(
                    TRUNCATION_DELAY_MIN.toNanos(),
                    Deadline.nanos(env.settings().readGrace()));
            truncationTimer = env.loop().schedule(delayNanos, () -> onTruncated.accept(head));
        }
        if (renamed || !stream.config().equals(env.config())) {
            env.latestConfig().set(stream.config());
            limits = RollLimits.of(stream.config(), env.settings().readGrace());
            onNewConfig.run();
        }
        if (stream.epoch() == env.mutations().epoch()
                && Leadership.ownerYields(stream)
                && Leadership.releaseRequests(stream) != releaseRequests) {
            releaseRequests = Leadership.releaseRequests(stream);
            onReleaseRequested.run();
        }
    }

    private void cancelTimer() {
        if (truncationTimer != null) {
            truncationTimer.cancel();
        }
    }
}
