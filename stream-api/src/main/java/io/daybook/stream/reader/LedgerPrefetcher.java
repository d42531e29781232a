package io.daybook.stream.reader;

import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Opens the ledger of the next segment as soon as the stream's metadata lists it. A reader at the tail can then
 * continue in that segment during a ZooKeeper outage. For a reader that is catching up, it opens the ledger of the open segment.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class LedgerPrefetcher {
    private final LedgerOpener ledgers;
    private @Nullable LedgerId ledger;
    private @Nullable CompletableFuture<LedgerReader> opened;

    LedgerPrefetcher(LedgerOpener ledgers) {
        this.ledgers = ledgers;
    }

    /** Closes the prefetched ledger if {@code metadata} no longer lists it. */
    void discardIfUnlisted(StreamMetadata metadata) {
        LedgerId prefetched = ledger;
        if (prefetched != null
                && metadata.unended().stream().noneMatch(s -> s.ledger().equals(prefetched))) {
            close();
        }
    }

    /** Starts opening the ledger of the OPEN or NEXT segment, if {@code metadata} has one. */
    void prefetch(StreamMetadata metadata, SegmentInfo.State state) {
        for (SegmentInfo segment : metadata.unended()) {
            if (segment.state() == state && ledger == null) {
                ledger = segment.ledger();
                opened = ledgers.open(segment.ledger());
            }
        }
    }

    /** Returns a reader for {@code wanted}, reusing the prefetched one if it matches. The caller must close it. */
    CompletableFuture<LedgerReader> open(LedgerId wanted) {
        CompletableFuture<LedgerReader> prefetched = opened;
        if (prefetched == null || !wanted.equals(ledger) || prefetched.isCompletedExceptionally()) {
            return ledgers.open(wanted);
        }
        opened = null;
        ledger = null;
        return prefetched;
    }

    void close() {
        CompletableFuture<LedgerReader> unused = opened;
        if (unused != null) {
            unused.whenComplete((reader, failure) -> {
                if (reader != null) {
                    reader.close();
                }
            });
        }
        opened = null;
        ledger = null;
    }
}
