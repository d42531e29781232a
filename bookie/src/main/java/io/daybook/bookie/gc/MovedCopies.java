package io.daybook.bookie.gc;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops what this bookie has of sealed ledgers that do not name it any more (R68): their copies were moved while it was away, or by an order.
 *
 * <p>Looks at one ledger after the other with pauses, so that the metadata store has no more to do for many ledgers than for few. A copy is dropped if it is still
 * one too many after {@link GcConfig#absenceConfirmation}, nobody restored entries here meanwhile, and no repair of the ledger is due or under way. Belongs to its loop.
 */
public final class MovedCopies {
    private static final Logger LOG = LoggerFactory.getLogger(MovedCopies.class);
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration PAUSE_HURRIED = Duration.ofMillis(20); // while room is short
    private static final int PAGE = 1000; // ledgers
    private static final int LEAVING_MAX = 10_000; // each stays in memory

    private final TieredEntryStore store;
    private final LedgerMetadataStore records;
    private final RepairLocks locks;
    private final RepairMarks marks;
    private final LocalLedgers ledgers;
    private final BookieId self;
    private final Duration confirmation;
    private final Loop loop;
    private final PeriodicTask steps;
    private final LinkedHashMap<Long, Long> leaving =
            new LinkedHashMap<>(); // ledgers, since when (ns); the first for longest

    private long[] page = {};
    private int at; // in the page
    private long roundNanos; // when the next one may begin
    private BooleanSupplier permitted = () -> true;
    private boolean hurried;
    private boolean suspended;

    /** @param confirmation how long a copy has to be one too many */
    public MovedCopies(
            TieredEntryStore store,
            LedgerMetadataStore records,
            RepairLocks locks,
            RepairMarks marks,
            LocalLedgers ledgers,
            BookieId self,
            Duration confirmation,
            Loop loop) {
        this.store = store;
        this.records = records;
        this.locks = locks;
        this.marks = marks;
        this.ledgers = ledgers;
        this.self = self;
        this.confirmation = confirmation;
        this.loop = loop;
        this.steps = new PeriodicTask(loop, "the removal of moved copies", this::nextDelay, this::step);
    }

    /** Drops copies only while {@code watch} permits it. */
    public void obey(RestoreWatch watch) {
        permitted = watch::permitsDeletion;
    }

    public void start() {
        roundNanos = loop.clock().nanos();
        steps.start(nextDelay());
    }

    public void close() {
        steps.close();
    }

    /** Says whether room is short. */
    public void hurry(boolean on) {
        hurried = on;
    }

    /** Drops nothing more until it is told to go on. */
    public void suspend(boolean on) {
        suspended = on;
    }

    private Duration nextDelay() {
        return Duration.ofNanos(Math.max((hurried ? PAUSE_HURRIED : PAUSE).toNanos(), idleNanos()));
    }

    /** How long there is nothing to do. */
    private long idleNanos() {
        if (at < page.length || page.length == PAGE) {
            return 0;
        }
        Map.Entry<Long, Long> first = first();
        long next = first == null ? roundNanos : Math.min(roundNanos, first.getValue() + confirmation.toNanos());
        return next - loop.clock().nanos();
    }

    private Map.@Nullable Entry<Long, Long> first() {
        return leaving.isEmpty() ? null : leaving.entrySet().iterator().next();
    }

    private Promise<Void> step() {
        if (suspended || !permitted.getAsBoolean()) {
            return loop.completed(null);
        }
        long now = loop.clock().nanos();
        Map.Entry<Long, Long> first = first();
        Promise<Void> done;
        if (first != null && now - first.getValue() >= confirmation.toNanos()) {
            leaving.remove(first.getKey());
            done = drop(first.getKey());
        } else if (at < page.length) {
            done = look(page[at++]);
        } else {
            done = turn(now);
        }
        return done.exceptionally(failure -> {
            LOG.debug("cannot check for a moved copy, will retry in the next round: {}", failure.getMessage());
            return null;
        });
    }

    /** Goes on to the next ledgers, or to the first ones again. */
    private Promise<Void> turn(long now) {
        boolean over = page.length < PAGE;
        if (over && now < roundNanos) {
            return loop.completed(null);
        }
        if (over) {
            roundNanos = now + confirmation.toNanos();
        }
        return store.ledgers(over ? -1 : page[PAGE - 1], PAGE, loop).thenAccept(next -> {
            page = next;
            at = 0;
        });
    }

    private Promise<Void> look(long id) {
        if (leaving.containsKey(id)) { // to mark it again would hide that entries were restored since
            return loop.completed(null);
        }
        return records.read(new LedgerId(id), loop).thenAccept(record -> {
            if (isElsewhere(record) && leaving.size() < LEAVING_MAX) {
                ledgers.markLeaving(id);
                leaving.put(id, loop.clock().nanos());
            }
        });
    }

    private boolean isElsewhere(@Nullable Versioned<LedgerMetadata> record) {
        return record != null
                && record.value().closed()
                && record.value().fragments().stream()
                        .noneMatch(fragment -> fragment.bookies().contains(self));
    }

    private Promise<Void> drop(long id) {
        LedgerId ledger = new LedgerId(id);
        return locks.take(ledger, loop).thenCompose(lock -> {
            if (lock == null) {
                // A repair holds the lock, and may be copying entries to this bookie.
                return loop.<Void>completed(null);
            }
            Promise<Void> dropped = dropLocked(ledger);
            return dropped.exceptionally(failure -> null)
                    .thenCompose(finished -> locks.release(lock, loop))
                    .thenCompose(released -> dropped);
        });
    }

    private Promise<Void> dropLocked(LedgerId ledger) {
        return marks.read(ledger, loop)
                .thenCompose(mark -> records.readLinearizable(ledger, loop)
                        .thenCompose(record -> mark == null && isElsewhere(record) && permitted.getAsBoolean()
                                ? forget(ledger)
                                : loop.<Void>completed(null)));
    }

    private Promise<Void> forget(LedgerId ledger) {
        Promise<Status> dropped = loop.promise();
        ledgers.dropLeaving(ledger.value(), dropped::complete);
        return dropped.thenAccept(status -> {
            if (status == Status.OK) {
                Deletions.LOG.info(
                        "deleted the entries of a ledger because its copies are on other bookies now: ledger={}",
                        ledger);
            }
        });
    }
}
