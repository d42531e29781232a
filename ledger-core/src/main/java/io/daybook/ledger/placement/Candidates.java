package io.daybook.ledger.placement;

import io.daybook.base.Internal;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.Membership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A snapshot of the registered bookies, from which a placement policy chooses.
 *
 * @param writable the bookies that accept new ledgers
 * @param readOnly the bookies that are registered but only serve existing data
 * @param topology the racks and zones of the bookies
 * @hidden
 */
@Internal
public record Candidates(List<BookieId> writable, List<BookieId> readOnly, Topology topology) {

    /** The snapshot without any bookies. */
    public static final Candidates NONE = new Candidates(List.of(), List.of());

    public Candidates {
        writable = writable.stream().sorted().distinct().toList();
        readOnly = readOnly.stream().sorted().distinct().toList();
    }

    /** Creates a snapshot without topology information. */
    public Candidates(List<BookieId> writable, List<BookieId> readOnly) {
        this(writable, readOnly, Topology.UNKNOWN);
    }

    /** Returns a new snapshot for the changed registry content {@code members}. */
    public Candidates after(Membership members) {
        return new Candidates(
                new ArrayList<>(members.writable().keySet()),
                new ArrayList<>(members.readOnly().keySet()),
                topology.after(members));
    }

    /** Returns whether {@code bookie} is registered, as writable or read-only. */
    public boolean registered(BookieId bookie) {
        return Collections.binarySearch(writable, bookie) >= 0 || Collections.binarySearch(readOnly, bookie) >= 0;
    }
}
