package io.daybook.ledger;

import java.util.Iterator;
import java.util.List;

/** Consecutive entries of a read, in id order. Owns them: {@link #close()} releases all. */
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

    public int size() {
        return entries.size();
    }

    @Override
    public Iterator<LedgerEntry> iterator() {
        return entries.iterator();
    }

    @Override
    public void close() {
        entries.forEach(LedgerEntry::close);
    }
}
