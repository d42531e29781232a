package io.daybook.ledger;

import java.util.Iterator;
import java.util.List;

/**
 * The result of a read: consecutive entries in id order. The entries hold pooled memory, so the caller must
 * {@link #close()} the result.
 *
 * @param entries the entries, which this object owns
 */
public record LedgerEntries(List<LedgerEntry> entries) implements Iterable<LedgerEntry>, AutoCloseable {

    public LedgerEntries {
        entries = List.copyOf(entries);
    }

    /**
     * Returns copies of all payloads, in id order. The copies remain valid after {@link #close()}.
     *
     * @throws IllegalStateException if an entry is already closed
     */
    public List<byte[]> bytes() {
        return entries.stream().map(LedgerEntry::bytes).toList();
    }

    /** Returns the number of entries. */
    public int size() {
        return entries.size();
    }

    @Override
    public Iterator<LedgerEntry> iterator() {
        return entries.iterator();
    }

    /** Releases the payloads of all entries. */
    @Override
    public void close() {
        entries.forEach(LedgerEntry::close);
    }
}
