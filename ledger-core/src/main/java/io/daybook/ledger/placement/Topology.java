package io.daybook.ledger.placement;

import io.daybook.base.Internal;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The racks and zones of the bookies, taken from the labels of their registrations. Immutable.
 *
 * <p>An unregistered bookie keeps its last labels, because it may still be a member of an ensemble. When it registers
 * again, its new labels apply.
 *
 * @param present the labels of the registered bookies
 * @param departed the last labels of up to {@link #DEPARTED_MAX} bookies that are no longer registered
 * @hidden
 */
@Internal
public record Topology(SortedMap<BookieId, Labels> present, SortedMap<BookieId, Labels> departed) {

    /** The maximum number of unregistered bookies whose labels are kept. Any others count as unlabeled. */
    static final int DEPARTED_MAX = 1024;

    /** The topology without any labels. */
    public static final Topology UNKNOWN = new Topology(Collections.emptySortedMap(), Collections.emptySortedMap());

    public Topology {
        present = Collections.unmodifiableSortedMap(new TreeMap<>(present));
        departed = Collections.unmodifiableSortedMap(new TreeMap<>(departed));
    }

    /** Creates a topology from the labels of registered bookies. */
    public static Topology of(Map<BookieId, Labels> present) {
        return new Topology(new TreeMap<>(present), Collections.emptySortedMap());
    }

    /** Returns a new topology for the changed registry content {@code members}. */
    public Topology after(Membership members) {
        SortedMap<BookieId, Labels> now = new TreeMap<>();
        for (RegisteredBookie bookie : members.readOnly().values()) {
            now.put(bookie.id(), bookie.labels());
        }
        for (RegisteredBookie bookie : members.writable().values()) {
            now.put(bookie.id(), bookie.labels());
        }
        TreeMap<BookieId, Labels> gone = new TreeMap<>(departed);
        gone.putAll(present);
        gone.keySet().removeAll(now.keySet());
        gone.values().removeIf(Labels::isEmpty);
        while (gone.size() > DEPARTED_MAX) {
            gone.pollFirstEntry();
        }
        return new Topology(now, gone);
    }

    /** Returns the labels of {@code bookie}, which are empty if it is unknown. */
    public Labels labels(BookieId bookie) {
        Labels labels = present.get(bookie);
        return labels != null ? labels : departed.getOrDefault(bookie, Labels.NONE);
    }

    /** Returns the readable name of the failure domain that contains {@code bookie}. */
    public String domain(BookieId bookie, FailureDomain kind) {
        return kind.of(bookie, labels(bookie));
    }

    /** Returns the relative share of new fragments that {@code bookie} should receive. */
    int weight(BookieId bookie) {
        return labels(bookie).weight(1);
    }
}
