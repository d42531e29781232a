package io.daybook.admin.cluster;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.repair.AuditorElection;
import io.daybook.ledger.metadata.repair.RepairMark;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairSettings;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * What the cluster's repairs are at.
 *
 * @param on whether lost copies are replaced
 * @param auditor who looks for them; null if nobody does
 * @param ledgers how many lack copies
 * @param marks the first of them, with reasons
 */
record Repairs(boolean on, @Nullable BookieId auditor, int ledgers, List<RepairMark> marks) {
    private static final int MARKS_MAX = 200; // nobody reads more

    /** Reads it; only from {@code loop}. */
    static Promise<Repairs> read(MetaStore store, ClusterLayout cluster, Loop loop) {
        RepairMarks marks = new RepairMarks(store, cluster);
        return new RepairSettings(store, cluster)
                .isEnabled(loop)
                .thenCompose(on -> AuditorElection.auditor(store, cluster, loop)
                        .thenCompose(auditor -> marks.list(loop)
                                .thenCompose(all -> first(marks, all, loop)
                                        .thenApply(read -> new Repairs(on, auditor, all.size(), read)))));
    }

    private static CompletionStage<List<RepairMark>> first(RepairMarks marks, List<LedgerId> ledgers, Loop loop) {
        List<Promise<@Nullable RepairMark>> asked = ledgers.stream()
                .limit(MARKS_MAX)
                .map(ledger -> marks.read(ledger, loop))
                .toList();
        return Readings.all(asked, loop)
                .thenApply(read -> read.stream().filter(Objects::nonNull).toList()); // others were repaired meanwhile
    }
}
