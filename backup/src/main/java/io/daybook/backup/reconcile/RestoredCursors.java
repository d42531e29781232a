package io.daybook.backup.reconcile;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.metadata.MetaFailures;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.CursorRecord;

/** The cursors of one stream during its reconciliation. Confined to the loop of the reconciliation. */
final class RestoredCursors {
    private final CursorNodes nodes;
    private final StreamId stream;
    private final CheckedClock clock;
    private final Loop loop;

    RestoredCursors(ReconciliationContext context, NamespaceLayout layout, StreamId stream) {
        this.nodes = new CursorNodes(context.store(), layout);
        this.stream = stream;
        this.clock = context.clock();
        this.loop = context.loop();
    }

    /** Finds the highest committed offset, or 0 if there is no cursor. */
    Promise<Long> highestOffset() {
        return nodes.list(stream, loop)
                .thenApply(all -> all.values().stream()
                        .mapToLong(CursorRecord::getOffset)
                        .max()
                        .orElse(0));
    }

    /**
     * A stream that was deleted after the backup, or has lost its newest records, can end before its cursors, which would then skip new
     * records. A consumer that has survived the restore may be ahead of the backup, so it loses its cursor.
     */
    Promise<Void> lowerTo(long end) {
        return nodes.list(stream, loop)
                .thenCompose(all -> Async.forEach(loop, all.keySet(), 1, name -> lower(new StreamName(name), end)));
    }

    private Promise<Void> lower(StreamName name, long end) {
        return nodes.read(stream, name, loop).thenCompose(cursor -> {
            if (cursor == null
                    || (cursor.value().getOffset() <= end
                            && cursor.value().getHolder().isEmpty())) {
                return loop.completed(null);
            }
            CursorRecord lowered = cursor.value().toBuilder()
                    .setOffset(Math.min(end, cursor.value().getOffset()))
                    // Above the epochs of the acquisitions that the backup lacks.
                    .setLeaseEpoch(Math.max(cursor.value().getLeaseEpoch() + 1, clock.latestMillis()))
                    .clearHolder()
                    .build();
            return MetaFailures.recover(
                    nodes.replace(stream, name, lowered, cursor.version(), loop).thenRun(() -> {}),
                    MetaException.Kind.BAD_VERSION,
                    () -> lower(name, end));
        });
    }
}
