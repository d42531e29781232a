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
import org.jspecify.annotations.Nullable;

/**
 * Takes one cursor, made at {@code head} if there is none. While another holds it, its node is watched for as long as its lease says: only if nothing changes in all that time,
 * by our own clock, the holder is gone. Belongs to the loop.
 *
 * <p>The holder string must be unique to this attempt. After a lost response, it is all that distinguishes this
 * attempt's write from that of another consumer in the same process.
 */
final class CursorTaking {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final long LOOK_NANOS = 500_000_000;

    private final CursorNodes nodes;
    private final StreamId stream;
    private final StreamName name;
    private final CursorOptions options;
    private final String holder;
    private final long head;
    private final Loop loop;
    private final Promise<StreamCursor> taken;

    private Deadline deadline;
    private @Nullable CursorRecord ours; // as we tried to write it
    private CursorNodes.@Nullable Version seenVersion;
    private long seenNanos;

    private CursorTaking(
            CursorNodes nodes,
            StreamId stream,
            StreamName name,
            CursorOptions options,
            String holder,
            long head,
            Loop loop) {
        this.nodes = nodes;
        this.stream = stream;
        this.name = name;
        this.options = options;
        this.holder = holder;
        this.head = head;
        this.loop = loop;
        this.taken = loop.promise();
        this.deadline = Deadline.after(loop.clock(), PATIENCE);
    }

    static Promise<StreamCursor> take(
            CursorNodes nodes,
            StreamId stream,
            StreamName name,
            CursorOptions options,
            String holder,
            long head,
            Loop loop) {
        CursorTaking taking = new CursorTaking(nodes, stream, name, options, holder, head, loop);
        taking.look();
        return taking.taken;
    }

    private void look() {
        if (taken.isDone()) {
            return; // the caller gave up
        }
        Futures.whenDone(nodes.read(stream, name, loop), loop, (found, failure) -> {
            if (failure != null) {
                again(failure);
            } else if (found == null) {
                create();
            } else if (ours != null && ours.equals(found.value())) { // it was written, only the reply was lost
                hold(found.value(), found.version());
            } else if (found.value().getHolder().isEmpty() || options.takeOver() || isOver(found)) {
                write(found);
            } else {
                deadline = Deadline.after(loop.clock(), PATIENCE);
                loop.schedule(LOOK_NANOS, this::look);
            }
        });
    }

    private boolean isOver(CursorNodes.Stored found) {
        long now = loop.clock().nanos();
        if (!found.version().equals(seenVersion)) {
            seenVersion = found.version();
            seenNanos = now;
        }
        return now - seenNanos >= Duration.ofMillis(found.value().getLeaseMs()).toNanos();
    }

    private void create() {
        CursorRecord first = CursorRecord.newBuilder()
                .setOffset(head)
                // higher than that of a deleted cursor of this name, whose holder may not know yet
                .setLeaseEpoch(loop.clock().millis())
                .setUpdatedMs(loop.clock().millis())
                .build();
        // whether it was made by us or by another, now or before a lost reply: it is there, and free
        Futures.whenDone(nodes.create(stream, name, first, loop), loop, (made, failure) -> again(failure));
    }

    private void write(CursorNodes.Stored found) {
        CursorRecord next = found.value().toBuilder()
                .setLeaseEpoch(found.value().getLeaseEpoch() + 1)
                .setHolder(holder)
                .setLeaseMs(options.lease().toMillis())
                .setKept(options.kept())
                .setUpdatedMs(loop.clock().millis())
                .build();
        ours = next;
        Futures.whenDone(nodes.replace(stream, name, next, found.version(), loop), loop, (version, failure) -> {
            if (version == null) {
                again(failure);
            } else {
                hold(next, version);
            }
        });
    }

    private void hold(CursorRecord record, CursorNodes.Version version) {
        HeldCursor cursor = new HeldCursor(nodes, stream, name, record, version, loop);
        if (!taken.complete(cursor)) {
            cursor.release(); // nobody would ever do it
        }
    }

    private void again(@Nullable Throwable failure) {
        if (failure instanceof StreamException) {
            taken.completeExceptionally(failure);
        } else if (deadline.expired(loop.clock())) {
            taken.completeExceptionally(new StreamException.Unavailable(
                    Outcome.UNKNOWN,
                    "cursor '%s' could not be taken: %s"
                            .formatted(name, failure == null ? "no answer" : failure.getMessage()),
                    failure));
        } else {
            loop.schedule(failure == null ? 0 : LOOK_NANOS / 5, this::look);
        }
    }
}
