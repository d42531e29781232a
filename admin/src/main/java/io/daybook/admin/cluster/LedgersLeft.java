package io.daybook.admin.cluster;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How many ledgers are still on bookies that take no new ones by order; counted now and then, while somebody looks and there are such bookies. Belongs to its loop. */
final class LedgersLeft {
    private static final Logger LOG = LoggerFactory.getLogger(LedgersLeft.class);
    // A count reads the records of all their ledgers
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LedgersByBookie ledgers;
    private final Loop loop;
    private final Map<String, Countdown> left = new LinkedHashMap<>(); // by bookie, once counted
    private boolean counting;
    private long countedNanos;

    LedgersLeft(LedgersByBookie ledgers, Loop loop) {
        this.ledgers = ledgers;
        this.loop = loop;
        this.countedNanos = loop.clock().nanos() - PAUSE_NANOS;
    }

    /** What was counted last, by bookie; begins to count again if that is a while ago. */
    Map<String, Countdown> of(List<BookieOperation> operations) {
        List<BookieId> bookies = operations.stream()
                .filter(each -> each.kind() == BookieOperation.Kind.READ_ONLY)
                .map(BookieOperation::bookie)
                .toList();
        left.keySet().retainAll(bookies.stream().map(BookieId::value).toList());
        if (!bookies.isEmpty() && !counting && loop.clock().nanos() - countedNanos >= PAUSE_NANOS) {
            count(bookies);
        }
        return left;
    }

    private void count(List<BookieId> bookies) {
        counting = true;
        Promise<Void> counted = ledgers.refresh((ledger, record) -> loop.completed(true));
        List<Runnable> results = new ArrayList<>();
        for (BookieId bookie : bookies) {
            int[] count = {0};
            counted = counted.thenCompose(before -> ledgers.forEachLedgerOn(
                    bookie,
                    (ledger, record) -> {
                        count[0]++;
                        return loop.completed(true);
                    },
                    () -> true));
            results.add(() -> left.computeIfAbsent(bookie.value(), first -> new Countdown())
                    .at(count[0], loop.clock().millis()));
        }
        Futures.whenDone(counted, loop, (all, failure) -> {
            counting = false;
            countedNanos = loop.clock().nanos();
            if (failure == null) {
                results.forEach(Runnable::run);
            } else {
                LOG.debug("the ledgers on {} are counted later: {}", bookies, failure.getMessage());
            }
        });
    }
}
