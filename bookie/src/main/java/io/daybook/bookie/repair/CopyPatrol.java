package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.repair.LedgerSet;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Finds missing copies that no process has reported. They occur, for example, when a writer closes a ledger and exits
 * while a bookie is slow.
 *
 * <p>The patrol requests the bookies' lists of entries for one closed ledger at a time: once after the ledger is
 * closed, and then every week. A bookie that may have lost entries of a ledger counts as lacking its copies.
 *
 * <p>A new auditor checks all ledgers again. It starts with the newest ledgers, which earlier auditors are least likely
 * to have checked.
 *
 * <p>Thread safety: confined to its loop.
 */
final class CopyPatrol {
    private static final Logger LOG = LoggerFactory.getLogger(CopyPatrol.class);
    private static final Duration RECHECK_INTERVAL = Duration.ofDays(7);
    private static final Duration RETRY_BACKOFF = Duration.ofMinutes(5);
    private static final Duration DELAY_BETWEEN_LEDGERS = Duration.ofMillis(20);

    private final CopyAudit audit;
    private final RepairMarks marks;
    private final Loop loop;
    private final PeriodicTask checks;
    private final PeriodicTask retries;
    private final LedgerSet pending = new LedgerSet();
    private LedgerSet inconclusive = new LedgerSet();
    private LedgerSet complete = new LedgerSet();
    private long roundStartNanos;
    private boolean enabled;

    CopyPatrol(RepairAccess access, RepairMarks marks) {
        this.audit = new CopyAudit(access);
        this.marks = marks;
        this.loop = access.clientLoop().loop();
        this.roundStartNanos = loop.clock().nanos();
        this.checks = new PeriodicTask(loop, "the check of copies", RECHECK_INTERVAL, this::checkNext);
        // A request can fail without any change of the registry, for example on a broken connection.
        this.retries = new PeriodicTask(loop, "the retry of inconclusive checks", RETRY_BACKOFF, () -> {
            retryInconclusive();
            return loop.completed(null);
        });
    }

    /** Sets whether repair is switched on. */
    void setEnabled(boolean on) {
        enabled = on;
        checks.trigger();
    }

    /**
     * Queues a ledger whose metadata was just read. Skips a ledger that is open or empty, that has entries recorded as
     * lost, or that was already found complete in this round.
     */
    void add(LedgerId ledger, LedgerMetadata metadata) {
        if (!metadata.closed()
                || metadata.lastEntry() < 0
                || !DamagedEntries.of(metadata).isEmpty()) {
            return;
        }
        if (loop.clock().nanos() - roundStartNanos >= RECHECK_INTERVAL.toNanos()) {
            complete = new LedgerSet();
            roundStartNanos = loop.clock().nanos();
        }
        if (!complete.contains(ledger.value())) {
            pending.add(ledger.value());
            checks.trigger();
        }
    }

    /** Queues again the ledgers whose check failed, or for which a bookie did not respond. */
    void retryInconclusive() {
        inconclusive.stream().forEach(pending::add);
        inconclusive = new LedgerSet();
        checks.trigger();
    }

    void close() {
        checks.close();
        retries.close();
    }

    private void retryLater(LedgerId ledger) {
        inconclusive.add(ledger.value());
        retries.start(RETRY_BACKOFF);
    }

    private Promise<Void> checkNext() {
        if (!enabled || pending.isEmpty()) {
            return loop.completed(null);
        }
        LedgerId ledger = new LedgerId(pending.last());
        pending.remove(ledger.value());
        return check(ledger)
                .exceptionally(failure -> {
                    LOG.debug("ledger={} cannot check its copies, will retry: {}", ledger, failure.getMessage());
                    retryLater(ledger);
                    return null;
                })
                .thenCompose(done -> Async.delay(loop, DELAY_BETWEEN_LEDGERS))
                .thenRun(checks::trigger);
    }

    private Promise<Void> check(LedgerId ledger) {
        return audit.of(ledger, true).thenCompose(copies -> {
            if (copies == null || copies.isComplete()) {
                complete.add(ledger.value());
                return loop.completed(null);
            }
            // The repair covers only the bookies in the mark, so those that did not respond must be checked again.
            if (!copies.incomplete().containsAll(copies.unchecked().keySet())) {
                retryLater(ledger);
            }
            if (copies.incomplete().isEmpty()) {
                return loop.completed(null);
            }
            // A suspect bookie has already logged its loss.
            LOG.atLevel(copies.missing().isEmpty() ? Level.INFO : Level.WARN)
                    .log("ledger={} lacks copies on bookies {} and is marked for repair", ledger, copies.incomplete());
            return marks.add(
                    ledger,
                    copies.incomplete(),
                    RepairReason.INCOMPLETE,
                    loop.clock().millis(),
                    loop);
        });
    }
}
