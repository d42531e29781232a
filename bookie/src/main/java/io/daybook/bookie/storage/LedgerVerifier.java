package io.daybook.bookie.storage;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads all entries of one ledger from the entry logs, bypassing the bookie's caches, and verifies the checksums of
 * their blocks. It stops at the first damage. One read is in flight at a time. Used once; belongs to its loop.
 */
public final class LedgerVerifier {
    private static final long READ_BYTES = 1 << 20;
    private static final long IDS_PER_PAGE = 1 << 20;

    /**
     * The delay before a failed read is repeated. A read can also fail for lack of file descriptors or memory, so
     * damage is reported only if the second read fails too.
     */
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(100);

    /** Receives the progress of a verification, on its loop. */
    @FunctionalInterface
    public interface Listener {
        void onVerified(long entries, long bytes);
    }

    private final EntryReader reader;
    private final long ledgerId;
    private final Listener listener;
    private final Loop loop;
    private final Promise<@Nullable String> damage;

    private long lastEntry;
    private long[] page = {};
    private int position;

    /** The highest entry id that has been looked up in the index. */
    private long listedUpTo = -1;

    private long pageSize = IDS_PER_PAGE;

    private LedgerVerifier(EntryReader reader, long ledgerId, Listener listener, Loop loop) {
        this.reader = reader;
        this.ledgerId = ledgerId;
        this.listener = listener;
        this.loop = loop;
        this.damage = loop.promise();
    }

    /** Completes with a description of the first damage, or with null. Fails if the index cannot be read. */
    static Promise<@Nullable String> run(EntryReader reader, long ledgerId, Listener listener, Loop loop) {
        LedgerVerifier verifier = new LedgerVerifier(reader, ledgerId, listener, loop);
        reader.ledger(ledgerId, loop)
                .onComplete(
                        row -> {
                            verifier.lastEntry = row == null ? -1 : row.lastEntry();
                            verifier.advance();
                        },
                        verifier.damage::completeExceptionally);
        return verifier.damage;
    }

    private void advance() {
        if (position < page.length) {
            read(page[position], true);
        } else if (listedUpTo >= lastEntry) {
            damage.complete(null);
        } else {
            long first = listedUpTo + 1;
            listedUpTo += Math.min(pageSize, lastEntry - first + 1);
            reader.entries(ledgerId, first, listedUpTo, loop).onComplete(this::onPage, damage::completeExceptionally);
        }
    }

    private void onPage(long[] ids) {
        page = ids;
        position = 0;
        // If the id range was empty, double the next one. A bookie that joined a long ledger late has a large gap
        // before its first entry.
        pageSize = ids.length == 0 ? Math.min(pageSize, Long.MAX_VALUE / 2) * 2 : IDS_PER_PAGE;
        advance();
    }

    private void read(long entry, boolean mayRetry) {
        reader.fetch(ledgerId, entry, page[page.length - 1], READ_BYTES, loop, fetched -> {
            FetchedBlock block = fetched.block();
            if (block != null) {
                int found = Arrays.binarySearch(page, position, page.length, block.last());
                int next = found >= 0 ? found + 1 : -found - 1;
                listener.onVerified(next - position, block.size());
                position = next;
                block.release();
                advance();
            } else if (fetched.damage() == null) {
                // The ledger was deleted meanwhile.
                position++;
                advance();
            } else if (mayRetry) {
                Async.delay(loop, RETRY_BACKOFF)
                        .onComplete(waited -> read(entry, false), damage::completeExceptionally);
            } else {
                damage.complete("entry %d: %s".formatted(entry, fetched.damage()));
            }
        });
    }
}
