package io.daybook.proxy.grouplog;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.proxy.grouplog.GroupLogFormat.Kind;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads and writes one group stream (see {@link GroupLogs}) while this proxy owns it. The log keeps the last value of
 * each key in memory, and bounds the size of the stream with snapshots. Appends continue while a snapshot is written.
 *
 * <p>The first failed load, append or barrier ends the log: later calls fail, and {@link GroupLogs} reports the loss.
 *
 * <p>Thread safety: the public methods may be called from any thread. The state is confined to the stream's loop, on
 * which the futures complete.
 */
public final class GroupLog {
    /** The total size of keys and values up to which an append is accepted. */
    public static final int APPEND_BYTES_MAX = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(GroupLog.class);

    /** How long a successful write, counted from its start, confirms the ownership without another barrier. */
    private static final long CONFIRMATION_NANOS = 1_000_000_000;

    /** After this time, clients of an owner that cannot reach the bookies should look for its successor. */
    private static final Duration BARRIER_TIMEOUT = Duration.ofSeconds(2);

    /** The size that a barrier adds to {@link #logBytes}. It has no records, but the next owner reads its entry. */
    private static final int BARRIER_BYTES = 4 << 10;

    private final int index;
    private final int epoch;
    private final LogStream stream;
    private final StreamWriter writer;
    private final SnapshotPolicy policy;
    private final Loop loop;
    private final Promise<Void> ended;

    // Null until the log is loaded. It includes the appends in flight: the writer is ordered, so a snapshot is stored
    // only if all earlier appends are.
    private @Nullable GroupState state;

    // The size of the stream from the begin marker of the last snapshot, or else from the head.
    private long logBytes;

    private boolean writingSnapshot;

    // The start of the latest write or barrier that has succeeded.
    private volatile long confirmedNanos;

    // Set while the barrier of a confirmation is in flight, even after its timeout, so that barriers do not pile up.
    private @Nullable Promise<Long> confirmation;

    /** @param writer an ordered writer, which this log closes */
    GroupLog(int index, int epoch, LogStream stream, StreamWriter writer, SnapshotPolicy policy, Loop loop) {
        this.index = index;
        this.epoch = epoch;
        this.stream = stream;
        this.writer = writer;
        this.policy = policy;
        this.loop = loop;
        this.ended = loop.promise();
        this.confirmedNanos = loop.clock().nanos() - CONFIRMATION_NANOS;
        loop.adopt(writer.closed()).onComplete(closed -> ended.complete(null), this::fail);
    }

    /** Returns the number of the stream, from 0 to {@link GroupLogs#COUNT} - 1. */
    public int index() {
        return index;
    }

    /** Returns a number that is larger than that of each earlier log of this stream in this process. */
    public int epoch() {
        return epoch;
    }

    /**
     * Reads the stream. Call this method once, and append only after it has completed.
     *
     * @return a future with the last value of each key, in the order of the last writes and without tombstones. The
     *     state includes every append that any owner has acknowledged.
     */
    public CompletableFuture<List<GroupRecord>> load() {
        GroupLogFold fold = new GroupLogFold(stream.name());
        return endOnFailure(Async.on(
                loop,
                () -> confirming(writer::barrier)
                        .thenCompose(tail -> new GroupLogScan(stream, fold, loop)
                                .readUntil(() -> fold.nextOffset() >= tail || ended.isDone()))
                        .thenCompose(read -> checkOwnershipAfterGap(fold))
                        .thenApply(owned -> onLoaded(fold))));
    }

    /** After a gap, confirms the ownership: if a successor has truncated the missing records, they are not lost. */
    private Promise<Void> checkOwnershipAfterGap(GroupLogFold fold) {
        if (fold.isComplete() || ended.isDone()) {
            return loop.completed(null);
        }
        return confirming(writer::barrier).thenRun(() -> {});
    }

    private List<GroupRecord> onLoaded(GroupLogFold fold) {
        if (ended.isDone()) {
            throw closed();
        }
        state = fold.state();
        logBytes = fold.logBytes();
        if (!fold.isComplete()) {
            LOG.error(
                    "stream {} has lost records; some consumer groups may have older committed offsets, or none",
                    stream.name());
            // The snapshot truncates the gap, so that the loss is reported once.
            writeSnapshot(fold.state());
        }
        return fold.state().records();
    }

    /**
     * Appends records atomically. Appends are stored in the order of the calls, and succeed in that order.
     *
     * @param records at least one record, with at most {@link #APPEND_BYTES_MAX} in all
     * @return a future that completes when the records are durable. If it fails, they may still have been stored.
     */
    public CompletableFuture<Void> append(List<GroupRecord> records) {
        List<GroupRecord> changes = List.copyOf(records);
        Promise<Void> result = loop.promise();
        loop.execute(() -> result.follow(endOnFailure(Async.on(loop, () -> appendChanges(changes)))));
        return result;
    }

    private Promise<Void> appendChanges(List<GroupRecord> changes) {
        GroupState current = state;
        if (ended.isDone()) {
            throw closed();
        }
        if (current == null) {
            throw new IllegalStateException("stream %s must be loaded before an append".formatted(stream.name()));
        }
        List<LogRecord> encoded = new ArrayList<>(changes.size());
        for (GroupRecord change : changes) {
            encoded.add(GroupLogFormat.encode(Kind.CHANGE, change));
            current.apply(change);
            logBytes += change.bytes();
        }
        Promise<AppendResult> stored = write(encoded);
        snapshotIfDue();
        return stored.thenRun(() -> {});
    }

