package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.RepairHintStore;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns repair hints into repair marks. Writers, readers and bookies store a hint when they notice missing copies. The
 * ledger is marked once the hint's fragment is sealed (R45). This class removes obsolete hints; the repair removes the
 * hints that it has handled.
 *
 * <p>Thread safety: confined to its loop.
 */
final class HintAudit {
    private static final Logger LOG = LoggerFactory.getLogger(HintAudit.class);
    private static final int PARALLELISM = 64;

    private final BookieRegistry registry;
    private final LedgerMetadataStore ledgers;
    private final RepairHintStore hints;
    private final RepairMarks marks;
    private final Loop loop;
    private final Set<LedgerId> malformed = new TreeSet<>();

    HintAudit(RepairAccess access, RepairMarks marks) {
        this.registry = access.registry();
        this.ledgers = access.clientLoop().metadata();
        this.hints = ledgers.hints();
        this.marks = marks;
        this.loop = access.clientLoop().loop();
    }

    /** Checks the hints of all ledgers. Stops early when {@code shouldContinue} returns false. */
    Promise<Void> run(BooleanSupplier shouldContinue) {
        return hints.ledgers(loop).thenCompose(hinted -> {
            malformed.retainAll(new TreeSet<>(hinted));
            return Async.forEachWhile(loop, hinted, PARALLELISM, shouldContinue, this::check);
        });
    }

    private Promise<Void> check(LedgerId ledger) {
        return hints.read(ledger, loop)
                .thenCompose(found -> ledgers.read(ledger, loop)
                        .thenCompose(metadata ->
                                metadata == null ? hints.remove(ledger, loop) : apply(ledger, metadata.value(), found)))
                .recover(MalformedMetadataException.class, failure -> {
                    // One unreadable node must not stop the repair of the ledgers after it.
                    if (malformed.add(ledger)) {
                        LOG.error("ledger={} ignoring its unreadable repair hints: {}", ledger, failure.getMessage());
                    }
                    return null;
                });
    }

    private Promise<Void> apply(LedgerId ledger, LedgerMetadata metadata, List<RepairHint> found) {
        List<RepairHint> obsolete = new ArrayList<>();
        Set<BookieId> incomplete = new TreeSet<>();
        for (RepairHint hint : found) {
            if (!metadata.closed() && metadata.lastFragment().firstEntry() == hint.fragment()) {
                continue;
            }
            if (!applies(hint, metadata)) {
                obsolete.add(hint);
            } else if (registry.members().find(hint.bookie()) != null) {
                incomplete.add(hint.bookie());
            }
        }
        Promise<Void> removed = obsolete.isEmpty() ? loop.completed(null) : hints.removeHints(ledger, obsolete, loop);
        return removed.thenCompose(done -> incomplete.isEmpty()
                ? loop.<Void>completed(null)
                : marks.add(
                        ledger,
                        incomplete,
                        RepairReason.INCOMPLETE,
                        loop.clock().millis(),
                        loop));
    }

    /**
     * Returns whether a hint is still relevant. It is obsolete if another bookie has taken the slot, or if the ledger
     * was closed before the hint's entries.
     */
    private static boolean applies(RepairHint hint, LedgerMetadata metadata) {
        List<Fragment> fragments = metadata.fragments();
        for (int i = 0; i < fragments.size(); i++) {
            long last = i + 1 < fragments.size() ? fragments.get(i + 1).firstEntry() - 1 : metadata.lastEntry();
            if (hint.concerns(fragments.get(i), last)) {
                return true;
            }
        }
        return false;
    }
}
