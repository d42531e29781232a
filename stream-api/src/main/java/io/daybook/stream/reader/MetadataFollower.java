package io.daybook.stream.reader;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a reader's copy of the stream's metadata up to date. The metadata is reread when its watch fires, on request,
 * and periodically while the reader has no segment to read, unless the store orders its events. At most one read is in flight; a request during a read
 * causes one more read afterwards.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class MetadataFollower {
    private final StreamMetadataHandle metadataHandle;
    private final Loop loop;
    private final Duration timeout;
    private final Listener listener;

    private StreamMetadata metadata;
    private MetaStore.@Nullable Watch watch;
    private boolean reading;
    private boolean readAgain;
    // Whether a delayed reload is scheduled.
    private boolean reloadScheduled;
    private boolean lastReadFailed;
    private boolean closed;

    MetadataFollower(
            StreamMetadataHandle metadataHandle,
            Loop loop,
            Duration timeout,
            StreamMetadata metadata,
            Listener listener) {
        this.metadataHandle = metadataHandle;
        this.loop = loop;
        this.timeout = timeout;
        this.metadata = metadata;
        this.listener = listener;
    }

    /** Callbacks, invoked on the reader's loop. None is invoked after {@link #close}. */
    interface Listener {
        void onMetadata(StreamMetadata newer);

        /** Called when a read has failed. The previous metadata remains in use. */
        void onReadFailure(@Nullable Throwable failure);
    }

    /** @param current false if the metadata may have changed before this call */
    void start(boolean current) {
        watch = metadataHandle.watch(this::reload);
        if (!current) {
            reload();
        }
    }

    /** Rereads the metadata, unless the watch can be relied on. */
    void poll() {
        if (needsPolling()) {
            reload();
        }
    }

    private boolean needsPolling() {
        return lastReadFailed || metadataHandle.eventEpoch() == MetaStore.NO_EVENTS;
    }

    /** Returns the most recently read metadata. */
    StreamMetadata metadata() {
        return metadata;
    }

    /** Rereads the metadata. */
    void reload() {
        if (closed) {
            return;
        }
        if (reading) {
            readAgain = true;
            return;
        }
        reading = true;
        Futures.whenDone(metadataHandle.read(Deadline.after(loop.clock(), timeout)), loop, (newer, failure) -> {
            reading = false;
            lastReadFailed = newer == null;
            if (closed) {
                return;
            }
            if (newer != null) {
                metadata = newer;
                listener.onMetadata(newer);
            } else {
                listener.onReadFailure(failure);
            }
            if (readAgain) {
                readAgain = false;
                reload();
            }
        });
    }

    /** Polls after {@code delay}, if {@code stillNeeded} is still true then. */
    void reloadLater(Duration delay, BooleanSupplier stillNeeded) {
        if (reloadScheduled) {
            return;
        }
        reloadScheduled = true;
        loop.schedule(delay.toNanos(), () -> {
            reloadScheduled = false;
            if (stillNeeded.getAsBoolean()) {
                poll();
            }
        });
    }

    void close() {
        closed = true;
        MetaStore.Watch watching = watch;
        if (watching != null) {
            watching.close();
        }
    }
}