    /**
     * Confirms that this proxy was still the owner at some point no earlier than one second before this call. Writes a
     * barrier, unless a write has started and succeeded within that second. Does not need the metadata store.
     *
     * @return a future that fails if the log has ended, or with Unavailable if the bookies do not respond in time
     */
    public CompletableFuture<Void> confirmOwnership() {
        long sinceNanos = loop.clock().nanos() - CONFIRMATION_NANOS;
        return !ended.isDone() && isConfirmedAfter(sinceNanos)
                ? CompletableFuture.completedFuture(null)
                : Async.on(loop, () -> confirmAfter(sinceNanos));
    }

    private boolean isConfirmedAfter(long nanos) {
        return confirmedNanos - nanos > 0;
    }

    private Promise<Void> confirmAfter(long nanos) {
        if (ended.isDone()) {
            throw closed();
        }
        if (isConfirmedAfter(nanos)) {
            return loop.completed(null);
        }
        // A barrier that is already in flight may have started too early.
        return (confirmation != null ? confirmation : startConfirmation()).thenCompose(tail -> confirmAfter(nanos));
    }

    private Promise<Long> startConfirmation() {
        Promise<Long> result = loop.promise();
        confirmation = result;
        Promise<Long> barrier =
                endOnFailure(confirming(writer::barrier)).whenComplete((tail, failure) -> confirmation = null);
        result.follow(Async.withTimeout(
                        loop, BARRIER_TIMEOUT, "confirming the owner of stream " + stream.name(), barrier)
                .recover(TimeoutException.class, late -> {
                    throw new StreamException.Unavailable(Outcome.NOT_APPLIED, String.valueOf(late.getMessage()), late);
                }));
        logBytes += BARRIER_BYTES;
        snapshotIfDue();
        return result;
    }

    /** Starts a write, and on success records its start time, at which no successor had fenced this owner. */
    private <T> Promise<T> confirming(Supplier<CompletableFuture<T>> write) {
        long startNanos = loop.clock().nanos();
        return loop.<T>adopt(write.get()).thenApply(result -> {
            if (!isConfirmedAfter(startNanos)) {
                confirmedNanos = startNanos;
            }
            return result;
        });
    }

    private void snapshotIfDue() {
        if (state != null && !writingSnapshot && policy.isDue(logBytes, state.bytes())) {
            writeSnapshot(state);
        }
    }

    private void writeSnapshot(GroupState current) {
        writingSnapshot = true;
        logBytes = current.bytes();
        List<GroupRecord> entries = current.records();
        // The marker is queued in the task that copies the state, so the copy is exactly the state at the marker.
        write(List.of(GroupLogFormat.marker(Kind.SNAPSHOT_BEGIN)))
                .thenCompose(begin -> writeEntries(entries, 0)
                        .thenCompose(written -> write(List.of(GroupLogFormat.marker(Kind.SNAPSHOT_END))))
                        .thenCompose(end -> truncate(begin.firstOffset())))
                .onComplete(done -> writingSnapshot = false, this::fail);
    }

    /** Writes one chunk at a time, so that a large snapshot neither fills the writer's queue nor delays commits. */
    private Promise<Void> writeEntries(List<GroupRecord> entries, int from) {
        if (from == entries.size()) {
            return loop.completed(null);
        }
        List<LogRecord> chunk = new ArrayList<>();
        long bytes = 0;
        while (from + chunk.size() < entries.size() && bytes < policy.chunkBytes()) {
            GroupRecord entry = entries.get(from + chunk.size());
            chunk.add(GroupLogFormat.encode(Kind.SNAPSHOT_ENTRY, entry));
            bytes += entry.bytes();
        }
        return write(chunk).thenCompose(stored -> writeEntries(entries, from + chunk.size()));
    }

    /** A failed truncation costs only space, which the next snapshot frees, so the log continues. */
    private Promise<Void> truncate(long offset) {
        return loop.<StreamInfo>adopt(stream.truncate(StartPosition.offset(offset)))
                .thenRun(() -> {})
                .recover(StreamException.class, failure -> {
                    if (!ended.isDone()) {
                        LOG.warn("cannot truncate stream {} after a snapshot: {}", stream.name(), failure.getMessage());
                    }
                    return null;
                });
    }

    private Promise<AppendResult> write(List<LogRecord> records) {
        return confirming(() -> writer.append(records, AppendOptions.DEFAULT));
    }

    /** Ends this log and releases the stream. The stream is then acquired and loaded again, by any proxy. */
    public void abandon() {
        loop.execute(() -> ended.complete(null));
    }

    /** Returns the ownership epoch that the stream's metadata has until another writer claims the stream. */
    long writerEpoch() {
        return writer.epoch();
    }

    /** Returns a promise that completes when the log has failed or was abandoned. */
    Promise<Void> ended() {
        return ended;
    }

    /** Ends the log, and releases the stream after the appends in flight. The promise never fails. */
    Promise<Void> close() {
        // A failed close also ends the ownership, and the next owner recovers the stream.
        return Async.on(loop, () -> {
            ended.complete(null);
            return loop.<Void>adopt(writer.close()).exceptionally(lost -> null);
        });
    }

    private <T extends @Nullable Object> Promise<T> endOnFailure(Promise<T> operation) {
        operation.onComplete(result -> {}, this::fail);
        return operation;
    }

    private void fail(Throwable failure) {
        if (ended.complete(null)) {
            LOG.warn(
                    "this proxy stops coordinating the groups of stream {}: {}",
                    stream.name(),
                    Futures.cause(failure).toString());
        }
    }

    private StreamException closed() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "this proxy no longer owns stream %s".formatted(stream.name()));
    }
}
