package io.daybook.namespace.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.CursorRecord;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Acquires one cursor, and creates it first if it does not exist. While another consumer holds the cursor, its node is
 * polled. The holder counts as dead once the node has not changed for a whole lease, measured on the local clock.
 *
 * <p>Thread safety: all state belongs to the loop.
 */
final class CursorAcquisition {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long POLL_NANOS = 500_000_000;
    private static final long RETRY_BACKOFF_NANOS = 100_000_000;

    private final CursorNodes nodes;
    private final StreamId stream;
    private final StreamName name;
    private final CursorOptions options;
    private final String holder;
    private final OptionalLong resumedEpoch;
    private final Supplier<CompletableFuture<Long>> startOffset;
    private final Loop loop;
    private final Promise<StreamCursor> result;

    private Deadline deadline;
    private @Nullable CursorRecord attempted;
    private CursorNodes.@Nullable Version seenVersion;
    private long seenNanos;

    /**
     * @param holder must be unique to this acquisition. After a lost response, it is all that distinguishes this
     *     acquisition's write from that of another consumer in the same process.
     * @param resumedEpoch if present, the cursor is acquired only if it still has this lease epoch, and keeps it
     * @param startOffset finds the offset of a new cursor; not called if the cursor exists
     */
    CursorAcquisition(
            CursorNodes nodes,
            StreamId stream,
            StreamName name,
            CursorOptions options,
            String holder,
            OptionalLong resumedEpoch,
            Supplier<CompletableFuture<Long>> startOffset,
            Loop loop) {
        this.nodes = nodes;
        this.stream = stream;
        this.name = name;
        this.options = options;
        this.holder = holder;
        this.resumedEpoch = resumedEpoch;
        this.startOffset = startOffset;
        this.loop = loop;
        this.result = loop.promise();
        this.deadline = Deadline.after(loop.clock(), TIMEOUT);
    }

    /** Starts the acquisition. Cancelling the returned promise stops it. */
    Promise<StreamCursor> start() {
        poll();
        return result;
    }

    private void poll() {
        // A write with an unknown outcome is read back even after a cancellation, so that the cursor is released.
        if (result.isDone() && attempted == null) {
            return;
        }
        Futures.whenDone(nodes.read(stream, name, loop), loop, (found, failure) -> {
            if (found != null && attempted != null && attempted.equals(found.value())) {
                hold(found.value(), found.version());
            } else if (result.isDone()) {
                attempted = null;
            } else if (failure != null) {
                retry(failure);
            } else if (resumedEpoch.isPresent()) {
                resume(found);
            } else if (found == null) {
                loop.adopt(startOffset.get()).onComplete(this::create, result::completeExceptionally);
            } else if (found.value().getHolder().isEmpty() || options.takeOver() || leaseExpired(found)) {
                claim(found);
            } else {
                deadline = Deadline.after(loop.clock(), TIMEOUT);
                loop.schedule(POLL_NANOS, this::poll);
            }
        });
    }

    private void resume(CursorNodes.@Nullable Stored found) {
        if (found == null) {
            result.completeExceptionally(HeldCursor.deleted(name));
        } else if (found.value().getLeaseEpoch() != resumedEpoch.getAsLong()) {
            result.completeExceptionally(HeldCursor.fenced(name, found.value()));
        } else {
            claim(found);
        }
    }

    private boolean leaseExpired(CursorNodes.Stored found) {
        long now = loop.clock().nanos();
        if (!found.version().equals(seenVersion)) {
            seenVersion = found.version();
            seenNanos = now;
        }
        return now - seenNanos >= Duration.ofMillis(found.value().getLeaseMs()).toNanos();
    }

    private void create(long offset) {
        CursorRecord first = CursorRecord.newBuilder()
                .setOffset(offset)
                // Higher than the epoch of a deleted cursor of this name, whose holder may not have noticed yet.
                .setLeaseEpoch(loop.clock().millis())
                .setUpdatedMs(loop.clock().millis())
                .build();
        // The cursor is created without a holder, so it does not matter which process wins a race to create it.
        Futures.whenDone(nodes.create(stream, name, first, loop), loop, (created, failure) -> retry(failure));
    }

    private void claim(CursorNodes.Stored found) {
        CursorRecord next = found.value().toBuilder()
                .setLeaseEpoch(resumedEpoch.orElse(found.value().getLeaseEpoch() + 1))
                .setHolder(holder)
                .setLeaseMs(options.lease().toMillis())
                .setKept(options.kept())
                .setUpdatedMs(loop.clock().millis())
                .build();
        attempted = next;
        Promise<CursorNodes.Version> written = found.value().getHolder().isEmpty()
                ? nodes.replace(stream, name, next, found.version(), loop)
                : nodes.takeOver(stream, name, next, found.version(), loop);
        written.onComplete(version -> hold(next, version), this::retry);
    }

    private void hold(CursorRecord record, CursorNodes.Version version) {
        HeldCursor cursor = HeldCursor.start(nodes, stream, name, record, version, loop);
        if (!result.complete(cursor)) {
            cursor.close();
        }
    }

    private void retry(@Nullable Throwable failure) {
        if (failure instanceof StreamException) {
            result.completeExceptionally(failure);
        } else if (deadline.expired(loop.clock())) {
            result.completeExceptionally(new StreamException.Unavailable(
                    Outcome.UNKNOWN,
                    "cannot acquire cursor '%s': %s"
                            .formatted(name, failure == null ? "timed out" : failure.getMessage()),
                    failure));
        } else {
            loop.schedule(failure == null ? 0 : RETRY_BACKOFF_NANOS, this::poll);
        }
    }
}
