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
 * and periodically while the reader has no segment to read. At most one read is in flight; a request during a read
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

    void start() {
        watch = metadataHandle.watch(this::reload);
        // The metadata may have changed before the watch was registered.
        reload();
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

    /** Rereads the metadata after {@code delay}, if {@code stillNeeded} is still true then. */
    void reloadLater(Duration delay, BooleanSupplier stillNeeded) {
        if (reloadScheduled) {
            return;
        }
        reloadScheduled = true;
        loop.schedule(delay.toNanos(), () -> {
            reloadScheduled = false;
            if (stillNeeded.getAsBoolean()) {
                reload();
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
