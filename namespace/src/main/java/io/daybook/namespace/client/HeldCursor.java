package io.daybook.namespace.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.CursorRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that this process holds. Whoever takes it raises its lease epoch, so a write of ours under an older one is refused; while we hold it, each write, if only a third of
 * the lease after the one before, shows others that we live. Belongs to the loop, except the public methods.
 */
final class HeldCursor implements StreamCursor {
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final long PAUSE_NANOS = 200_000_000;
    // Earlier releases delete a cursor without raising the version of its parent. Below this version, a cursor that was
    // created again is likely to reach the same version, so the node is read before each write.
    private static final int YOUNG = 100;

    private final CursorNodes nodes;
    private final StreamId stream;
    private final StreamName name;
    private final Loop loop;
    private final Duration lease;

    private CursorRecord record; // as last written
    private CursorNodes.Version version;
    private long wanted; // offset to be written
    private boolean writing;
    private boolean releasing;
    private @Nullable StreamException over;
    private long writtenNanos;
    private Loop.@Nullable Timer timer;
    private List<Promise<Void>> waiting = new ArrayList<>(); // for the next write
    private volatile long offset; // committed

    /** Holds the cursor as {@code record} says, which was written with {@code version}. */
    HeldCursor(
            CursorNodes nodes,
            StreamId stream,
            StreamName name,
            CursorRecord record,
            CursorNodes.Version version,
            Loop loop) {
        this.nodes = nodes;
        this.stream = stream;
        this.name = name;
        this.loop = loop;
        this.record = record;
        this.version = version;
        this.wanted = record.getOffset();
        this.offset = record.getOffset();
        this.lease = Duration.ofMillis(record.getLeaseMs());
        this.writtenNanos = loop.clock().nanos();
        writeIn(lease.dividedBy(3).toNanos());
    }

    @Override
    public String name() {
        return name.value();
    }

    @Override
    public long offset() {
        return offset;
    }

    @Override
    public CompletableFuture<Void> commit(long to) {
        return move(to, false);
    }

    @Override
    public CompletableFuture<Void> reset(long to) {
        return move(to, true);
    }

    private CompletableFuture<Void> move(long to, boolean anywhere) {
        return ask(moved -> {
            if (to < 0 || !anywhere && to < wanted) {
                moved.completeExceptionally(new StreamException.Invalid(
                        "cursor '%s' stands at offset %d and cannot be committed at %d; reset it to go back"
                                .formatted(name, wanted, to)));
                return;
            }
            wanted = to;
            waiting.add(moved);
            writeIn(anywhere ? 0 : INTERVAL.toNanos());
        });
    }

    @Override
    public CompletableFuture<Void> release() {
        return ask(released -> {
            releasing = true;
            waiting.add(released);
            writeIn(0);
        });
    }

    private CompletableFuture<Void> ask(Consumer<Promise<Void>> step) {
        Promise<Void> answer = loop.promise();
        try {
            loop.run(() -> {
                if (over != null) {
                    answer.completeExceptionally(over);
                } else if (releasing) {
                    answer.completeExceptionally(released());
                } else {
                    step.accept(answer);
                }
            });
        } catch (RejectedExecutionException loopEnded) {
            return CompletableFuture.failedFuture(released());
        }
        return answer;
    }

