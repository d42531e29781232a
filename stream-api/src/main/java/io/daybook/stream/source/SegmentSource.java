package io.daybook.stream.source;

import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerReader;
import io.daybook.stream.record.TailState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The entries of one segment, in its ledger or in the archive. The methods have the contracts of those in
 * {@link LedgerReader}, except that a read may return fewer entries than requested, but at least one. A read also fails
 * with {@link ObjectStoreException} while the archive is unusable, with Corrupt for a damaged object, and with
 * Unsupported if the module for the store is missing.
 *
 * <p>Thread safety: confined to the loop for which it was opened.
 */
public interface SegmentSource extends AutoCloseable {
    /** The result of {@link #search} in a source without an index. */
    long NO_INDEX = -1;

    /** Takes ownership of {@code reader}. */
    static SegmentSource of(LedgerReader reader) {
        return new LedgerSource(reader);
    }

    long lastAddConfirmed();

    CompletableFuture<LedgerEntries> readBatch(long first, int countMax, long bytesMax);

    default CompletableFuture<LedgerEntries> readUnconfirmed(long first, long last) {
        return readBatch(first, Math.toIntExact(last - first + 1), Long.MAX_VALUE);
    }

    default CompletableFuture<LedgerEntries> read(long first, long last) {
        return readUnconfirmed(first, last);
    }

    default boolean closed() {
        return true;
    }

    default CompletableFuture<Long> readLastAddConfirmed() {
        return CompletableFuture.completedFuture(lastAddConfirmed());
    }

    default CompletableFuture<LedgerReader.Poll> poll(long entry, Duration timeout) {
        return CompletableFuture.completedFuture(new LedgerReader.Poll(lastAddConfirmed(), true, null));
    }

    /**
     * Returns the first entry after which the state of the stream no longer satisfies {@code precedes}, one past the
     * last entry, or {@link #NO_INDEX}.
     */
    default CompletableFuture<Long> search(Predicate<TailState> precedes) {
        return CompletableFuture.completedFuture(NO_INDEX);
    }

    /** Returns the next entry that may be readable, after {@code entry} has turned out to be lost or damaged. */
    default long nextAfterDamage(long entry) {
        return entry + 1;
    }

    @Override
    void close();
}
