package io.daybook.ledger.metadata;

import io.daybook.base.Internal;
import io.daybook.ledger.BookieId;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the registered bookies.
 *
 * @param writable the bookies that accept new ledgers, by id
 * @param readOnly the bookies that only serve reads, by id; includes a bookie that is registered on both lists while it
 *     changes its state
 * @param current false if the last read of the registry has failed, in which case this is the last known list
 * @hidden
 */
@Internal
public record Membership(
        SortedMap<BookieId, RegisteredBookie> writable,
        SortedMap<BookieId, RegisteredBookie> readOnly,
        boolean current) {

    /** The membership before the first successful read. */
    public static final Membership UNKNOWN =
            new Membership(Collections.emptySortedMap(), Collections.emptySortedMap(), false);

    public Membership {
        writable = Collections.unmodifiableSortedMap(new TreeMap<>(writable));
        readOnly = Collections.unmodifiableSortedMap(new TreeMap<>(readOnly));
    }

    /** Returns the writable or read-only bookie with the given id, or null if it is not registered. */
    public @Nullable RegisteredBookie find(BookieId id) {
        RegisteredBookie bookie = writable.get(id);
        return bookie != null ? bookie : readOnly.get(id);
    }

    /** Returns whether {@code id} is registered, but was not in {@code earlier}, or in another session. */
    public boolean hasRegisteredSince(Membership earlier, BookieId id) {
        RegisteredBookie now = find(id);
        RegisteredBookie before = earlier.find(id);
        return now != null && (before == null || before.session() != now.session());
    }

    /** Returns the ids of the bookies that are in this snapshot but not in {@code other}. */
    Set<BookieId> without(Membership other) {
        Set<BookieId> missing = new TreeSet<>(writable.keySet());
        missing.addAll(readOnly.keySet());
        missing.removeAll(other.writable.keySet());
        missing.removeAll(other.readOnly.keySet());
        return missing;
    }

    /** Returns a copy to which the registrations of {@code bookies} are added from {@code other}. */
    Membership keeping(Set<BookieId> bookies, Membership other) {
        SortedMap<BookieId, RegisteredBookie> moreWritable = new TreeMap<>(other.writable);
        moreWritable.keySet().retainAll(bookies);
        moreWritable.putAll(writable);
        SortedMap<BookieId, RegisteredBookie> moreReadOnly = new TreeMap<>(other.readOnly);
        moreReadOnly.keySet().retainAll(bookies);
        moreReadOnly.putAll(readOnly);
        return new Membership(moreWritable, moreReadOnly, current);
    }

    Membership asStale() {
        return current ? new Membership(writable, readOnly, false) : this;
    }
}
