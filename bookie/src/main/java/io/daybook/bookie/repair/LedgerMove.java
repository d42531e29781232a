package io.daybook.bookie.repair;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.ledger.placement.Candidates;
import io.daybook.ledger.session.ClientLoop;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes one {@link CopyMove} under the ledger's repair lock, one fragment after another. The lock keeps out repairs, and
 * the garbage collection of an older copy on the target (R68). The plan may be outdated, so the move is checked again
 * before each fragment.
 *
 * <p>A crash leaves each fragment with its old or its new bookie, and at worst some copies that no metadata refers to.
 *
 * <p>Thread safety: confined to its loop.
 */
final class LedgerMove {
    private final ClientLoop client;
    private final Loop loop;
    private final CopyMove move;
    private final FragmentRepair fragments;

    /** The result of a move. */
    sealed interface Outcome {}

    /** The source is no longer listed. {@code bytes} is 0 if another process has already moved the copies. */
    record Moved(long bytes) implements Outcome {}

    /** The ledger no longer exists. */
    record Deleted() implements Outcome {}

    /** The source still has copies of the ledger. */
    record Blocked(String reason) implements Outcome {}

    private LedgerMove(LedgerRepair.Context context, RepairLocks.Lock lock, CopyMove move) {
        this.client = context.client();
        this.loop = client.loop();
        this.move = move;
        RepairPlan.Request request =
                new RepairPlan.Request(Map.of(move.from(), Set.of(RepairReason.LEAVING)), List.of(), Set.of());
        this.fragments = new FragmentRepair(context, lock, request);
    }

    /** Makes the move. The promise fails if the metadata store does, or if the lock is lost. */
    static Promise<Outcome> run(LedgerRepair.Context context, LedgerId ledger, CopyMove move) {
        Loop loop = context.client().loop();
        return context.locks().take(ledger, loop).thenCompose(lock -> {
            if (lock == null) {
                return loop.<Outcome>completed(new Blocked("another process holds its repair lock"));
            }
            Promise<Outcome> moved = runLocked(context, lock, move);
            return moved.handle((outcome, failure) -> true)
                    .thenCompose(ended -> context.locks().release(lock, loop))
                    .thenCompose(released -> moved);
        });
    }

    private static Promise<Outcome> runLocked(LedgerRepair.Context context, RepairLocks.Lock lock, CopyMove move) {
        Loop loop = context.client().loop();
        return context.marks().read(lock.ledger(), loop).thenCompose(mark -> {
            if (mark != null) {
                return loop.<Outcome>completed(new Blocked("it is marked for repair"));
            }
            return context.client()
                    .metadata()
                    .readLinearizable(lock.ledger(), loop)
                    .thenCompose(current -> new LedgerMove(context, lock, move)
                            .moveNext(current, current == null ? 0 : CopyMove.bytesOn(move.from(), current.value())));
        });
    }

    private Promise<Outcome> moveNext(@Nullable Versioned<LedgerMetadata> current, long bytes) {
        if (current == null) {
            return loop.completed(new Deleted());
        }
        for (EntrySpan span : EntrySpan.sealed(current.value())) {
            int slot = span.fragment().bookies().indexOf(move.from());
            if (slot >= 0) {
                String obstacle = obstacle(current.value(), span.fragment());
                return obstacle != null
                        ? loop.completed(new Blocked(obstacle))
                        : fragments.relocate(current, span, slot, move.to()).thenCompose(next -> moveNext(next, bytes));
            }
        }
        return loop.completed(new Moved(bytes));
    }

    /** Returns why the fragment cannot be moved now, or null if it can. */
    private @Nullable String obstacle(LedgerMetadata metadata, Fragment fragment) {
        Candidates candidates = client.candidates();
        String failedCopy = fragments.progress().obstacles().get(fragment.firstEntry());
        if (failedCopy != null) {
            return failedCopy;
        }
        if (client.closed()) {
            return "the client is closing";
        }
        if (!candidates.writable().contains(move.to())) {
            return "bookie %s is not writable".formatted(move.to());
        }
        String quarantined = client.quarantine().reasons().get(move.to());
        if (quarantined != null) {
            return "bookie %s %s".formatted(move.to(), quarantined);
        }
        for (BookieId bookie : fragment.bookies()) {
            if (!candidates.registered(bookie)) {
                return "bookie %s is down".formatted(bookie);
            }
        }
        return metadata.closed() && move.keepsPlacement(metadata, candidates.topology())
                ? null
                : "its bookies have changed since the move was planned";
    }
}
