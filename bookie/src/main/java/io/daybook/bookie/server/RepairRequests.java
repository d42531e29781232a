package io.daybook.bookie.server;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.bookie.ledger.SuspectReview;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.repair.BookieStateStore;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.ledger.metadata.repair.RepairSettings;
import io.daybook.ledger.metadata.repair.SuspectReport;
import java.util.List;

/** Marks this bookie's suspect ledgers for repair, and publishes their number. Confined to the control loop. */
final class RepairRequests implements SuspectReview.Cluster {
    private final BookieId self;
    private final long incarnation;
    private final RepairMarks marks;
    private final RepairSettings repairSettings;
    private final BookieStateStore<SuspectReport> reports;
    private final Gauge suspectLedgers;
    private final Loop control;

    /** Whether the parent nodes of the repair marks have been created since the last report. */
    private boolean prepared;

    RepairRequests(BookieId self, long incarnation, SameClusterStore metadata, Metrics metrics, Loop control) {
        this.self = self;
        this.incarnation = incarnation;
        this.marks = new RepairMarks(metadata, metadata.cluster());
        this.repairSettings = new RepairSettings(metadata, metadata.cluster());
        this.reports = SuspectReport.in(metadata, metadata.cluster());
        this.suspectLedgers = metrics.gauge("daybook.repair.suspect.ledgers");
        this.control = control;
    }

    /**
     * Marks the ledger for repair, unless repair is disabled. In that case, a later round of {@link SuspectReview}
     * repeats the request.
     */
    @Override
    public Promise<Void> requestRepair(LedgerId ledger) {
        return repairSettings.isEnabled(control).thenCompose(on -> on ? mark(ledger) : control.<Void>completed(null));
    }

    @Override
    public Promise<Void> report(long count) {
        prepared = false;
        suspectLedgers.set(count);
        return reports.update(self, previous -> new SuspectReport(incarnation, count), control)
                .thenAccept(stored -> {});
    }

    private Promise<Void> mark(LedgerId ledger) {
        Promise<Void> ready =
                prepared ? control.completed(null) : marks.prepare(control).thenRun(() -> prepared = true);
        return ready.thenCompose(done -> marks.add(
                ledger, List.of(self), RepairReason.INCOMPLETE, control.clock().millis(), control));
    }
}
