package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.repair.LedgerSet;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Moves all copies off one bookie, which may be running or lost. It only marks the bookie's ledgers for repair; the
 * replicators of the cluster copy the entries. A drain that is interrupted and started again continues with the
 * remaining ledgers.
 *
 * <p>Thread safety: methods may be called from any thread, but calls of {@link #step} must not overlap.
 */
public final class Drain {
    private static final long MARK_AGAIN_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int MAX_EXAMPLES = 5;

    private final RepairMarks marks;
    private final LedgersByBookie ledgers;
    private final BookieId bookie;
    private final RepairReason reason;
    private final Loop loop;

    // The closed ledgers that this drain has marked since markedNanos. Open ledgers are marked again in every step.
    private LedgerSet marked = new LedgerSet();
    private long markedNanos;
    // The first few ledgers that the last step found on the bookie.
    private SortedMap<LedgerId, LedgerMetadata> examples = new TreeMap<>();

    /** Creates the drain of a running bookie. */
    public Drain(RepairAccess access, BookieId bookie) {
        this(access, bookie, RepairReason.LEAVING);
    }

    private Drain(RepairAccess access, BookieId bookie, RepairReason reason) {
        this(
                new RepairMarks(access.store(), access.store().cluster()),
                new LedgersByBookie(
                        access.clientLoop().metadata(), access.clientLoop().loop()),
                bookie,
                reason,
                access.clientLoop().loop());
    }

    private Drain(RepairMarks marks, LedgersByBookie ledgers, BookieId bookie, RepairReason reason, Loop loop) {
        this.marks = marks;
        this.ledgers = ledgers;
        this.bookie = bookie;
        this.reason = reason;
        this.loop = loop;
    }

    /**
     * Creates the drain of a bookie that is down and will not return. Its ledgers are repaired without the lost-after
     * delay.
     */
    public static Drain ofLost(RepairAccess access, BookieId bookie) {
        return new Drain(access, bookie, RepairReason.GONE);
    }

    /**
     * The ledgers that are still on the bookie.
     *
     * @param ledgers the number of ledgers whose metadata lists the bookie
     * @param open the number of those ledgers that are not closed
     * @param bytes the total length of the closed ledgers, which is an upper bound of their payload on the bookie
     * @param bookiesNeeded the largest ensemble size among the ledgers
     * @param certain false if the metadata of some ledgers is unreadable, so that they may be on the bookie too
     * @param openLedger one of the open ledgers, or null if there is none
     */
    public record Remaining(
            int ledgers,
            int open,
            long bytes,
            int bookiesNeeded,
            boolean certain,
            @Nullable LedgerId openLedger) {}

    /**
     * A ledger whose metadata still lists the bookie.
     *
     * @param needsWriter whether the bookie is in the ensemble of the open fragment, which only the writer may change
     * @param obstacle why the last attempt to repair the ledger could not finish; empty if no reason is known
     */
    public record Pending(LedgerId ledger, LedgerMetadata metadata, boolean needsWriter, String obstacle) {}

    /** Returns a few of the ledgers that the last {@link #step} found, to show what the drain is waiting for. */
    public Promise<List<Pending>> pending() {
        return Async.on(
                loop,
                () -> Async.map(
                        loop,
                        List.copyOf(examples.entrySet()),
                        MAX_EXAMPLES,
                        example -> marks.read(example.getKey(), loop)
                                .thenApply(mark -> new Pending(
                                        example.getKey(),
                                        example.getValue(),
                                        !example.getValue().closed()
                                                && example.getValue()
                                                        .lastFragment()
                                                        .bookies()
                                                        .contains(bookie),
                                        mark == null ? "" : mark.obstacle()))));
    }

    /** Returns a drain of another bookie that shares this drain's cache of ledger metadata. */
    public Drain of(BookieId other) {
        return new Drain(marks, ledgers, other, reason, loop);
    }

    /** Finds the ledgers that are still on the bookie, and marks them for repair unless {@code dryRun} is set. */
    public Promise<Remaining> step(boolean dryRun) {
        return Async.on(loop, () -> scanAndMark(dryRun));
    }

    /**
     * Counts the ledgers that were marked and have been moved since. It may be called during a long {@link #step} to
     * report progress.
     */
    public Promise<Long> moved() {
        return Async.on(
                loop,
                () -> marks.list(loop)
                        .thenApply(remaining -> marked.stream().count()
                                - remaining.stream()
                                        .filter(ledger -> marked.contains(ledger.value()))
                                        .count()));
    }

    private Promise<Remaining> scanAndMark(boolean dryRun) {
        if (loop.clock().nanos() - markedNanos > MARK_AGAIN_NANOS) {
            // Marks all ledgers again, because another process may have withdrawn marks.
            marked = new LedgerSet();
            markedNanos = loop.clock().nanos();
        }
        examples = new TreeMap<>();
        Totals totals = new Totals();
        return ledgers.refresh((ledger, metadata) -> loop.completed(true))
                .thenCompose(refreshed -> ledgers.forEachLedgerOn(
                        bookie,
                        (ledger, metadata) -> {
                            totals.add(ledger, metadata);
                            return dryRun ? loop.completed(true) : mark(ledger, metadata);
                        },
                        () -> true))
                .thenApply(done -> new Remaining(
                        totals.ledgers,
                        totals.open,
                        totals.bytes,
                        totals.maxEnsemble,
                        !ledgers.hasUnreadable(),
                        totals.openLedger));
    }

    private Promise<Boolean> mark(LedgerId ledger, LedgerMetadata metadata) {
        if (marked.contains(ledger.value()) || !isMovable(metadata)) {
            return loop.completed(true);
        }
        if (metadata.closed()) {
            marked.add(ledger.value());
        }
        return marks.add(ledger, List.of(bookie), reason, loop.clock().millis(), loop)
                .thenApply(done -> true);
    }

    /** Adds up the ledgers that one step finds on the bookie, and keeps the first few as examples. */
    private final class Totals {
        int ledgers;
        int open;
        long bytes;
        int maxEnsemble;

        @Nullable
        LedgerId openLedger;

        void add(LedgerId ledger, LedgerMetadata metadata) {
            ledgers++;
            maxEnsemble = Math.max(maxEnsemble, metadata.replication().ensemble());
            if (metadata.closed()) {
                bytes += metadata.length();
            } else {
                open++;
                openLedger = ledger;
            }
            if (examples.size() < MAX_EXAMPLES) {
                examples.put(ledger, metadata);
            }
        }
    }

    /**
     * Returns whether marking the ledger has any effect now. The last fragment of an open ledger is moved only if the
     * bookie is lost.
     */
    private boolean isMovable(LedgerMetadata metadata) {
        List<Fragment> fragments = metadata.fragments();
        return metadata.closed()
                || reason == RepairReason.GONE
                || fragments.subList(0, fragments.size() - 1).stream()
                        .anyMatch(earlier -> earlier.bookies().contains(bookie));
    }
}
