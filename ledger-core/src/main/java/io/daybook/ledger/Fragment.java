package io.daybook.ledger;

import java.util.List;

/**
 * A consecutive range of a ledger's entries that share one ensemble. The range ends where the next fragment starts.
 *
 * @param firstEntry the id of the first entry
 * @param bookies the ensemble in slot order, without duplicates
 */
public record Fragment(long firstEntry, List<BookieId> bookies) {

    public Fragment {
        bookies = List.copyOf(bookies);
    }
}
