package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.ledger.StreamEpochs;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * A proxy's cache of stream metadata, kept current by watches, so that it can serve the streams in use without requests
 * to the metadata store. It also reports changes to other caches. The rules are in docs/internals/architecture.md.
 *
 * <p>Thread safety: thread-safe.
 *
 * @hidden
 */
@Internal
public interface MetadataCache {
    /**
     * Finds the state of the stream that has a name. Fails with NotFound, Deleted or Unavailable.
     *
     * @param id 0, or the id that the stream must have
     */
    CompletableFuture<View> view(String name, long id);

    /**
     * Resolves a name with a read that may be stale, so the stream may have lost the name. The caller must check the
     * name again, as a proxy does when it claims a stream. Fails with NotFound, Invalid or Unavailable.
     */
    CompletableFuture<StreamId> recentId(String name);

    /** Returns a handle whose readers, tail and description come from this cache. The stream need not exist. */
    LogStream stream(String name, StreamId id);

    /** Describes a stream for a client that knows only its name. Also fails as {@link View#checkNameConfirmed} does. */
    CompletableFuture<StreamInfo> describeConfirmed(StreamId id);

    /** Returns the offset after the last record acknowledged by this process's open writer, or 0 without a writer. */
    long acknowledgedTail(StreamId id);

    /** Reads the owner of a stream, which may be stale. Empty if the stream has no owner or no longer has this name. */
    CompletableFuture<Optional<StreamOwner>> owner(String name, StreamId id);

    /**
     * Finds the names and ids of the streams that are being read and have an open segment. Does not use the metadata
     * store.
     *
     * @param owners selects streams by their owner, if any, and is called on any thread
     */
    CompletableFuture<Map<StreamId, String>> streamsBeingRead(Predicate<Optional<StreamOwner>> owners);

    /** Recovers the open segments of a stream without claiming it. Does nothing if the stream has an owner. */
    CompletableFuture<Void> recoverIfOwnerless(StreamId stream);

    /**
     * Lists the names of all streams in order, for a scan with {@link #figures}. The list can include names that were
     * just freed. The first call starts caching the figures; that stops after two hours without a call.
     */
    CompletableFuture<List<String>> names();

    /**
     * Returns the size and the cursors of a stream. Reads them only if they may have changed. Fails with NotFound or
     * Deleted.
     */
    CompletableFuture<Figures> figures(String name);

    /**
     * Treats the given streams as if they had just been appended to. Among many open streams, {@link #figures} checks
     * the tail of an idle one only every few minutes, which is too slow while a user waits for its records.
     */
    CompletableFuture<Void> markActive(List<String> names);

    /** Implemented by the stream handles of this cache. */
    interface Prefetching {
        /**
         * Prefetches the metadata that a lagging reader needs to catch up without the metadata store. Running the
         * returned action stops the prefetching.
         *
         * @param offset returns the reader's current offset, on any thread
         */
        Runnable prefetchMetadata(LongSupplier offset);
    }

    /**
     * What the metrics and the console show of a stream.
     *
     * @param info has at most one segment, a placeholder whose size is the total of all segments
     * @hidden
     */
    record Figures(StreamInfo info, List<CursorInfo> cursors) {}

    /** Returns whether {@link Listener#onStreamChanged} reports every change. An old ZooKeeper cannot do that. */
    boolean reportsAllChanges();

    /** Returns whether the connection that reports changes is known to be lost. */
    boolean areEventsInterrupted();

    /** Returns the timeout of the session with the metadata store. */
    Duration sessionTimeout();

    /** Asks the bookies for their versions and connections, which do not depend on a stream. */
    default CompletableFuture<StreamEpochs.Survey> surveyBookies() {
        // The request must name a stream, which need not exist.
        return surveyEpochs(List.of(new StreamId(1)));
    }

    /** Asks the bookies for the latest owners of some streams, without using the metadata store. */
    default CompletableFuture<StreamEpochs.Survey> surveyEpochs(List<StreamId> streams) {
        return surveyEpochs(streams, Duration.ZERO);
    }

    /**
     * Like {@link #surveyEpochs(List)}, for a caller that may have missed the bookie registrations of the last
     * {@code missed} period. The survey also asks which bookies have registered in that period.
     */
    CompletableFuture<StreamEpochs.Survey> surveyEpochs(List<StreamId> streams, Duration missed);

    /** Completes when the listeners have received all earlier changes, subject to {@link #reportsAllChanges}. */
    CompletableFuture<Void> awaitEvents();

    /** Calls {@code listener} on the main loop until the namespace or the result is closed. */
    ProcessRegistry.Subscription subscribe(Listener listener);

    /**
     * A stream at one moment.
     *
     * @hidden
     */
    interface View {
        /** Returns the handle for later operations. */
        LogStream stream();

        /** Returns the offset after the last committed record. */
        long tail();

        /** Opens a reader. A position that depends on the head or the tail refers to this moment. */
        CompletableFuture<StreamReader> openReader(StartPosition start, ReaderOptions options);

        /**
         * Throws Unavailable if this stream was restored from a backup, and its name may have passed to another stream
         * after that backup. A client's offset could then belong to the other stream.
         */
        void checkNameConfirmed();

        /** Returns whether a reader of the stream must accept holes. */
        boolean mayHaveHoles();

        /** Returns whether the record at an offset is only in the archive. */
        boolean isEvicted(long offset);

        /** Finds the current state of the same stream, whatever its name is by now. */
        CompletableFuture<View> latest();
    }

    /**
     * Receives changes. Calls can be spurious, and must not block.
     *
     * @hidden
     */
    interface Listener {
        /** The metadata of a stream was created, changed or deleted. */
        default void onStreamChanged(StreamId id) {}

        /** A name was given to a stream, or was freed. */
        default void onNameChanged(String name) {}

        /** Any change may have happened without a call, for example while the connection was lost. */
        default void onUnknownChanges() {}
    }
}
