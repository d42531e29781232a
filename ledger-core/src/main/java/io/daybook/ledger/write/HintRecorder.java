package io.daybook.ledger.write;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.metadata.RepairHintStore;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Writes a writer's repair hints to the metadata store (R45). At most one write is in flight, and later changes are
 * written after it.
 *
 * <p>Thread safety: confined to the writer's loop.
 */
final class HintRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(HintRecorder.class);

    private final LedgerId ledger;
    private final RepairHintStore store;
    private final Loop loop;
    private final BooleanSupplier clientClosing;

    private List<RepairHint> latest = List.of();
    private List<RepairHint> recorded = List.of();
    private Promise<Boolean> written;
    private boolean writing;
    private boolean lastWriteFailed;

    /**
     * Creates the recorder.
     *
     * @param clientClosing whether the client is being closed. A failed write is then logged at INFO only, because the
     *     store may already be closed and the unacknowledged replicas most likely exist.
     */
    HintRecorder(LedgerId ledger, RepairHintStore store, Loop loop, BooleanSupplier clientClosing) {
        this.ledger = ledger;
        this.store = store;
        this.loop = loop;
        this.clientClosing = clientClosing;
        this.written = loop.promise();
        // There is nothing to write yet.
        written.complete(true);
    }

    /**
     * Stores {@code hints}, which must be the writer's complete current list. The promise completes when the write has
     * succeeded or failed. It never fails itself, because hints are best effort.
     */
    Promise<Boolean> record(List<RepairHint> hints) {
        latest = hints;
        if (lastWriteFailed && !writing) {
            recorded = List.of();
        }
        if (!writing) {
            written = loop.promise();
            write();
        }
        return written;
    }

    /** Returns whether exactly these hints have been stored. */
    boolean isStored(List<RepairHint> hints) {
        return hints.isEmpty() || (!writing && !lastWriteFailed && hints.equals(recorded));
    }

    private void write() {
        // The list can become empty again. Stored hints are only added to, so there is then nothing to write.
        if (latest.isEmpty() || latest.equals(recorded)) {
            recorded = latest;
            writing = false;
            written.complete(true);
            return;
        }
        writing = true;
        recorded = latest;
        Futures.whenDone(store.add(ledger, latest, loop), loop, (done, failure) -> {
            lastWriteFailed = failure != null;
            if (failure != null) {
                LOG.atLevel(clientClosing.getAsBoolean() ? Level.INFO : Level.WARN)
                        .log(
                                "ledger={} {} entry ranges may be under-replicated, the first is {}; storing the repair hints failed: {}",
                                ledger,
                                recorded.size(),
                                recorded.get(0),
                                failure.getMessage());
            } else {
                LOG.info(
                        "ledger={} {} entry ranges may be under-replicated, the first is {}; stored repair hints",
                        ledger,
                        recorded.size(),
                        recorded.get(0));
            }
            write();
        });
    }
}
