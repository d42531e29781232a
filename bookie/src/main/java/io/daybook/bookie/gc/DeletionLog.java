package io.daybook.bookie.gc;

import io.daybook.base.audit.Deletions;
import io.daybook.ledger.metadata.LedgerRanges;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Logs the ledgers that garbage collection deletes for one reason. The first few ledgers of a round get one line each,
 * and the others are logged in batches.
 *
 * <p>Thread safety: confined to one loop.
 */
final class DeletionLog {
    private static final int SINGLE_LINES_PER_ROUND = 10;
    private static final int BATCH_SIZE = 400;

    private final String reason;
    private final SortedSet<Long> batch = new TreeSet<>();
    private long deletedInRound;

    DeletionLog(String reason) {
        this.reason = reason;
    }

    void deleted(long ledgerId) {
        batch.add(ledgerId);
        if (++deletedInRound <= SINGLE_LINES_PER_ROUND || batch.size() == BATCH_SIZE) {
            logBatch();
        }
    }

    void endRound() {
        logBatch();
        deletedInRound = 0;
    }

    private void logBatch() {
        if (!batch.isEmpty()) {
            Deletions.LOG.info(
                    "deleted the entries of ledgers because {}: ledgers={}",
                    reason,
                    LedgerRanges.of(batch).text());
            batch.clear();
        }
    }
}
