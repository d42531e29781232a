package io.daybook.backup.reconcile;

import io.daybook.backup.reconcile.LedgerRebuild.Label;
import io.daybook.namespace.metadata.NamespaceLayout;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of a reconciliation.
 *
 * @param outcomes what has become of each ledger that is newer than the backup, or that is gone
 * @param needed the ledgers outside their streams that hold the only copies of records
 * @param unreferenced the ledgers of streams that nothing refers to
 */
public record Findings(List<LedgerOutcome> outcomes, List<LedgerOutcome> needed, List<Unreferenced> unreferenced) {
    record Unreferenced(NamespaceLayout namespace, Label label) {}

    Findings() {
        this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    }

    public long count(String outcome) {
        return outcomes.stream().filter(row -> row.outcome().equals(outcome)).count();
    }
}
