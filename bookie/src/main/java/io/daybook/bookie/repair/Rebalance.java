package io.daybook.bookie.repair;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.RestoreState;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.repair.LedgerSet;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairSettings;
import io.daybook.ledger.placement.Candidates;
import io.daybook.ledger.session.ClientLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Moves copies of closed ledgers from fuller to emptier bookies. {@link RebalancePlan} chooses the moves, and this
 * process copies the entries with the code of repairs. The old bookies drop their copies during garbage collection
 * (R68). Nothing is stored about a rebalance: after an interruption, a new plan contains the remaining moves.
 *
 * <p>Thread safety: methods may be called from any thread. Promises complete, and callbacks run, on the loop of the
 * {@link RepairAccess}.
 */
public final class Rebalance {
    /** The number of ledgers whose metadata is in memory at a time. */
    private static final int PAGE_SIZE = 1000;

    private static final int READ_PARALLELISM = 64;

    /** Concurrency hides the round trips for small ledgers. {@link CopyThrottle} limits the load from large ones. */
    private static final int MOVE_PARALLELISM = 8;

    private static final int MAX_EXAMPLES = 10;

    /** The name that repair locks show as their holder. */
    private static final BookieId LOCK_HOLDER = new BookieId("rebalance");

    private final SameClusterStore store;
    private final ClientLoop client;
    private final Loop loop;
    private final RepairMarks marks;
    private final OperatorCommandStore commands;

    /** The bytes of closed ledgers on a bookie, before and after the planned moves. */
    public record BookieBytes(BookieId bookie, long before, long after) {}

    /**
     * The totals of a plan.
     *
     * @param ledgers the number of ledgers with a copy to move
     * @param bytes the estimated payload of these copies
     * @param open the number of ledgers that stay in place because they are not closed
     * @param unhealthy the number of closed ledgers that stay in place because they are marked for repair, have lost
     *     entries, or list a bookie that is down
     * @param balanced whether the bookies are balanced after the moves
     * @param bookies the registered bookies, sorted by id
     */
    public record Summary(
            int ledgers, long bytes, int open, int unhealthy, boolean balanced, List<BookieBytes> bookies) {}

    /**
     * The result of executing a plan. Ledgers that were deleted in the meantime are not counted.
     *
     * @param ledgers the number of ledgers whose planned moves were all made
     * @param bytes the estimated payload of the moved copies
     * @param failed the number of ledgers with a move that was not possible
     * @param examples the reasons for the first few of those ledgers
     * @param refusal why the execution stopped early, or null if it did not
     */
    public record Result(
            int ledgers,
            long bytes,
            int failed,
            List<String> examples,
            @Nullable String refusal) {}

    /** The moves that {@link #plan} has chosen. */
    public static final class Plan {
        private final long[] ids;
        private final RebalancePlan moves;

        private Plan(long[] ids, RebalancePlan moves) {
            this.ids = ids;
            this.moves = moves;
        }

        public Summary summary() {
            return moves.summary();
        }

        /** Returns the ledger with this number. The newest come first, because retention deletes the oldest soon. */
        private LedgerId ledger(int number) {
            return new LedgerId(ids[ids.length - 1 - number]);
        }
    }

    public Rebalance(RepairAccess access) {
        this.store = access.store();
        this.client = access.clientLoop();
        this.loop = client.loop();
        this.marks = new RepairMarks(store, store.cluster());
        this.commands = new OperatorCommandStore(store, store.cluster());
    }

    /** Returns why no copy may be moved now, or null if copies may be moved. */
    public Promise<@Nullable String> refusal() {
        return Async.on(
                loop,
                () -> isRestoring().thenCompose(restoring -> {
                    if (restoring) {
                        // The metadata may list the wrong bookies, and no bookie would free the space of a moved copy.
                        return loop.<@Nullable String>completed(
                                "garbage collection is stopped, because the metadata was restored; see 'daybook cluster restore-report'");
                    }
                    return new RepairSettings(store, store.cluster())
                            .isEnabled(loop)
                            .<@Nullable String>thenApply(
                                    on -> on
                                            ? null
                                            : "repair is switched off for this cluster, so nothing can be copied; run 'daybook cluster repair --on' first");
                }));
    }

    private Promise<Boolean> isRestoring() {
        return new RestoreReports(store, store.cluster())
                .collectionStopped(loop)
                .thenCompose(stopped -> stopped
                        ? loop.completed(true)
                        : RestoreState.read(store, store.cluster(), loop)
                                .thenApply(restore -> restore != null && !restore.reconciled()));
    }

    /**
     * Chooses the moves, and changes nothing. It reads the metadata of all ledgers, usually two to four times.
     *
     * @param capacities the number of bytes that a bookie may receive; a writable bookie without an entry has no limit
     * @param onRead receives the number of ledgers in each page of metadata that was read
     */
    public Promise<Plan> plan(Map<BookieId, Long> capacities, LongConsumer onRead) {
        return Async.on(loop, () -> {
            Candidates candidates = client.candidates();
            LedgerSet marked = new LedgerSet();
            return marks.list(loop)
                    .thenAccept(ledgers -> ledgers.forEach(ledger -> marked.add(ledger.value())))
                    .thenCompose(listed -> limitToWritable(candidates, capacities))
                    .thenCompose(limits -> client.metadata()
                            .list(loop)
                            .thenApply(
                                    ids -> new Plan(ids, new RebalancePlan(limits, candidates.topology(), ids.length))))
                    .thenCompose(plan -> runPasses(plan, marked, onRead));
        });
    }

