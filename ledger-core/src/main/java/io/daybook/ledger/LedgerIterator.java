package io.daybook.ledger;

import io.daybook.base.exec.Blocking;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/** Iterates over the ids of all ledgers, page by page. Not thread-safe. */
final class LedgerIterator implements Iterator<LedgerId> {
    private final LedgerClient client;
    private Iterator<LedgerId> page = Collections.emptyIterator();

    // The first id of the next page. Negative after the last page.
    private long next;

    LedgerIterator(LedgerClient client) {
        this.client = client;
    }

    @Override
    public boolean hasNext() {
        if (!page.hasNext() && next >= 0) {
            Blocking.checkMayBlock();
            List<LedgerId> ids = Blocking.await(
                    client.listFrom(new LedgerId(next)),
                    e -> new LedgerException.MetadataFailed(
                            LedgerException.Outcome.NOT_APPLIED,
                            "the thread was interrupted while it listed the ledgers",
                            e));
            next = ids.isEmpty() ? -1 : ids.getLast().value() + 1;
            page = ids.iterator();
        }
        return page.hasNext();
    }

    @Override
    public LedgerId next() {
        if (!hasNext()) {
            throw new NoSuchElementException("there are no more ledgers");
        }
        return page.next();
    }
}
