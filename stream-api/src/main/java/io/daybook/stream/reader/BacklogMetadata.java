package io.daybook.stream.reader;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.metadata.SegmentInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The ledger metadata of the closed segments ahead of one stream's followers, for use during an outage of the metadata
 * store. It is not watched: the entries of a closed ledger never change, and a ledger reader rereads the metadata before
 * it reports one as lost.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class BacklogMetadata {
    private static final int SEGMENTS_AHEAD = 128;
    private static final int LEDGERS_MAX = 1024;

    /** A ledger that was wanted this recently is not evicted, so that followers cannot keep displacing each other's. */
    private static final Duration RECENT = Duration.ofSeconds(10);

    private final Function<LedgerId, Promise<LedgerMetadata>> read;
    private final Loop loop;

    // The least recently wanted ledger comes first.
    private final Map<LedgerId, Entry> entries = new LinkedHashMap<>();
    private boolean loading;
    private int generation;

    /** @param metadata null if the ledger is missing or not closed */
    private record Entry(@Nullable LedgerMetadata metadata, long wantedNanos) {}

    BacklogMetadata(Function<LedgerId, Promise<LedgerMetadata>> read, Loop loop) {
        this.read = read;
        this.loop = loop;
    }

    /** Opens a ledger. Prefers the store, because prefetched metadata misses repairs and deletions. */
    CompletableFuture<LedgerReader> open(LedgerId ledger, LedgerClient ledgers, OpenOptions options) {
        CompletableFuture<LedgerReader> fresh = ledgers.open(ledger, options);
        if (get(ledger) == null) {
            return fresh;
        }
        return Async.withTimeout(loop, CachedStream.SECOND_WAY_DELAY, "opening a ledger", fresh)
                .exceptionallyCompose(failure -> {
                    LedgerMetadata prefetched = get(ledger);
                    if (prefetched == null || Futures.cause(failure) instanceof LedgerException.NoSuchLedger) {
                        return fresh;
                    }
                    loop.<LedgerReader>adopt(fresh).onComplete(LedgerReader::close, notOpened -> {});
                    return ledgers.openKnown(ledger, prefetched, options);
                });
    }

    private @Nullable LedgerMetadata get(LedgerId ledger) {
        Entry entry = entries.get(ledger);
        return entry == null ? null : entry.metadata();
    }

    boolean isLoading() {
        return loading;
    }

    /** Forgets the ledgers behind the only reader. */
    void trimToOneReader() {
        while (entries.size() > SEGMENTS_AHEAD) {
            entries.remove(entries.keySet().iterator().next());
        }
    }

    int size() {
        return entries.size();
    }

    /** Reads what is missing from {@code offset} on, one ledger at a time, unless an earlier call is still reading. */
    Promise<Void> prefetch(List<SegmentInfo> segments, long offset) {
        long now = loop.clock().nanos();
        List<LedgerId> missing = new ArrayList<>();
        int first = indexOf(segments, offset);
        for (SegmentInfo segment : segments.subList(first, Math.min(segments.size(), first + SEGMENTS_AHEAD))) {
            Entry entry = entries.remove(segment.ledger());
            if (entry != null) {
                entries.put(segment.ledger(), new Entry(entry.metadata(), now));
            } else if (segment.state() == SegmentInfo.State.CLOSED) {
                missing.add(segment.ledger());
            }
        }
        if (loading || missing.isEmpty()) {
            return loop.completed(null);
        }
        loading = true;
        int started = generation;
        return Async.forEachWhile(loop, missing, 1, () -> generation == started && makeSpace(), this::load)
                .whenComplete((done, failure) -> loading = false);
    }

    /** Returns the index of the first segment that does not end at or before {@code offset}. */
    private static int indexOf(List<SegmentInfo> segments, long offset) {
        int low = 0;
        int high = segments.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            SegmentInfo segment = segments.get(middle);
            if (segment.ended() && segment.endOffset() <= offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private boolean makeSpace() {
        if (entries.size() == LEDGERS_MAX) {
            Map.Entry<LedgerId, Entry> oldest = entries.entrySet().iterator().next();
            if (loop.clock().nanos() - oldest.getValue().wantedNanos() > RECENT.toNanos()) {
                entries.remove(oldest.getKey());
            }
        }
        return entries.size() < LEDGERS_MAX;
    }

    private Promise<Void> load(LedgerId ledger) {
        int started = generation;
        long now = loop.clock().nanos();
        return read.apply(ledger)
                .thenApply(found -> new Entry(found.closed() ? found : null, now))
                .recover(LedgerException.NoSuchLedger.class, deleted -> new Entry(null, now))
                .thenAccept(entry -> {
                    if (generation == started) {
                        entries.put(ledger, entry);
                    }
                });
    }

    /** Forgets everything, including the result of a read in flight. */
    void clear() {
        generation++;
        entries.clear();
    }
}
