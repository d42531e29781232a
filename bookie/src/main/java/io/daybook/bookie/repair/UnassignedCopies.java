package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.repair.CopyAudit.OnlyCopies;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.CasOutcome;
import io.daybook.ledger.metadata.LedgerRanges;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import io.daybook.ledger.session.ClientLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds and reassigns unassigned copies after the metadata was restored from a backup. A copy is unassigned if its
 * bookie is not listed in the ledger's restored metadata.
 *
 * <p>An unassigned copy can be the only remaining copy. For example, a ledger was moved after the backup, and its old
 * bookies have deleted their copies. The restored metadata lists only those old bookies.
 *
 * <p>Thread safety: all methods may be called from any thread. Promises complete on the loop of the
 * {@link RepairAccess}.
 */
public final class UnassignedCopies {
    private static final Logger LOG = LoggerFactory.getLogger(UnassignedCopies.class);

    private final ClientLoop client;
    private final Loop loop;

    public UnassignedCopies(RepairAccess access) {
        this.client = access.clientLoop();
        this.loop = client.loop();
    }

    /**
     * Returns, for each ledger, the bookies that may hold an unassigned copy. A bookie whose report is incomplete or
     * truncated is included for every ledger that the report does not rule out.
     */
    public Promise<SortedMap<LedgerId, List<BookieId>>> holders(List<RestoreReport> reports) {
        return Async.on(loop, () -> client.metadata().list(loop)).thenApply(ledgers -> {
            SortedMap<LedgerId, List<BookieId>> holders = new TreeMap<>();
            for (RestoreReport report : reports) {
                LongPredicate mayHold = mayHold(report);
                for (long ledger : ledgers) {
                    if (mayHold.test(ledger)) {
                        holders.computeIfAbsent(new LedgerId(ledger), first -> new ArrayList<>())
                                .add(report.bookie());
                    }
                }
            }
            return holders;
        });
    }

    /** Finds the entries that the ledger's own bookies do not return, and that {@code holders} have or may have. */
    public Promise<List<OnlyCopies>> lastCopies(LedgerId ledger, List<BookieId> holders) {
        return Async.on(loop, () -> client.metadata().readLinearizable(ledger, loop))
                .thenCompose(metadata -> metadata == null
                        ? loop.completed(List.<OnlyCopies>of())
                        : search(ledger, metadata.value(), holders).lastCopies());
    }

    /**
     * Replaces bookies that lack entries with {@code holders} in the ledger's metadata. In each sealed fragment, a
     * holder takes over a slot if it returns all entries of that slot intact. No data is copied.
     *
     * @return a promise of whether the metadata was changed
     */
    public Promise<Boolean> reassign(LedgerId ledger, List<BookieId> holders) {
        long connection = client.metadata().connectionId();
        return Async.on(loop, () -> client.metadata().readLinearizable(ledger, loop))
                .thenCompose(before -> before == null
                        ? loop.completed(false)
                        : search(ledger, before.value(), holders)
                                .reassigned()
                                .thenCompose(next -> next == null
                                        ? loop.completed(false)
                                        : write(ledger, next, before.version(), connection, holders)));
    }

    private Promise<Boolean> write(
            LedgerId ledger, LedgerMetadata next, int version, long connection, List<BookieId> holders) {
        return client.metadata()
                .compareAndSet(ledger, next, version, connection, loop)
                .thenCompose(outcome -> {
                    if (outcome instanceof CasOutcome.Applied) {
                        LOG.info(
                                "assigned a ledger to the bookies that have it: ledger={} fragments={}",
                                ledger,
                                next.fragments());
                        return loop.completed(true);
                    }
                    return reassign(ledger, holders);
                });
    }

    private UnassignedSearch search(LedgerId ledger, LedgerMetadata metadata, List<BookieId> holders) {
        List<BookieId> unassigned = holders.stream()
                .filter(bookie -> !LedgersByBookie.listsBookie(metadata, bookie))
                .toList();
        return new UnassignedSearch(client, ledger, metadata, unassigned);
    }

    private static LongPredicate mayHold(RestoreReport report) {
        if (!report.complete()) {
            return ledger -> true;
        }
        LedgerRanges unassigned = report.ledgers().get(RestoreReport.Reason.UNASSIGNED);
        return unassigned == null ? ledger -> false : unassigned.mayContain();
    }
}
