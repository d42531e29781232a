package io.daybook.stream.reader;

import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Opens the ledger of the next segment as soon as the stream's metadata lists it. A reader at the tail can then
 * continue in that segment during a ZooKeeper outage. For a reader that is catching up, it also opens that of the open segment.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class LedgerPrefetcher {
    private final LedgerOpener ledgers;
    private final Map<LedgerId, CompletableFuture<LedgerReader>> opened = new TreeMap<>();

    LedgerPrefetcher(LedgerOpener ledgers) {
        this.ledgers = ledgers;
    }

    /** Closes the prefetched ledgers that {@code metadata} no longer lists as OPEN or NEXT. */
    void discardIfUnlisted(StreamMetadata metadata) {
        for (LedgerId ledger : List.copyOf(opened.keySet())) {
            if (metadata.unended().stream().noneMatch(s -> s.ledger().equals(ledger))) {
                discard(ledger);
            }
        }
    }

    /** Starts opening the ledgers of the OPEN and NEXT segments after {@code current}. */
    void prefetchAfter(SegmentInfo current, StreamMetadata metadata) {
        for (SegmentInfo segment : metadata.unended()) {
            CompletableFuture<LedgerReader> earlier = opened.get(segment.ledger());
            if (segment.seq() > current.seq() && (earlier == null || earlier.isCompletedExceptionally())) {
                opened.put(segment.ledger(), ledgers.open(segment.ledger()));
            }
        }
    }

    /** Returns a reader for {@code wanted}, reusing a prefetched one. The caller must close it. */
    CompletableFuture<LedgerReader> open(LedgerId wanted) {
        CompletableFuture<LedgerReader> prefetched = opened.remove(wanted);
        return prefetched == null || prefetched.isCompletedExceptionally() ? ledgers.open(wanted) : prefetched;
    }

    private void discard(LedgerId ledger) {
        CompletableFuture<LedgerReader> unused = opened.remove(ledger);
        if (unused != null) {
            unused.whenComplete((reader, failure) -> {
                if (reader != null) {
                    reader.close();
                }
            });
        }
    }

    void close() {
        List.copyOf(opened.keySet()).forEach(this::discard);
    }
}
