package io.daybook.namespace.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.CursorRecord;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor whose lease this process holds. It writes the consumer's commits to the cursor's node, and renews the lease.
 *
 * <p>At most one write is in flight. A commit starts a write immediately, or else shares the write that follows the one
 * in flight. Every write is conditional on the node's version and renews the lease; an idle holder writes a heartbeat
 * after a third of the lease. The node is read only after a failed write, after the lease has run out, and when a
 * watch reports that a cursor of the stream may have been taken over or deleted.
 *
 * <p>Thread safety: the methods of {@link StreamCursor} may be called from any thread. All state is confined to the loop.
 */
final class HeldCursor implements StreamCursor {
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(200);
    private static final Duration OUTAGE_BACKOFF = Duration.ofSeconds(1);
    private static final Duration IDLE_CHECK_INTERVAL = Duration.ofDays(1);

    private final CursorNodes nodes;
    private final StreamId stream;
    private final StreamName name;
    private final Loop loop;
    private final ConfirmedTail tail;
    private final long leaseEpoch;
    private final long leaseNanos;
    private final PeriodicTask holderCheck;
    private final MetaStore.Watch watch;
    private final Promise<Void> closed;

    private CursorRecord written;
    private CursorNodes.Version version;
    private long writtenNanos;
    private boolean versionInDoubt;
    private long versionGeneration;
    private boolean holderCheckFailed;
    private Loop.@Nullable Timer heartbeat;
    private long heartbeatNanos;

    private long requestedOffset;
    private boolean writing;
    private boolean releasing;

    /** Whether a move waits for a query of the tail. Later requests then wait in {@link #delayed}. */
    private boolean checkingTail;

    private final ArrayDeque<Runnable> delayed = new ArrayDeque<>(0);

    /** The callers that wait for the next write. */
    private List<Promise<Void>> waiting = new ArrayList<>();

    /** The failure that reports why the cursor was lost, or null while it is held and after a release. */
    private @Nullable StreamException loss;

    private volatile long committedOffset;

    private HeldCursor(
            CursorNodes nodes,
            StreamId stream,
            StreamName name,
            CursorRecord written,
            CursorNodes.Version version,
            ConfirmedTail tail,
            Loop loop) {
        this.tail = tail;
        this.nodes = nodes;
        this.versionGeneration = nodes.generation();
        this.stream = stream;
        this.name = name;
        this.loop = loop;
        this.written = written;
        this.version = version;
        this.writtenNanos = loop.clock().nanos();
        this.requestedOffset = written.getOffset();
        this.committedOffset = written.getOffset();
        this.leaseEpoch = written.getLeaseEpoch();
        this.leaseNanos = Duration.ofMillis(written.getLeaseMs()).toNanos();
        this.closed = loop.promise();
        this.holderCheck = new PeriodicTask(
                loop,
                "the check of cursor '%s'".formatted(name),
                () -> holderCheckFailed ? OUTAGE_BACKOFF : IDLE_CHECK_INTERVAL,
                this::checkHolder);
        this.watch = nodes.watchHolders(stream, holderCheck::trigger, loop);
    }

    /** Starts to hold a cursor whose node contains {@code written} at {@code version}. Must be called on the loop. */
    static HeldCursor start(
            CursorNodes nodes,
            StreamId stream,
            StreamName name,
            CursorRecord written,
            CursorNodes.Version version,
            ConfirmedTail tail,
            Loop loop) {
        HeldCursor cursor = new HeldCursor(nodes, stream, name, written, version, tail, loop);
        tail.trackUntil(cursor.closed);
        cursor.setHeartbeatsPerLease(3);
        // The cursor may have been taken over before the watch was set.
        cursor.holderCheck.trigger();
        return cursor;
    }

    /** Must be called on the loop. */
    void setHeartbeatsPerLease(int count) {
        heartbeatNanos = leaseNanos / count;
        scheduleHeartbeat(heartbeatNanos);
    }

    /** Stops renewing the lease without releasing it, because another process continues. Must be called on the loop. */
    void detach() {
        stop(null);
    }

    @Override
    public String name() {
        return name.value();
    }

    @Override
    public long offset() {
        return committedOffset;
    }

    @Override
    public long leaseEpoch() {
        return leaseEpoch;
    }

    @Override
    public CompletableFuture<Void> commit(long offset) {
        return submit(result -> move(offset, false, result));
    }

    @Override
    public CompletableFuture<Void> reset(long offset) {
        return submit(result -> move(offset, true, result));
    }

