package io.daybook.bookie.repair;

import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairMark;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.ledger.recover.RecoveryRun;
import io.daybook.ledger.session.ClientLoop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to repair a ledger that has a {@link RepairMark}, which flags it as under-replicated. The attempt takes
 * the ledger's repair lock, executes the steps of {@link RepairPlan} until a step ends it, and releases the lock (R73).
 *
 * <p>Every step is idempotent. A crash leaves the mark in place, and at worst some copies that no metadata refers to.
 *
 * <p>Thread safety: confined to its loop.
 */
final class LedgerRepair {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerRepair.class);

    /**
     * The objects that all repairs on one bookie share.
     *
     * @param onCopied receives the number of entries and of bytes after each fragment copy
     * @param onLoss called after a fragment copy has found confirmed entries that no bookie has
     */
    record Context(
            ClientLoop client,
            RepairMarks marks,
            RepairLocks locks,
            OperatorCommandStore commands,
            CopyThrottle throttle,
            BiConsumer<Long, Long> onCopied,
            Runnable onLoss) {}

    private final Context context;
    private final ClientLoop client;
    private final Loop loop;
    private final LedgerId ledger;
    private final long connection;
    private final RepairMark mark;
    private final RepairPlan.Request request;
    private final FragmentRepair fragments;
    private final RepairOutcome.@Nullable Open previous;

    /** The highest entry of an open ledger at the start of this attempt. */
    private long lastEntry = -1;

    private LedgerRepair(
            Context context,
            RepairLocks.Lock lock,
            RepairMark mark,
            RepairPlan.Request request,
            RepairOutcome.@Nullable Open previous) {
        this.context = context;
        this.client = context.client();
        this.loop = client.loop();
        this.ledger = mark.ledger();
        this.connection = client.metadata().connectionId();
        this.mark = mark;
        this.request = request;
        this.fragments = new FragmentRepair(context, lock, request);
        this.previous = previous;
    }

    /**
     * Runs one attempt. The promise never fails; a failure is reported as {@link RepairOutcome.Blocked}.
     *
     * @param previous the outcome of the previous attempt if that attempt waited for the writer, otherwise null
     */
    static Promise<RepairOutcome> run(Context context, LedgerId ledger, RepairOutcome.@Nullable Open previous) {
        Loop loop = context.client().loop();
        return context.locks()
                .take(ledger, loop)
                .thenCompose(lock -> lock == null
                        ? loop.<RepairOutcome>completed(new RepairOutcome.Busy())
                        : runLocked(context, lock, previous)
                                .exceptionally(LedgerRepair::blocked)
                                .thenCompose(outcome -> release(context, lock).thenApply(released -> outcome)))
                .exceptionally(LedgerRepair::blocked);
    }

    private static RepairOutcome blocked(Throwable failure) {
        return new RepairOutcome.Blocked(String.valueOf(Futures.cause(failure).getMessage()), null);
    }

    private static Promise<Void> release(Context context, RepairLocks.Lock lock) {
        return context.locks().release(lock, context.client().loop()).exceptionally(failure -> {
            if (!context.client().closed()) {
                LOG.warn(
                        "ledger={} cannot release its repair lock, which stays until the metadata session ends: {}",
                        lock.ledger(),
                        failure.getMessage());
            }
            return null;
        });
    }

    private static Promise<RepairOutcome> runLocked(
            Context context, RepairLocks.Lock lock, RepairOutcome.@Nullable Open previous) {
        Loop loop = context.client().loop();
        return context.marks().read(lock.ledger(), loop).thenCompose(mark -> {
            if (mark == null) {
                return loop.completed(new RepairOutcome.Unmarked());
            }
            return readRequest(context, mark)
                    .thenCompose(request -> new LedgerRepair(context, lock, mark, request, previous).run())
                    // A mark that has changed meanwhile reports a new loss, so the repair starts again.
                    .thenCompose(outcome -> outcome instanceof RepairOutcome.Done
                            ? context.marks()
                                    .remove(mark, loop)
                                    .thenCompose(removed ->
                                            removed ? loop.completed(outcome) : runLocked(context, lock, null))
                            : loop.completed(outcome));
        });
    }

    /**
     * Reads the ledger's hints, and finds the bookies whose drain was cancelled. The operator commands decide whether a
     * drain was cancelled. A writable registration is not enough, because a bookie that has just started may not have
     * read its commands yet.
     */
    private static Promise<RepairPlan.Request> readRequest(Context context, RepairMark mark) {
        ClientLoop client = context.client();
        Loop loop = client.loop();
        List<BookieId> leavingButWritable = mark.missing().entrySet().stream()
                .filter(missing -> missing.getValue().contains(RepairReason.LEAVING))
                .map(Map.Entry::getKey)
                .filter(client.candidates().writable()::contains)
                .toList();
        Set<BookieId> staying = new TreeSet<>();
        return Async.forEach(
                        loop,
                        leavingButWritable,
                        1,
                        bookie -> context.commands().read(bookie, loop).thenAccept(commands -> {
                            if (!commands.readOnly()) {
                                staying.add(bookie);
                            }
                        }))
                .thenCompose(done -> client.metadata().hints().read(mark.ledger(), loop))
                .thenApply(hints -> new RepairPlan.Request(mark.missing(), hints, staying));
    }

    private Promise<RepairOutcome> run() {
        // A failure while this bookie is stopping says nothing about the ledger, so it is not stored in the mark.
        return start().recoverWith(
                        DaybookException.class,
                        failure -> client.closed()
                                ? loop.failed(failure)
                                : keepMark(String.valueOf(failure.getMessage()), blocked(failure)));
    }

    private Promise<RepairOutcome> start() {
        return client.metadata().readLinearizable(ledger, loop).thenCompose(current -> {
            if (current == null || current.value().closed()) {
                return executeNext(current);
            }
            return new CopyReader(client, ledger, current.value())
                    .lastEntry(current.value().lastFragment().bookies())
                    .thenCompose(found -> {
                        lastEntry = found;
                        return executeNext(current);
                    });
        });
    }

    /**
     * Plans and executes the next step.
     *
     * @param current the ledger's metadata, or null if the ledger was deleted and needs no repair (R77)
     */
    private Promise<RepairOutcome> executeNext(@Nullable Versioned<LedgerMetadata> current) {
        if (current == null) {
            return loop.completed(new RepairOutcome.Done());
        }
        if (client.closed()) {
            return loop.completed(new RepairOutcome.Blocked("the bookie that runs the repair is stopping", null));
        }
        RepairPlan.Step step = RepairPlan.next(
                current.value(), request, fragments.progress(), fragments.bookies(), isWriterInactive(current));
        if (step instanceof RepairPlan.Replace replace) {
            return continueAfter(fragments.replace(current, replace));
        }
        if (step instanceof RepairPlan.Refill refill) {
            return continueAfter(fragments.refill(current, refill));
        }
        if (step instanceof RepairPlan.RefillOpen refill) {
            long refilled = previous != null && previous.markVersion() == mark.version() ? previous.lastEntry() : -1;
            return continueAfter(fragments.refillOpen(current, refill, refilled, lastEntry));
        }
        if (step instanceof RepairPlan.Spread spread) {
            return continueAfter(fragments.spread(current, spread));
        }
        if (step instanceof RepairPlan.TakeOver) {
            LOG.info("ledger={} is being fenced and recovered: it needs repair, and its writer is inactive", ledger);
            return RecoveryRun.start(
                            ledger, current, connection, current.value().password(), client)
                    .thenCompose(recovered -> {
                        fragments.onClosed(current.value().lastFragment());
                        return executeNext(recovered.metadata());
                    });
        }
        if (step instanceof RepairPlan.WaitForWriter wait) {
            return keepMark(
                    wait.reason(),
                    new RepairOutcome.Open(mark.version(), current.version(), lastEntry, wait.thenTakeOver()));
        }
        if (step instanceof RepairPlan.Blocked blocked) {
            return keepMark(blocked.reason(), new RepairOutcome.Blocked(blocked.reason(), mark.version()));
        }
        return forgetHints(current.value()).thenApply(done -> new RepairOutcome.Done());
    }

    /** Plans the next step in a new task, because thousands of steps in a row may complete without any I/O. */
    private Promise<RepairOutcome> continueAfter(Promise<@Nullable Versioned<LedgerMetadata>> step) {
        return step.thenCompose(
                current -> Async.delay(loop, Duration.ZERO).thenCompose(yielded -> executeNext(current)));
    }

    private boolean isWriterInactive(Versioned<LedgerMetadata> current) {
        return previous != null
                && previous.inGracePeriod()
                && previous.metadataVersion() == current.version()
                && previous.lastEntry() >= lastEntry;
    }

    /**
     * Stores in the mark why the repair cannot finish, for operators. Completes with {@code outcome} even if that write
     * fails.
     */
    private Promise<RepairOutcome> keepMark(String reason, RepairOutcome outcome) {
        return context.marks().recordFailure(mark, reason, loop).handle((done, failure) -> {
            if (failure != null) {
                LOG.debug(
                        "ledger={} cannot store the reason why its repair is blocked: {}",
                        ledger,
                        failure.getMessage());
            }
            return outcome;
        });
    }

    /** Removes the hints about sealed fragments, which get no more entries. Called once they have all their copies. */
    private Promise<Void> forgetHints(LedgerMetadata metadata) {
        List<RepairHint> handled = request.hints().stream()
                .filter(hint -> metadata.closed()
                        || hint.fragment() < metadata.lastFragment().firstEntry())
                .toList();
        return handled.isEmpty()
                ? loop.completed(null)
                : client.metadata().hints().removeHints(ledger, handled, loop);
    }
}