    /** Returns the capacity of each registered bookie. A bookie that is being drained may still be listed as writable. */
    private Promise<Map<BookieId, Long>> limitToWritable(Candidates candidates, Map<BookieId, Long> capacities) {
        Map<BookieId, Long> limits = new TreeMap<>();
        candidates.readOnly().forEach(bookie -> limits.put(bookie, 0L));
        return Async.forEach(
                        loop,
                        candidates.writable(),
                        READ_PARALLELISM,
                        bookie -> commands.read(bookie, loop)
                                .thenAccept(given -> limits.put(
                                        bookie,
                                        given.readOnly() ? 0 : capacities.getOrDefault(bookie, Long.MAX_VALUE))))
                .thenApply(done -> limits);
    }

    private Promise<Plan> runPasses(Plan plan, LedgerSet marked, LongConsumer onRead) {
        Iterable<Integer> pages =
                () -> IntStream.iterate(0, first -> first < plan.ids.length, first -> first + PAGE_SIZE)
                        .iterator();
        return Async.forEach(loop, pages, 1, first -> visitPage(plan, first, marked, onRead))
                .thenCompose(done -> plan.moves.endPass() ? runPasses(plan, marked, onRead) : loop.completed(plan));
    }

    /** Reads a page concurrently, but visits it in order, so that the plan does not depend on timing. */
    private Promise<Void> visitPage(Plan plan, int first, LedgerSet marked, LongConsumer onRead) {
        List<Integer> numbers = IntStream.range(first, Math.min(plan.ids.length, first + PAGE_SIZE))
                .filter(plan.moves::needs)
                .boxed()
                .toList();
        SortedMap<Integer, LedgerMetadata> page = new TreeMap<>();
        return Async.forEach(
                        loop,
                        numbers,
                        READ_PARALLELISM,
                        number -> client.metadata()
                                .read(plan.ledger(number), loop)
                                .thenAccept(found -> {
                                    if (found != null) {
                                        page.put(number, found.value());
                                    }
                                })
                                // One malformed ledger must not prevent the others from moving. The audit reports it.
                                .recoverWith(
                                        Exception.class,
                                        failure -> failure.getCause() instanceof MalformedMetadataException
                                                ? loop.<Void>completed(null)
                                                : loop.<Void>failed(failure)))
                .thenRun(() -> {
                    page.forEach((number, metadata) -> plan.moves.visit(
                            number,
                            metadata,
                            marked.contains(plan.ledger(number).value())));
                    onRead.accept(numbers.size());
                });
    }

    /**
     * Makes the moves of a plan. A move that is not possible is skipped. The promise fails if the metadata store is
     * unavailable; the moves that were made until then remain.
     *
     * @param rate the maximum number of bytes to copy per second
     * @param onProgress receives the number of bytes that have been moved so far, after each move
     */
    public Promise<Result> execute(Plan plan, DataSize rate, LongConsumer onProgress) {
        return Async.on(loop, () -> new Execution(plan, rate, onProgress).run());
    }

    /** One call of {@link #execute}. */
    private final class Execution {
        private final Plan plan;
        private final LongConsumer onProgress;
        private final LedgerRepair.Context context;
        private final List<String> examples = new ArrayList<>();
        private int moved;
        private long bytes;
        private int failed;
        private @Nullable String refused;

        Execution(Plan plan, DataSize rate, LongConsumer onProgress) {
            this.plan = plan;
            this.onProgress = onProgress;
            this.context = new LedgerRepair.Context(
                    client,
                    marks,
                    new RepairLocks(store, store.cluster(), LOCK_HOLDER),
                    commands,
                    new CopyThrottle(rate, loop),
                    (entries, written) -> {},
                    () -> {});
        }

        Promise<Result> run() {
            Iterable<Integer> numbers = () -> IntStream.range(0, plan.ids.length)
                    .filter(number -> !plan.moves.moves(number).isEmpty())
                    .iterator();
            return marks.prepare(loop)
                    .thenCompose(prepared -> Async.forEachWhile(
                            loop, numbers, MOVE_PARALLELISM, () -> refused == null, this::moveLedger))
                    .thenApply(done -> new Result(moved, bytes, failed, List.copyOf(examples), refused));
        }

        private Promise<Void> moveLedger(int number) {
            return refusal().thenCompose(reason -> {
                if (reason != null) {
                    refused = reason;
                    return loop.<Void>completed(null);
                }
                return makeMoves(plan.ledger(number), plan.moves.moves(number));
            });
        }

        /** Stops at the first move that fails, because the later ones may depend on it. */
        private Promise<Void> makeMoves(LedgerId ledger, List<CopyMove> moves) {
            if (moves.isEmpty()) {
                moved++;
                return loop.completed(null);
            }
            return LedgerMove.run(context, ledger, moves.get(0))
                    .recoverWith(MetaException.class, this::blockedUnlessUnavailable)
                    .thenCompose(outcome -> {
                        if (outcome instanceof LedgerMove.Moved done) {
                            bytes += done.bytes();
                            onProgress.accept(bytes);
                            return makeMoves(ledger, moves.subList(1, moves.size()));
                        }
                        if (outcome instanceof LedgerMove.Blocked blocked) {
                            failed++;
                            if (examples.size() < MAX_EXAMPLES) {
                                examples.add("ledger %s: %s".formatted(ledger, blocked.reason()));
                            }
                        }
                        return loop.<Void>completed(null);
                    });
        }

        /** A lost lock, or a target that has lost data, affects only the moves in flight. */
        private Promise<LedgerMove.Outcome> blockedUnlessUnavailable(MetaException failure) {
            return switch (failure.kind()) {
                case NO_NODE, BAD_VERSION ->
                    loop.completed(new LedgerMove.Blocked(String.valueOf(failure.getMessage())));
                default -> loop.failed(failure);
            };
        }
    }
}
