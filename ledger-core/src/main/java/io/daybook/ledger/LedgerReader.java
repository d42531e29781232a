package io.daybook.ledger;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries of one ledger. {@link #readBytes} and {@link #pollBytes} return plain byte arrays. The other read
 * methods avoid that copy and return pooled entries, which the caller must close.
 *
 * <p>Thread safety: safe from any thread. Futures complete on the I/O thread of {@link #loop()}, so a callback must not
 * block. They fail with {@link LedgerException.HandleClosed} once the reader is closed.
 *
 * <p>Applications must not implement this interface. Later releases add methods, and their default implementations may
 * only report that the operation is unsupported.
 */
public interface LedgerReader extends AutoCloseable {

    /** Returns the id of the ledger. */
    LedgerId ledger();

    /** Returns the latest ledger metadata that this reader has seen. */
    LedgerMetadata metadata();

    /** Returns the event loop on which this reader runs and completes its futures. */
    Loop loop();

    /**
     * Returns the last add confirmed (LAC) that this reader knows, without contacting a bookie. The value is -1 if no
     * entry is known to be confirmed, and never decreases. For a closed ledger it is the id of the last entry.
     */
    long lastAddConfirmed();

    /** Returns whether this reader knows that the ledger is closed, which makes its last entry final. */
    boolean closed();

    /**
     * Refreshes the ledger's metadata and reads the LAC from enough bookies to intersect every ack quorum. The future
     * fails with {@link LedgerException.ReadFailed} if too few bookies respond.
     *
     * @return a future of the updated {@link #lastAddConfirmed()}
     */
    CompletableFuture<Long> readLastAddConfirmed();

    /**
     * Reads the LAC from the bookies, and completes at the first response that is higher than the known value. If there
     * is no such response, it completes when all bookies have responded or failed. This is faster than
     * {@link #readLastAddConfirmed}, but may return a lower value. The future fails with
     * {@link LedgerException.ReadFailed} if no bookie responds.
     *
     * @return a future of the updated {@link #lastAddConfirmed()}
     */
    default CompletableFuture<Long> peekLastAddConfirmed() {
        return readLastAddConfirmed();
    }

    /**
     * Reads a range of confirmed entries. The future fails with {@link LedgerException.NoSuchEntry} if {@code last} is
     * above {@link #lastAddConfirmed()}, with {@link LedgerException.ReadFailed} if an entry is temporarily
     * unavailable, or with {@link LedgerException.DataLost}.
     *
     * @param first the id of the first entry
     * @param last the id of the last entry, inclusive
     * @return a future of all entries in the range, which the caller must close
     * @throws IllegalArgumentException if {@code first} is negative or above {@code last}, or the range has more than
     *     16,777,216 entries
     */
    CompletableFuture<LedgerEntries> read(long first, long last);

    /**
     * Reads a range of confirmed entries as byte arrays, so that there is nothing to release. The future fails in the
     * same cases as that of {@link #read}.
     *
     * @param first the id of the first entry
     * @param last the id of the last entry, inclusive, or {@code first - 1} for an empty range. This lets
     *     {@code readBytes(0, lastAddConfirmed())} read an empty ledger.
     * @return a future of the payloads; element {@code i} is entry {@code first + i}
     * @throws IllegalArgumentException if {@code first} is negative or above {@code last + 1}, or the range has more
     *     than 16,777,216 entries
     */
    default CompletableFuture<List<byte[]>> readBytes(long first, long last) {
        if (first >= 0 && last == first - 1) {
            return CompletableFuture.completedFuture(List.of());
        }
        // The caller gets a copy of the future, so cancelling it cannot skip the stage that releases the entries.
        return read(first, last).thenApply(LedgerReader::copyAndRelease).copy();
    }

    /**
     * Waits until entry {@code first} is confirmed, then reads it and the confirmed entries after it as byte arrays.
     * Call this in a loop to read a whole ledger or to tail an open one. One result holds at most about 1 MiB, or a
     * single larger entry. The future fails in the same cases as those of {@link #poll} and {@link #readBatch}.
     *
     * @param first the id of the first entry
     * @param countMax the maximum number of entries
     * @param timeout how long to wait for the first entry to be confirmed
     * @return a future of the payloads; element {@code i} is entry {@code first + i}. The list is empty if the timeout
     *     expired or the ledger was closed before entry {@code first}.
     * @throws IllegalArgumentException if {@code first} is negative or {@code countMax} is less than 1
     */
    default CompletableFuture<List<byte[]>> pollBytes(long first, int countMax, Duration timeout) {
        Check.argument(first >= 0, "the first entry id is %s but must be 0 or more", first);
        Check.argument(countMax >= 1, "countMax is %s but must be at least 1", countMax);
        return poll(first, timeout)
                .thenCompose(poll -> {
                    try (LedgerEntry entry = poll.entry()) {
                        if (first > poll.lastAddConfirmed()) {
                            return CompletableFuture.completedFuture(List.<byte[]>of());
                        }
                        if (entry != null) {
                            return CompletableFuture.completedFuture(List.of(entry.bytes()));
                        }
                        return readBatch(first, countMax, 1 << 20).thenApply(LedgerReader::copyAndRelease);
                    }
                })
                .copy();
    }

    private static List<byte[]> copyAndRelease(LedgerEntries entries) {
        try (entries) {
            return entries.bytes();
        }
    }

    /**
     * Reads one or more consecutive confirmed entries, limited by count and size. The future fails if entry
     * {@code first} cannot be read, in the same cases as that of {@link #read}.
     *
     * @param first the id of the first entry
     * @param countMax the maximum number of entries
     * @param bytesMax the approximate maximum size in bytes; the first entry is returned even if it is larger
     * @return a future of the entries, which the caller must close
     * @throws IllegalArgumentException if {@code first} is negative or {@code countMax} is less than 1
     */
    CompletableFuture<LedgerEntries> readBatch(long first, int countMax, long bytesMax);

    /**
     * Reads a range of entries that may extend beyond the LAC. An unconfirmed entry can disappear when the ledger is
     * recovered. The result ends before the first unconfirmed entry that no bookie has; the future fails with
     * {@link LedgerException.NoSuchEntry} if that is entry {@code first}.
     *
     * @param first the id of the first entry
     * @param last the id of the last entry, inclusive
     * @return a future of the entries, which the caller must close
     * @throws IllegalArgumentException if the range is invalid, as for {@link #read}
     */
    CompletableFuture<LedgerEntries> readUnconfirmed(long first, long last);

    /**
     * Waits until an entry is confirmed, the ledger is closed, or the timeout expires. This is a long poll, which
     * occupies no thread on the client or the bookie. A timeout is not a failure. The future fails with
     * {@link LedgerException.NoSuchLedger} if the ledger is deleted.
     *
     * @param entry the id of the entry to wait for
     * @param timeout the maximum time to wait
     * @return a future of the result; the caller must close the result's entry, if it has one
     */
    CompletableFuture<Poll> poll(long entry, Duration timeout);

    /**
     * Returns the decisions of the recovery that opened this reader, one per line and oldest first. The string is empty
     * if the reader was opened without recovery.
     */
    default String decisions() {
        return "";
    }

    /**
     * Asks the bookies, and not the metadata store, whether the ledger is still open. Also updates the LAC.
     *
     * @param firstWantedEntry the result needs no entry with a lower id
     * @param quorumSuffices whether the caller knows that this reader has the writer's current ensemble
     * @hidden
     */
    @Internal
    default CompletableFuture<Probe> probe(long firstWantedEntry, boolean quorumSuffices) {
        return CompletableFuture.completedFuture(new Probe(false, false, null));
    }

    /**
     * Opens another reader from what this one knows, or returns null if it cannot. The new reader relies on the watch of the
     * ledger's metadata, and reads that only after a change or a failure. Must be called on the loop.
     *
     * @hidden
     */
    @Internal
    default @Nullable LedgerReader duplicate() {
        return null;
    }

    /**
     * The result of {@link LedgerReader#probe}.
     *
     * @param open true if no fence of the ledger had completed before the call, and false if one may have
     * @param complete whether a bookie of every ack quorum has responded, so that {@code newest} or the LAC is at least
     *     the last entry that was acknowledged before the call
     * @param newest the newest entry that a bookie has returned, which may be unconfirmed; the caller must close it
     * @hidden
     */
    @Internal
    record Probe(boolean open, boolean complete, @Nullable LedgerEntry newest) {}

    /** Closes this reader and fails its calls in flight. The ledger itself is not affected. */
    @Override
    void close();

    /**
     * The result of {@link LedgerReader#poll}.
     *
     * @param lastAddConfirmed the id of the last confirmed entry
     * @param closed whether the ledger is closed
     * @param entry the awaited entry if the bookie included it in its response, otherwise null; the caller must close
     *     it
     */
    record Poll(
            long lastAddConfirmed, boolean closed, @Nullable LedgerEntry entry) {}
}
