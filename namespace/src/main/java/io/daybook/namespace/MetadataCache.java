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
 * The watched metadata with which a proxy serves the streams in use without requests to the metadata store, and the
 * events that keep other caches current. The rules are in docs/operate/proxy.md.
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
     * Finds a stream that has or recently had a name, for a request that checks the name again, as the claim of a proxy
     * does. Fails with NotFound, Invalid or Unavailable.
     */
    CompletableFuture<StreamId> recentId(String name);

    /**
     * Returns a handle whose readers, tail and description come from this cache. Does not check that the stream exists.
     */
    LogStream stream(String name, StreamId id);

    /** Describes a stream for a client that knows only its name. Also fails as {@link View#checkNameConfirmed} does. */
    CompletableFuture<StreamInfo> describeConfirmed(StreamId id);

    /**
     * Returns the offset after the last record that this process's open writer has acknowledged, or 0 if it has none.
     */
    long acknowledgedTail(StreamId id);

    /** Reads the owner of a stream, which may be stale. The result is empty if it has none, or has another name. */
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
     * Lists all streams in order, for a scan with {@link #figures}. The list can have names that were just freed. The
     * first call starts keeping the figures, until there has been no call for two hours.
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
         * Prefetches the metadata that a follower needs to catch up without the metadata store, until the result is
         * run.
         *
         * @param offset returns the follower's current offset, on any thread
         */
        Runnable prefetchMetadata(LongSupplier offset);
    }

    /**
     * What the metrics and the console show of a stream.
     *
     * @param info has at most one segment, which stands for the size of all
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
     * Like {@link #surveyEpochs(List)}, and also asks for the bookies that have registered in a {@code missed} period.
     */
    CompletableFuture<StreamEpochs.Survey> surveyEpochs(List<StreamId> streams, Duration missed);

    /**
     * Completes when the listeners have received the changes before this call, except those that are never reported.
     */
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
         * Throws Unavailable if a restore may have taken the name from another stream, to which a client's offset then
         * belongs.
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
