package io.daybook.stream.reader;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamRecords;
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
final class RecordFollower {
    private final StreamRecords records;
    private final Loop loop;
    private final Duration patience;
    private final Listener listener;

    private StreamMetadata record;
    private MetaStore.@Nullable Watch watch;
    private boolean reading;
    private boolean readAgain;
    // Whether a delayed reload is scheduled.
    private boolean refreshing;
    private boolean closed;

    RecordFollower(StreamRecords records, Loop loop, Duration patience, StreamMetadata record, Listener listener) {
        this.records = records;
        this.loop = loop;
        this.patience = patience;
        this.record = record;
        this.listener = listener;
    }

    /** Callbacks, invoked on the reader's loop. None is invoked after {@link #close}. */
    interface Listener {
        void onRecord(StreamMetadata newer);

        /** Called when a read has failed. The previous metadata remains in use. */
        void onUnread(@Nullable Throwable failure);
    }

    void start() {
        watch = records.watch(this::reload);
        // The metadata may have changed before the watch was registered.
        reload();
    }

    /** Returns the most recently read metadata. */
    StreamMetadata record() {
        return record;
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
        Futures.whenDone(records.read(Deadline.after(loop.clock(), patience)), loop, (newer, failure) -> {
            reading = false;
            if (closed) {
                return;
            }
            if (newer != null) {
                record = newer;
                listener.onRecord(newer);
            } else {
                listener.onUnread(failure);
            }
            if (readAgain) {
                readAgain = false;
                reload();
            }
        });
    }

    /** Rereads the metadata after {@code pause}, if {@code wanted} is still true then. */
    void reloadLater(Duration pause, BooleanSupplier wanted) {
        if (refreshing) {
            return;
        }
        refreshing = true;
        loop.schedule(pause.toNanos(), () -> {
            refreshing = false;
            if (wanted.getAsBoolean()) {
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