    @Override
    public CompletableFuture<Void> release() {
        // Closing the namespace releases the cursor, and may also have ended the loop.
        if (closed.isDone()) {
            return Futures.own(closed);
        }
        return submit(result -> {
            if (closed.isDone()) {
                result.follow(closed);
            } else {
                releasing = true;
                enqueue(result);
            }
        });
    }

    @Override
    public void releaseAfter(Duration grace) {
        submit(renewed -> {
            if (closed.isDone()) {
                renewed.complete(null);
            } else {
                // A successful write shows that the store is reachable.
                renewed.onComplete(
                        done -> loop.schedule(grace.toNanos(), this::close),
                        failure -> loop.schedule(RETRY_BACKOFF.toNanos(), () -> releaseAfter(grace)));
                enqueue(renewed);
            }
        });
    }

    @Override
    public CompletableFuture<Void> closed() {
        return closed.isDone() ? Futures.own(closed) : loop.adopt(closed);
    }

    /** Always queues the request, so that a call on the loop cannot overtake an earlier one from another thread. */
    private CompletableFuture<Void> submit(Consumer<Promise<Void>> request) {
        Promise<Void> result = loop.promise();
        try {
            loop.execute(() -> {
                delayed.add(() -> request.accept(result));
                runDelayed();
            });
        } catch (RejectedExecutionException loopEnded) {
            return CompletableFuture.failedFuture(released());
        }
        return result;
    }

    private void runDelayed() {
        while (!checkingTail && !delayed.isEmpty()) {
            delayed.remove().run();
        }
    }

    private void move(long offset, boolean mayGoBack, Promise<Void> result) {
        if (loss != null) {
            reject(loss, result);
        } else if (releasing) {
            result.completeExceptionally(released());
        } else if (offset < 0) {
            result.completeExceptionally(new StreamException.Invalid(
                    "cannot move cursor '%s' to negative offset %d".formatted(name, offset)));
        } else if (offset < requestedOffset && !mayGoBack) {
            result.completeExceptionally(rewindRefused(name, offset, requestedOffset));
        } else if (offset > requestedOffset && !tail.covers(offset)) {
            checkingTail = true;
            Futures.whenDone(tail.require(offset, name.value()), loop, (confirmed, failure) -> {
                checkingTail = false;
                if (failure == null) {
                    move(offset, mayGoBack, result);
                } else {
                    result.completeExceptionally(failure);
                }
                runDelayed();
            });
        } else {
            requestedOffset = offset;
            enqueue(result);
        }
    }

    /** Fails a commit after the cursor was lost. A cursor that was deleted and recreated is reported as taken over. */
    private void reject(StreamException reason, Promise<Void> result) {
        if (reason instanceof StreamException.Deleted) {
            nodes.read(stream, name, loop)
                    .onComplete(
                            found -> result.completeExceptionally(found == null ? reason : fenced(name, found.value())),
                            unreadable -> result.completeExceptionally(reason));
        } else {
            result.completeExceptionally(reason);
        }
    }

    private void enqueue(Promise<Void> result) {
        waiting.add(result);
        write();
    }

    // ---- writing

    private void write() {
        if (writing || closed.isDone()) {
            return;
        }
        writing = true;
        List<Promise<Void>> callers = waiting;
        waiting = new ArrayList<>();
        CursorRecord next = written.toBuilder()
                .setOffset(requestedOffset)
                .setHolder(releasing ? "" : written.getHolder())
                .setUpdatedMs(loop.clock().millis())
                .build();
        Retry.until(
                        loop,
                        Deadline.after(loop.clock(), WRITE_TIMEOUT),
                        (failures, failure) -> isConflict(failure) ? Duration.ZERO : RETRY_BACKOFF,
                        MetaException.class::isInstance,
                        () -> attemptWrite(next))
                .onComplete(
                        nextVersion -> onWritten(next, nextVersion, callers),
                        failure -> onWriteFailed(failure, callers));
    }

    private Promise<CursorNodes.Version> attemptWrite(CursorRecord next) {
        // Earlier releases delete a cursor without raising the version of its parent node. If such a cursor is created
        // again, its node can reach the version that this object expects, and compare-and-set would succeed. The watch
        // reports the deletion, but not while this process is paused or disconnected. So if the lease has expired, read
        // the node before writing it.
        long generation = nodes.generation();
        boolean readFirst = versionInDoubt
                || generation != versionGeneration
                || loop.clock().nanos() - writtenNanos >= leaseNanos;
        versionGeneration = generation;
        versionInDoubt = true;
        if (!readFirst) {
            return nodes.replace(stream, name, next, version, loop);
        }
        return readIfHeld().thenCompose(found -> nodes.replace(stream, name, next, found.version(), loop));
    }

