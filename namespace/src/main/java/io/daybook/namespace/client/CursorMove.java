package io.daybook.namespace.client;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.MetadataRetry;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.proto.CursorRecord;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Moves a cursor with one compare-and-set, which has the effect of acquiring, moving and releasing it. It takes no
 * lease, so a process that is slow or fails during a move does not delay a retry in another process.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class CursorMove {
    /** How long a move waits for a live holder. Proxies of earlier releases hold a cursor briefly for each move. */
    private static final Duration LIVE_HOLDER_WAIT = Duration.ofSeconds(2);

    /** A holder that has not renewed its lease for this long has probably crashed. */
    private static final Duration STALE_AFTER = CursorOptions.DEFAULT.lease();

    /** How long a move waits for a crashed holder. This is long enough for the default lease to expire. */
    private static final Duration STALE_HOLDER_WAIT = STALE_AFTER.plusSeconds(10);

    /** The arguments of {@link NamedStream#moveCursor}. */
    record Request(StreamId stream, StreamName cursor, long offset, boolean reset, boolean takeOver) {}

    private final CursorNodes nodes;
    private final ObservedLeases leases;
    private final StreamMetadata metadata;
    private final Request request;
    private final Loop loop;
    private final Promise<CursorRecord> result;
    private @Nullable Deadline holderDeadline;

    /** The last write that failed but may have been applied. */
    private @Nullable CursorRecord inDoubt;

    CursorMove(CursorNodes nodes, ObservedLeases leases, StreamMetadata metadata, Request request, Loop loop) {
        this.nodes = nodes;
        this.leases = leases;
        this.metadata = metadata;
        this.request = request;
        this.loop = loop;
        this.result = loop.promise();
    }

    /** Starts the move, and completes with what it has stored. Cancelling the promise prevents further writes. */
    Promise<CursorRecord> start() {
        poll();
        return result;
    }

    private void poll() {
        MetadataRetry.change(loop, "write cursor '%s'".formatted(request.cursor()), this::attempt)
                .onComplete(done -> pollLater(), result::completeExceptionally);
    }

    private void pollLater() {
        if (!result.isDone()) {
            loop.schedule(LeaseExpiry.POLL_INTERVAL.toNanos(), this::poll);
        }
    }

    private Promise<Void> attempt() {
        if (result.isDone()) {
            return loop.completed(null);
        }
        return nodes.read(request.stream(), request.cursor(), loop).thenCompose(found -> {
            if (inDoubt != null) {
                resolve(inDoubt, found);
            }
            if (result.isDone()) {
                return loop.completed(null);
            }
            if (found == null) {
                CursorRecord first = CursorAcquisition.firstRecord(metadata.head(), true, loop);
                return nodes.create(request.stream(), request.cursor(), first, loop)
                        .thenCompose(created -> attempt());
            }
            if (found.value().getHolder().isEmpty() || request.takeOver() || leaseExpired(found)) {
                return write(found);
            }
            checkHolderDeadline(found.value());
            return loop.completed(null);
        });
    }

    /** Ends the move if the unconfirmed {@code write} may have been applied: a retry could undo a later change. */
    private void resolve(CursorRecord write, CursorNodes.@Nullable Stored found) {
        if (found == null || found.value().getLeaseEpoch() > write.getLeaseEpoch()) {
            throw new StreamException.Unavailable(
                    Outcome.UNKNOWN,
                    "a write of cursor '%s' got no response, and the cursor has changed since; check its offset before you retry"
                            .formatted(request.cursor()),
                    null);
        }
        if (write.equals(found.value())) {
            result.complete(write);
        }
    }

    private boolean leaseExpired(CursorNodes.Stored found) {
        return leases.of(request.stream(), request.cursor(), () -> new LeaseExpiry(nodes, loop.clock()))
                .observe(found);
    }

    /**
     * Throws CursorFenced once the move has waited too long for the holder. The wall clock only selects the timeout;
     * {@link #leaseExpired} alone decides whether the holder is gone.
     */
    private void checkHolderDeadline(CursorRecord held) {
        if (holderDeadline == null) {
            boolean live = loop.clock().millis() - held.getUpdatedMs() < STALE_AFTER.toMillis();
            holderDeadline = Deadline.after(loop.clock(), live ? LIVE_HOLDER_WAIT : STALE_HOLDER_WAIT);
        } else if (holderDeadline.expired(loop.clock())) {
            throw new StreamException.CursorFenced(
                    "cursor '%s' of stream %s is held by a consumer; commit through that consumer, stop it, or take the cursor over"
                            .formatted(request.cursor(), metadata.name()));
        }
    }

    private Promise<Void> write(CursorNodes.Stored found) {
        CursorRecord current = found.value();
        if (request.offset() < current.getOffset() && !request.reset()) {
            throw HeldCursor.rewindRefused(request.cursor(), request.offset(), current.getOffset());
        }
        CursorRecord next = current.toBuilder()
                .setOffset(request.offset())
                .setLeaseEpoch(current.getLeaseEpoch() + 1)
                .clearHolder()
                .setUpdatedMs(loop.clock().millis())
                .build();
        Promise<CursorNodes.Version> written = current.getHolder().isEmpty()
                ? nodes.replace(request.stream(), request.cursor(), next, found.version(), loop)
                : nodes.takeOver(request.stream(), request.cursor(), next, found.version(), loop);
        return written.thenRun(() -> result.complete(next)).recover(MetaException.class, failure -> {
            if (!HeldCursor.isConflict(failure)) {
                inDoubt = next;
            }
            throw failure;
        });
    }
}
