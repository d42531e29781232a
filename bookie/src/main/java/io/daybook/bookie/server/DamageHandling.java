package io.daybook.bookie.server;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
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
 * What a bookie does about a ledger whose entries are damaged on its disk: it says no more of an entry that it is absent, and asks for copies where it asks for
 * all repairs (R84). What it has stays, and is served where it can be read. Belongs to the control loop.
 */
final class DamageHandling {
    private static final Logger LOG = LoggerFactory.getLogger(DamageHandling.class);

    private final BookieId self;
    private final LedgerMetadataStore records;
    private final RequestDispatcher ledgers;
    private final Loop control;

    DamageHandling(BookieId self, LedgerMetadataStore records, RequestDispatcher ledgers, Loop control) {
        this.self = self;
        this.records = records;
        this.ledgers = ledgers;
        this.control = control;
    }

    /** Safe from any loop. */
    void found(long ledgerId) {
        ledgers.distrust(ledgerId);
        LedgerId id = new LedgerId(ledgerId);
        control.execute(() -> Futures.whenDone(
                records.read(id, control)
                        .thenCompose(record -> record == null
                                ? control.<Void>completed(null)
                                : records.hints().add(id, hints(record.value()), control)),
                control,
                (noted, failure) -> {
                    if (failure != null) {
                        LOG.warn("copies of a damaged ledger could not be asked for ledger={}", id, failure);
                    }
                }));
    }

    private List<RepairHint> hints(LedgerMetadata record) {
        List<RepairHint> hints = new ArrayList<>();
        List<Fragment> fragments = record.fragments();
        for (int i = 0; i < fragments.size(); i++) {
            Fragment fragment = fragments.get(i);
            int slot = fragment.bookies().indexOf(self);
            long end = i + 1 < fragments.size()
                    ? fragments.get(i + 1).firstEntry() - 1
                    : record.closed() ? record.lastEntry() : Long.MAX_VALUE;
            if (slot >= 0 && end >= fragment.firstEntry()) {
                hints.add(new RepairHint(fragment.firstEntry(), slot, self, fragment.firstEntry(), end));
            }
        }
        return hints;
    }
}
