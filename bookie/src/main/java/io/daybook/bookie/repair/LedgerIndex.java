package io.daybook.bookie.repair;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.ledger.session.ClientLoop;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;

/**
 * The auditor's cache of which ledgers are on which bookies. Whenever it reads a ledger's metadata, it passes the
 * ledger to the {@link CopyPatrol}, and marks the ledger if its copies should be spread over more zones or racks.
 *
 * <p>The cache can be stale, because any process may move the copies of a closed ledger. Call {@link #readAll} before a
 * decision that depends on all ledgers of a bookie.
 *
 * <p>Thread safety: confined to its loop.
 */
final class LedgerIndex {
    /**
     * The cache is refreshed periodically, because clients with an outdated view of the registry may create ledgers on
     * a bookie that is already down.
     */
    private static final Duration REFRESH_INTERVAL = Duration.ofHours(1);

    private static final Duration READ_ALL_INTERVAL = Duration.ofDays(1);

    private final ClientLoop client;
    private final Loop loop;
    private final RepairMarks marks;
    private final CopyPatrol patrol;
    private final boolean spread;
    private final LedgersByBookie ledgers;

    private long refreshDueNanos;
    private long readAllDueNanos;

    LedgerIndex(ClientLoop client, RepairMarks marks, CopyPatrol patrol, boolean spread) {
        this.client = client;
        this.loop = client.loop();
        this.marks = marks;
        this.patrol = patrol;
        this.spread = spread;
        this.ledgers = new LedgersByBookie(client.metadata(), loop);
        this.readAllDueNanos = loop.clock().nanos();
    }

    /** Returns the bookies that appeared in the metadata of any ledger when it was last read. */
    Set<BookieId> bookies() {
        return ledgers.bookies();
    }

    /** Runs the hourly refresh or the daily full read, if one is due. Completes with true after a full read. */
    Promise<Boolean> refreshIfDue() {
        long now = loop.clock().nanos();
        if (now - readAllDueNanos >= 0) {
            return readAll().thenApply(done -> true);
        }
        return now - refreshDueNanos >= 0 ? refresh().thenApply(done -> false) : loop.completed(false);
    }

    /** Reads the metadata of all ledgers. */
    Promise<Void> readAll() {
        ledgers.markAllStale();
        return refresh().thenRun(() -> readAllDueNanos = loop.clock().nanos() + READ_ALL_INTERVAL.toNanos());
    }

    /** Reads the metadata of the ledgers that are new, or that were open or marked when they were last read. */
    Promise<Void> refresh() {
        patrol.retryInconclusive();
        return marks.list(loop)
                .thenCompose(marked -> ledgers.refresh(this::onMetadata).thenRun(() -> {
                    marked.forEach(ledgers::markStale);
                    refreshDueNanos = loop.clock().nanos() + REFRESH_INTERVAL.toNanos();
                }));
    }

    /**
     * Runs {@code step} for each cached ledger of {@code bookie} whose metadata still lists that bookie. Stops early
     * when {@code shouldContinue} returns false.
     */
    Promise<Void> forEachOn(
            BookieId bookie, BooleanSupplier shouldContinue, BiFunction<LedgerId, LedgerMetadata, Promise<Void>> step) {
        return ledgers.forEachLedgerOn(
                        bookie,
                        (ledger, metadata) -> {
                            ledgers.markStale(ledger);
                            return step.apply(ledger, metadata).thenApply(done -> true);
                        },
                        shouldContinue)
                .thenAccept(done -> {});
    }

    private Promise<Boolean> onMetadata(LedgerId ledger, LedgerMetadata metadata) {
        patrol.add(ledger, metadata);
        Set<BookieId> crowded = new TreeSet<>();
        if (spread && metadata.closed()) {
            for (Fragment fragment : metadata.fragments()) {
                CopySpread.Move move = CopySpread.findImprovement(metadata.replication(), fragment, client);
                if (move != null) {
                    crowded.add(fragment.bookies().get(move.slot()));
                }
            }
        }
        if (crowded.isEmpty()) {
            return loop.completed(true);
        }
        ledgers.markStale(ledger);
        return marks.add(ledger, crowded, RepairReason.CROWDED, loop.clock().millis(), loop)
                .thenApply(done -> true);
    }
}