    private StreamException released() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "cursor '%s' was released; open it again".formatted(name));
    }

    /** Writes so long after the last write, at the latest; a write that is due earlier stays so. */
    private void writeIn(long nanosAfterLast) {
        if (timer != null) {
            timer.cancel();
        }
        long wait = waiting.isEmpty() ? nanosAfterLast : Math.min(nanosAfterLast, INTERVAL.toNanos());
        timer = loop.schedule(Math.max(0, writtenNanos + wait - loop.clock().nanos()), this::write);
    }

    private void write() {
        if (writing || over != null) {
            return;
        }
        writing = true;
        List<Promise<Void>> told = waiting;
        waiting = new ArrayList<>();
        CursorRecord next = record.toBuilder()
                .setOffset(wanted)
                .setHolder(releasing ? "" : record.getHolder())
                .setUpdatedMs(loop.clock().millis())
                .build();
        Deadline deadline = Deadline.after(loop.clock(), PATIENCE);
        if (version.node() < YOUNG) {
            readBack(next, told, deadline);
        } else {
            write(next, told, deadline);
        }
    }

    private void write(CursorRecord next, List<Promise<Void>> told, Deadline deadline) {
        Futures.whenDone(nodes.replace(stream, name, next, version, loop), loop, (written, failure) -> {
            if (written != null) {
                onWritten(next, written, told);
            } else if (failure instanceof MetaException meta && meta.kind() == MetaException.Kind.NO_NODE) {
                end(deleted(), told);
            } else {
                boolean changed =
                        failure instanceof MetaException meta && meta.kind() == MetaException.Kind.BAD_VERSION;
                again(failure, changed ? 0 : PAUSE_NANOS, next, told, deadline);
            }
        });
    }

    /** Looks at the node and writes again after a pause, unless the time is up. */
    private void again(
            @Nullable Throwable failure,
            long pauseNanos,
            CursorRecord next,
            List<Promise<Void>> told,
            Deadline deadline) {
        if (!deadline.expired(loop.clock())) {
            loop.schedule(pauseNanos, () -> readBack(next, told, deadline));
            return;
        }
        writing = false;
        StreamException unavailable = new StreamException.Unavailable(
                Outcome.UNKNOWN,
                "cursor '%s' could not be written: %s"
                        .formatted(name, failure == null ? "no answer" : failure.getMessage()),
                failure);
        told.forEach(promise -> promise.completeExceptionally(unavailable));
        writeIn(INTERVAL.toNanos());
    }

    /** The node tells whether we still hold it. */
    private void readBack(CursorRecord next, List<Promise<Void>> told, Deadline deadline) {
        Futures.whenDone(nodes.read(stream, name, loop), loop, (found, failure) -> {
            if (failure instanceof StreamException malformed) {
                end(malformed, told);
                return;
            } else if (failure != null) {
                again(failure, PAUSE_NANOS, next, told, deadline);
                return;
            } else if (found == null) {
                end(deleted(), told);
                return;
            } else if (!isOurs(found.value(), next)) {
                end(
                        new StreamException.CursorFenced("cursor '%s' is held by %s now"
                                .formatted(
                                        name,
                                        found.value().getHolder().isEmpty()
                                                ? "nobody, but was taken since"
                                                : found.value().getHolder())),
                        told);
                return;
            }
            version = found.version();
            write(next, told, deadline);
        });
    }

    /** Compares the holder too, because a cursor that was deleted and created again can reach the same epoch. */
    private boolean isOurs(CursorRecord found, CursorRecord next) {
        return found.getLeaseEpoch() == record.getLeaseEpoch()
                && (found.getHolder().equals(record.getHolder()) || found.equals(next));
    }

    private StreamException deleted() {
        return new StreamException.Deleted(Outcome.NOT_APPLIED, "cursor '%s' was deleted".formatted(name));
    }

    private void onWritten(CursorRecord next, CursorNodes.Version nextVersion, List<Promise<Void>> told) {
        writing = false;
        record = next;
        version = nextVersion;
        offset = next.getOffset();
        writtenNanos = loop.clock().nanos();
        told.forEach(promise -> promise.complete(null));
        if (next.getHolder().isEmpty()) {
            over = released();
            waiting.forEach(promise -> promise.completeExceptionally(over));
        } else if (releasing) {
            writeIn(0);
        } else {
            writeIn(waiting.isEmpty() ? lease.dividedBy(3).toNanos() : INTERVAL.toNanos());
        }
    }

    private void end(StreamException why, List<Promise<Void>> told) {
        writing = false;
        over = why;
        told.forEach(promise -> promise.completeExceptionally(why));
        waiting.forEach(promise -> promise.completeExceptionally(why));
    }
}
