package io.daybook.bookie.repair;

import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The range of entry ids in one fragment. It iterates over the ids in ascending order.
 *
 * @param end the id after the last entry
 */
record EntrySpan(Fragment fragment, long end) implements Iterable<Long> {

    /**
     * Returns the spans of the sealed fragments: all fragments of a closed ledger, and all but the last of an open one.
     */
    static List<EntrySpan> sealed(LedgerMetadata metadata) {
        List<Fragment> fragments = metadata.fragments();
        List<EntrySpan> spans = new ArrayList<>();
        for (int i = 0; i + 1 < fragments.size(); i++) {
            spans.add(new EntrySpan(fragments.get(i), fragments.get(i + 1).firstEntry()));
        }
        if (metadata.closed()) {
            spans.add(new EntrySpan(metadata.lastFragment(), metadata.lastEntry() + 1));
        }
        return spans;
    }

    /** Returns the number of entries in sealed fragments. */
    static long sealedEntries(LedgerMetadata metadata) {
        return metadata.closed()
                ? metadata.lastEntry() + 1
                : metadata.lastFragment().firstEntry();
    }

    @Override
    public Iterator<Long> iterator() {
        return LongStream.range(fragment.firstEntry(), end).iterator();
    }
}