    static boolean isConflict(Throwable failure) {
        return MetaException.Kind.BAD_VERSION.matches(failure) || MetaException.Kind.NO_NODE.matches(failure);
    }

    private void onWritten(CursorRecord next, CursorNodes.Version nextVersion, List<Promise<Void>> callers) {
        writing = false;
        written = next;
        version = nextVersion;
        versionInDoubt = false;
        writtenNanos = loop.clock().nanos();
        committedOffset = next.getOffset();
        callers.forEach(caller -> caller.complete(null));
        if (next.getHolder().isEmpty()) {
            stop(null);
        } else {
            writeNext(heartbeatNanos);
        }
    }

    private void onWriteFailed(Throwable failure, List<Promise<Void>> callers) {
        writing = false;
        if (failure instanceof StreamException lost) {
            callers.forEach(caller -> caller.completeExceptionally(lost));
            stop(lost);
        } else {
            StreamException unavailable = new StreamException.Unavailable(
                    Outcome.UNKNOWN, "cannot write cursor '%s': %s".formatted(name, failure.getMessage()), failure);
            callers.forEach(caller -> caller.completeExceptionally(unavailable));
            writeNext(OUTAGE_BACKOFF.toNanos());
        }
    }

    private void writeNext(long heartbeatDelayNanos) {
        if (waiting.isEmpty()) {
            scheduleHeartbeat(heartbeatDelayNanos);
        } else {
            write();
        }
    }

    private void scheduleHeartbeat(long delayNanos) {
        cancelHeartbeat();
        if (!closed.isDone()) {
            heartbeat = loop.schedule(delayNanos, this::write);
        }
    }

    private void cancelHeartbeat() {
        if (heartbeat != null) {
            heartbeat.cancel();
        }
    }

    // ---- losing the cursor

    private Promise<?> checkHolder() {
        holderCheckFailed = true;
        return readIfHeld().thenRun(() -> holderCheckFailed = false).recover(StreamException.class, lost -> {
            // During a release, another holder is expected. The write that releases the cursor reports the outcome.
            if (!releasing) {
                stop(lost);
            }
            return null;
        });
    }

    /** Reads the node. Fails with a {@link StreamException} if this object no longer holds the cursor. */
    private Promise<CursorNodes.Stored> readIfHeld() {
        return nodes.read(stream, name, loop).thenApply(found -> {
            if (found == null) {
                throw deleted(name);
            }
            if (!isOurs(found.value())) {
                throw fenced(name, found.value());
            }
            return found;
        });
    }

    /**
     * Returns whether {@code found} shows this object as the holder. The epoch alone is not enough, because a cursor
     * that was deleted and created again can reach the same epoch.
     */
    private boolean isOurs(CursorRecord found) {
        boolean releasedByUs = releasing && found.getHolder().isEmpty() && found.getOffset() == requestedOffset;
        return found.getLeaseEpoch() == leaseEpoch && (found.getHolder().equals(written.getHolder()) || releasedByUs);
    }

    /**
     * Stops all background work, and completes the waiting callers.
     *
     * @param reason why the cursor was lost, or null after a release
     */
    private void stop(@Nullable StreamException reason) {
        if (closed.isDone()) {
            return;
        }
        loss = reason;
        cancelHeartbeat();
        holderCheck.close();
        watch.close();
        waiting.add(closed);
        for (Promise<Void> caller : waiting) {
            if (reason == null) {
                caller.complete(null);
            } else {
                caller.completeExceptionally(reason);
            }
        }
        waiting.clear();
    }

    static StreamException rewindRefused(StreamName name, long offset, long current) {
        return StreamException.Invalid.ofCursorRewind(
                "cannot commit offset %d: cursor '%s' is at offset %d; reset it to go back"
                        .formatted(offset, name, current));
    }

    static StreamException deleted(StreamName name) {
        return new StreamException.Deleted(
                Outcome.NOT_APPLIED, "cursor '%s' was deleted; open it again to create a new one".formatted(name));
    }

    static StreamException fenced(StreamName name, CursorRecord found) {
        return new StreamException.CursorFenced("cursor '%s' was taken over by %s; stop consuming, or open it again"
                .formatted(name, found.getHolder().isEmpty() ? "another consumer" : found.getHolder()));
    }

    private StreamException released() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "cursor '%s' was released; open it again".formatted(name));
    }
}
