package io.daybook.bookie.server;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.ledger.SuspectReview;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles a ledger with damaged entries on this bookie's disk (R84). The ledger becomes suspect, so that the bookie no
 * longer reports entries as absent, and its repair is requested. Readable entries are still served. Confined to the
 * control loop.
 */
final class DamageHandler {
    private static final Logger LOG = LoggerFactory.getLogger(DamageHandler.class);

    private final BookieId self;
    private final LedgerMetadataStore ledgerMetadata;
    private final RequestDispatcher ledgers;
    private final SuspectReview review;
    private final Loop control;

    DamageHandler(
            BookieId self,
            LedgerMetadataStore ledgerMetadata,
            RequestDispatcher ledgers,
            SuspectReview review,
            Loop control) {
        this.review = review;
        this.self = self;
        this.ledgerMetadata = ledgerMetadata;
        this.ledgers = ledgers;
        this.control = control;
    }

    /** Makes a ledger suspect. The review requests its repair unless all its entries turn out to be readable. */
    void markSuspect(long ledgerId) {
        ledgers.markSuspect(ledgerId);
        review.onSuspect(ledgerId);
    }

    /** Makes a ledger suspect, and also stores repair hints that tell the ledger's users which copies are affected. */
    void onDamage(long ledgerId) {
        markSuspect(ledgerId);
        LedgerId id = new LedgerId(ledgerId);
        ledgerMetadata
                .read(id, control)
                .thenCompose(metadata -> metadata == null
                        ? control.<Void>completed(null)
                        : ledgerMetadata.hints().add(id, hints(metadata.value()), control))
                .onComplete(
                        done -> {},
                        failure -> LOG.warn("ledger={} cannot store its repair hints: {}", id, failure.getMessage()));
    }

    private List<RepairHint> hints(LedgerMetadata metadata) {
        List<RepairHint> hints = new ArrayList<>();
        List<Fragment> fragments = metadata.fragments();
        for (int i = 0; i < fragments.size(); i++) {
            Fragment fragment = fragments.get(i);
            int slot = fragment.bookies().indexOf(self);
            long end = i + 1 < fragments.size()
                    ? fragments.get(i + 1).firstEntry() - 1
                    : metadata.closed() ? metadata.lastEntry() : Long.MAX_VALUE;
            if (slot >= 0 && end >= fragment.firstEntry()) {
                hints.add(new RepairHint(fragment.firstEntry(), slot, self, fragment.firstEntry(), end));
            }
        }
        return hints;
    }
}
