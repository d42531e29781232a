package io.daybook.ledger;

import java.util.List;
import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads one ledger. Safe from any thread; futures complete on {@link #loop()}.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface LedgerReader extends AutoCloseable {

    LedgerId ledger();

    /** The newest record this reader knows. */
    LedgerMetadata metadata();

    Loop loop();

    /** Highest id known to be confirmed; the last entry once closed; −1 if none. Never decreases (R60). */
    long lastAddConfirmed();

    /** True once the ledger is known to be closed: its end is final. */
    boolean closed();

    /** Asks the bookies for the last confirmed id, from enough of them to miss no acknowledged close (R63). */
    CompletableFuture<Long> readLastAddConfirmed();

    /**
     * As {@link #readLastAddConfirmed}, but content with the first answer above what is known, else the highest that came: quicker, a lower bound as well
     * (R63). Fails with ReadFailed if no bookie answers.
     */
    default CompletableFuture<Long> peekLastAddConfirmed() {
        return readLastAddConfirmed(); // which is such a bound
    }

    /**
     * Entries {@code first} to {@code last}, all of them, at or below {@link #lastAddConfirmed()}. Fails with NoSuchEntry above it,
     * ReadFailed (retry), DataLost or Corrupt.
     */
    CompletableFuture<LedgerEntries> read(long first, long last);

    /**
     * Reads a range of confirmed entries as byte arrays, so that there is nothing to release. The future fails in the
     * same cases as that of {@link #read}.
     *
     * @param first the id of the first entry
     * @param last the id of the last entry, inclusive
     * @return a future of the payloads; element {@code i} is entry {@code first + i}
     * @throws IllegalArgumentException if {@code first} is negative or above {@code last}, or the range has more than
     *     16,777,216 entries
     */
    default CompletableFuture<List<byte[]>> readBytes(long first, long last) {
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

    /** One or more consecutive entries from {@code first}, up to {@code countMax} and about {@code bytesMax}, at or below the last confirmed one. */
    CompletableFuture<LedgerEntries> readBatch(long first, int countMax, long bytesMax);

    /** As {@link #read}, but past the last confirmed id: what is there may vanish (R63c). */
    CompletableFuture<LedgerEntries> readUnconfirmed(long first, long last);

    /**
     * Waits until {@code entry} is confirmed, the ledger is closed, or {@code timeout} has passed; brings the entry along when that
     * costs nothing. Holds no thread anywhere.
     */
    CompletableFuture<Poll> poll(long entry, Duration timeout);

    /** For a ledger that was opened by recovery here: the decisions that sealed it, oldest first, one per line (R98); else empty. */
    default String decisions() {
        return "";
    }

    /** Gives up the handle; calls in flight fail. */
    @Override
    void close();

    /**
     * What a poll learned.
     *
     * @param lastAddConfirmed highest confirmed id
     * @param closed whether the ledger is closed
     * @param entry the entry that was waited for, if it came along; the receiver closes it
     */
    record Poll(
            long lastAddConfirmed, boolean closed, @Nullable LedgerEntry entry) {}
}
