package io.daybook.bookie.repair;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.LedgerSet;
import io.daybook.ledger.metadata.RepairMarks;
import io.daybook.ledger.metadata.RepairReason;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds copies that are missing without anybody having noted it, as a program leaves them that closes a ledger and ends while a bookie is slow. Asks the bookies what they have of each closed ledger,
 * once after it was closed and then every week, one ledger at a time. Belongs to its loop.
 */
final class CopyPatrol {
    private static final Logger LOG = LoggerFactory.getLogger(CopyPatrol.class);
    private static final long ROUND_NANOS = TimeUnit.DAYS.toNanos(7);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20); // bookies have other things to do

    private final CopyAudit audit;
    private final RepairMarks marks;
    private final Loop loop;
    private final LedgerSet waiting = new LedgerSet();
    private LedgerSet whole = new LedgerSet(); // as seen since the round began
    private long roundNanos;
    private boolean active;
    private boolean allowed;
    private boolean closed;

    CopyPatrol(RepairAccess access, RepairMarks marks) {
        this.audit = new CopyAudit(access);
        this.marks = marks;
        this.loop = access.home().loop();
        this.roundNanos = loop.clock().nanos();
    }

    /** Whether ledgers are repaired at all now. */
    void allow(boolean on) {
        allowed = on;
        goOn();
    }

    /** Called whenever a record is read. What is known to be lost is not looked for again. */
    void add(LedgerId ledger, LedgerMetadata record) {
        if (!record.closed()
                || record.lastEntry() < 0
                || !DamagedEntries.of(record).isEmpty()) {
            return;
        }
        if (loop.clock().nanos() - roundNanos >= ROUND_NANOS) {
            whole = new LedgerSet();
            roundNanos = loop.clock().nanos();
        }
        if (!whole.contains(ledger.value())) {
            waiting.add(ledger.value());
            goOn();
        }
    }

    void close() {
        closed = true;
    }

    private void goOn() {
        if (active || closed || !allowed || waiting.isEmpty()) {
            return;
        }
        active = true;
        LedgerId ledger = new LedgerId(waiting.first());
        waiting.remove(ledger.value());
        Promise<Boolean> look = audit.of(ledger, true).thenCompose(found -> {
            if (found == null || found.missing().isEmpty()) {
                return loop.completed(found == null || found.whole());
            }
            LOG.warn("ledger={} lacks copies that nobody noted, by bookie: {}", ledger, found.missing());
            return marks.add(
                            ledger,
                            found.missing().keySet(),
                            RepairReason.INCOMPLETE,
                            loop.clock().millis(),
                            loop)
                    .thenApply(marked -> false);
        });
        Futures.whenDone(look, loop, (isWhole, failure) -> {
            if (failure != null) { // it is looked at again when its record is read again
                LOG.debug("ledger={} its copies cannot be looked for now: {}", ledger, failure.getMessage());
            } else if (Boolean.TRUE.equals(isWhole)) {
                whole.add(ledger.value());
            }
            loop.schedule(PAUSE_NANOS, () -> {
                active = false;
                goOn();
            });
        });
    }
}
