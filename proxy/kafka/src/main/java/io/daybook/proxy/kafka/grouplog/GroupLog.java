package io.daybook.proxy.kafka.grouplog;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.proxy.kafka.grouplog.GroupLogFormat.Kind;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One group stream, for one period in which this proxy owns it. The log keeps the folded state in memory, and bounds
 * the size of the stream with snapshots. Appends continue while a snapshot is written.
 *
 * <p>The first failed load or append ends the log: all later calls fail, and {@link GroupLogs} reports the loss.
 *
 * <p>Thread safety: the public methods may be called from any thread. The state is confined to the stream's loop, on
 * which the futures complete.
 */
public final class GroupLog {
    /** The total size of keys and values up to which an append is accepted. */
    public static final int APPEND_BYTES_MAX = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(GroupLog.class);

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

    /** @param writer an ordered writer, which this log closes */
    GroupLog(int index, int epoch, LogStream stream, StreamWriter writer, SnapshotPolicy policy, Loop loop) {
        this.index = index;
        this.epoch = epoch;
        this.stream = stream;
        this.writer = writer;
        this.policy = policy;
        this.loop = loop;
        this.ended = loop.promise();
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
                () -> loop.<Long>adopt(writer.barrier())
                        .thenCompose(tail -> new GroupLogScan(stream, fold, loop)
                                .readUntil(() -> fold.nextOffset() >= tail || ended.isDone()))
                        .thenCompose(read -> checkOwnershipAfterGap(fold))
                        .thenApply(owned -> onLoaded(fold))));
    }

    /** Missing records are lost only if this proxy still owns the stream. A successor may have truncated them. */
    private Promise<Void> checkOwnershipAfterGap(GroupLogFold fold) {
        if (fold.isComplete() || ended.isDone()) {
            return loop.completed(null);
        }
        return loop.<Long>adopt(writer.barrier()).thenRun(() -> {});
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
        if (!writingSnapshot && policy.isDue(logBytes, current.bytes())) {
            writeSnapshot(current);
        }
        return stored.thenRun(() -> {});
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
        return loop.adopt(writer.append(records, AppendOptions.DEFAULT));
    }

    /** Ends this log and releases the stream. The stream is then acquired and loaded again, by any proxy. */
    public void abandon() {
        loop.execute(() -> ended.complete(null));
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
