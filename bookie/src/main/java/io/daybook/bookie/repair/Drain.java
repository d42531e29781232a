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
 * Has all copies of one bookie made anew on others, while it still serves them or after it was lost: marks its ledgers, and the repairers of the cluster do the work. Whoever begins
 * again goes on where it was. Safe from any thread, one step at a time.
 */
public final class Drain {
    private static final long MARK_AGAIN_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int EXAMPLES_MAX = 5;

    private final RepairMarks marks;
    private final LedgersByBookie ledgers;
    private final BookieId bookie;
    private final RepairReason reason;
    private final Loop loop;

    private LedgerSet marked = new LedgerSet(); // when they were closed
    private long markedNanos;
    private SortedMap<LedgerId, LedgerMetadata> examples = new TreeMap<>(); // of those that the last step found

    /** Of a bookie that is up. */
    public Drain(RepairAccess access, BookieId bookie) {
        this(access, bookie, RepairReason.LEAVING);
    }

    private Drain(RepairAccess access, BookieId bookie, RepairReason reason) {
        this(
                new RepairMarks(access.store(), access.store().cluster()),
                new LedgersByBookie(access.home().metadata(), access.home().loop()),
                bookie,
                reason,
                access.home().loop());
    }

    private Drain(RepairMarks marks, LedgersByBookie ledgers, BookieId bookie, RepairReason reason, Loop loop) {
        this.marks = marks;
        this.ledgers = ledgers;
        this.bookie = bookie;
        this.reason = reason;
        this.loop = loop;
    }

    /** Of a bookie that is down and will not return: nobody waits for it. */
    public static Drain ofLost(RepairAccess access, BookieId bookie) {
        return new Drain(access, bookie, RepairReason.GONE);
    }

    /**
     * What is still on the bookie.
     *
     * @param ledgers that name it
     * @param open how many of them are not closed
     * @param bytes of payload, at most, that the closed ones have
     * @param bookiesNeeded bookies that the widest of them is spread over
     * @param certain false if there are ledgers whose records cannot be read: they may be on the bookie, too
     * @param openOne one of those still written to, null if there is none
     */
    public record Left(
            int ledgers,
            int open,
            long bytes,
            int bookiesNeeded,
            boolean certain,
            @Nullable LedgerId openOne) {}

    /**
     * A ledger that still names the bookie.
     *
     * @param needsWriter whether the bookie is in the ensemble of the open fragment, which only the writer may change
     * @param obstacle why its last repair could not finish; empty if none is known
     */
    public record Pending(LedgerId ledger, LedgerMetadata metadata, boolean needsWriter, String obstacle) {}

    /** Returns a few of the ledgers that the last {@link #step} found, to say what the drain is waiting for. */
    public Promise<List<Pending>> pending() {
        return Async.on(
                loop,
                () -> Async.map(
                        loop,
                        List.copyOf(examples.entrySet()),
                        EXAMPLES_MAX,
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

    /** The same for another bookie; what was read of the ledgers is not read again. */
    public Drain of(BookieId other) {
        return new Drain(marks, ledgers, other, reason, loop);
    }

    /** Looks which ledgers name the bookie, and marks them unless {@code dryRun}. */
    public Promise<Left> step(boolean dryRun) {
        return Async.on(loop, () -> look(dryRun));
    }

    /** How many of the ledgers marked so far have been moved; for whoever waits for a long {@link #step}. */
    public Promise<Long> moved() {
        return Async.on(
                loop,
                () -> marks.list(loop)
                        .thenApply(remaining -> marked.stream().count()
                                - remaining.stream()
                                        .filter(ledger -> marked.contains(ledger.value()))
                                        .count()));
    }

    private Promise<Left> look(boolean dryRun) {
        if (loop.clock().nanos() - markedNanos > MARK_AGAIN_NANOS) {
            marked = new LedgerSet(); // somebody may have taken marks back
            markedNanos = loop.clock().nanos();
        }
        examples = new TreeMap<>();
        int[] counts = {0, 0, 0};
        long[] bytes = {0};
        @Nullable LedgerId[] openOne = {null};
        return ledgers.refresh((ledger, record) -> loop.completed(true))
                .thenCompose(read -> ledgers.forEachLedgerOn(
                        bookie,
                        (ledger, record) -> {
                            counts[0]++;
                            if (examples.size() < EXAMPLES_MAX) {
                                examples.put(ledger, record);
                            }
                            if (!record.closed()) {
                                counts[1]++;
                                openOne[0] = ledger;
                            }
                            counts[2] = Math.max(counts[2], record.replication().ensemble());
                            bytes[0] += record.closed() ? record.length() : 0;
                            if (dryRun || marked.contains(ledger.value()) || !movable(record)) {
                                return loop.completed(true);
                            }
                            if (record.closed()) {
                                marked.add(ledger.value());
                            }
                            long now = loop.clock().millis();
                            return marks.add(ledger, List.of(bookie), reason, now, loop)
                                    .thenApply(done -> true);
                        },
                        () -> true))
                .thenApply(all ->
                        new Left(counts[0], counts[1], bytes[0], counts[2], !ledgers.hasUnreadable(), openOne[0]));
    }

    /** Whether a mark has any effect now: the last fragment of an open ledger stays where it is, unless the bookie is lost. */
    private boolean movable(LedgerMetadata record) {
        List<Fragment> fragments = record.fragments();
        return record.closed()
                || reason == RepairReason.GONE
                || fragments.subList(0, fragments.size() - 1).stream()
                        .anyMatch(earlier -> earlier.bookies().contains(bookie));
    }
}
