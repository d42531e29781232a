package io.daybook.bookie.gc;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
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
    private final LinkedHashMap<Long, Long> leaving =
            new LinkedHashMap<>(); // ledgers, since when (ns); the first for longest

    private long[] page = {};
    private int at; // in the page
    private long roundNanos; // when the next one may begin
    private BooleanSupplier permitted = () -> true;
    private boolean hurried;
    private boolean suspended;
    private boolean closed;
    private Loop.@Nullable Timer timer;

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
    }

    /** Drops copies only while {@code watch} permits it. */
    public void obey(RestoreWatch watch) {
        permitted = watch::permitsDeletion;
    }

    public void start() {
        roundNanos = loop.clock().nanos();
        later();
    }

    public void close() {
        closed = true;
        if (timer != null) {
            timer.cancel();
        }
    }

    /** Says whether room is short. */
    public void hurry(boolean on) {
        hurried = on;
    }

    /** Drops nothing more until it is told to go on. */
    public void suspend(boolean on) {
        suspended = on;
    }

    private void later() {
        if (!closed) {
            timer = loop.schedule(Math.max(pauseNanos(), idleNanos()), this::step);
        }
    }

    private long pauseNanos() {
        return (hurried ? PAUSE_HURRIED : PAUSE).toNanos();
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

    private void step() {
        if (suspended || !permitted.getAsBoolean()) {
            later();
            return;
        }
        long now = loop.clock().nanos();
        Map.Entry<Long, Long> first = first();
        Promise<?> done;
        if (first != null && now - first.getValue() >= confirmation.toNanos()) {
            leaving.remove(first.getKey());
            done = drop(first.getKey());
        } else if (at < page.length) {
            done = look(page[at++]);
        } else {
            done = turn(now);
        }
        Futures.whenDone(done, loop, (any, failure) -> {
            if (failure != null) {
                LOG.debug("a copy that may be one too many stays for now: {}", failure.getMessage());
            }
            later();
        });
    }

    /** Goes on to the next ledgers, or to the first ones again. */
    private Promise<?> turn(long now) {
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

    private Promise<?> look(long id) {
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

    private Promise<?> drop(long id) {
        LedgerId ledger = new LedgerId(id);
        return locks.take(ledger, loop)
                .thenCompose(lock -> lock == null
                        ? loop.<Void>completed(null) // it is being repaired
                        : dropLocked(ledger)
                                .handle((done, failure) -> failure)
                                .thenCompose(failure -> locks.release(lock, loop)));
    }

    private Promise<Void> dropLocked(LedgerId ledger) {
        return marks.read(ledger, loop)
                .thenCompose(mark -> records.readLinearizable(ledger, loop)
                        .thenCompose(record -> mark == null && isElsewhere(record) && permitted.getAsBoolean()
                                ? forget(ledger)
                                : loop.<Void>completed(null)));
    }

    private Promise<Void> forget(LedgerId ledger) {
        Promise<Void> told = loop.promise();
        ledgers.dropLeaving(
                ledger.value(),
                status -> loop.execute(() -> {
                    if (status == Status.OK) {
                        Deletions.LOG.info(
                                "deleted the entries of a ledger because its copies are on other bookies now: ledger={}",
                                ledger);
                    }
                    told.complete(null); // if it could not be: the next round
                }));
        return told;
    }
}
