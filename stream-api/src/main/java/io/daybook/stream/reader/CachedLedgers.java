package io.daybook.stream.reader;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.metadata.OwnedMetadata;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps readers of the ledgers of one cached stream open, so that further readers need no metadata request.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class CachedLedgers implements LedgerOpener {
    /** How many ledgers of ended segments are kept. */
    private static final int ENDED_MAX = 8;

    private final LedgerClient ledgers;
    private final OpenOptions options;
    private final Supplier<@Nullable OwnedMetadata> owned;
    private final Loop loop;
    private final BacklogMetadata backlog;

    // The least recently used ledger comes first.
    private final Map<LedgerId, Promise<LedgerReader>> readers = new LinkedHashMap<>(4, 0.75f, true);
    private List<LedgerId> unended = List.of();
    private boolean closed;

    CachedLedgers(LedgerClient ledgers, Supplier<@Nullable OwnedMetadata> owned, Runnable onResize, Loop loop) {
        this.ledgers = ledgers;
        this.options = OpenOptions.DEFAULT.withLoop(loop);
        this.owned = owned;
        this.loop = loop;
        this.backlog = new BacklogMetadata(ledgers, this::keptReader, bytes -> onResize.run(), loop);
    }

    BacklogMetadata backlog() {
        return backlog;
    }

    private @Nullable LedgerReader keptReader(LedgerId ledger) {
        Promise<LedgerReader> kept = readers.get(ledger);
        return kept == null || kept.isCompletedExceptionally() ? null : kept.getNow(null);
    }

    /**
     * Forgets the ledgers that are no longer listed, and opens those that are needed during an outage of the metadata
     * store.
     */
    void update(StreamMetadata stream) {
        unended = stream.unended().stream().map(SegmentInfo::ledger).toList();
        Set<LedgerId> unlisted = new TreeSet<>(readers.keySet());
        stream.segments().stream()
                .filter(segment -> !segment.evicted())
                .forEach(segment -> unlisted.remove(segment.ledger()));
        unlisted.forEach(this::forget);
        if (!closed) {
            unended.forEach(this::shared);
            backlog.update(stream.segments());
        }
    }

    /** Returns the reader that this object keeps. The caller must not close it. */
    Promise<LedgerReader> shared(LedgerId ledger) {
        if (closed) {
            return loop.failed(new LedgerException.HandleClosed(
                    LedgerException.Outcome.NOT_APPLIED, "the stream is no longer cached"));
        }
        Promise<LedgerReader> reader = readers.get(ledger);
        if (reader == null || reader.isCompletedExceptionally()) {
            LedgerMetadata known = writersMetadata(ledger);
            reader = loop.adopt(known == null ? backlog.open(ledger) : ledgers.openKnown(ledger, known, options));
            readers.put(ledger, reader);
            if (readers.size() > ENDED_MAX + unended.size()) {
                readers.keySet().stream()
                        .filter(each -> !unended.contains(each))
                        .findFirst()
                        .ifPresent(this::forget);
            }
        }
        return reader;
    }

    /** Returns whether this process writes the ledger, to the ensemble that {@code reader} knows. */
    boolean hasWritersEnsemble(LedgerReader reader) {
        LedgerMetadata known = writersMetadata(reader.ledger());
        return known != null && known.lastFragment().equals(reader.metadata().lastFragment());
    }

    private @Nullable LedgerMetadata writersMetadata(LedgerId ledger) {
        OwnedMetadata writer = owned.get();
        return writer == null ? null : writer.ledgers().get(ledger);
    }

    @Override
    public CompletableFuture<LedgerReader> open(LedgerId ledger) {
        if (closed) {
            return ledgers.open(ledger, options);
        }
        Promise<LedgerReader> kept = shared(ledger);
        return kept.thenCompose(reader -> {
            LedgerReader duplicate = reader.duplicate();
            if (duplicate != null) {
                return CompletableFuture.completedFuture(duplicate);
            }
            if (readers.get(ledger) == kept) {
                forget(ledger);
            }
            return ledgers.open(ledger, options);
        });
    }

    /**
     * Rereads the metadata and the LAC of a ledger, and returns a reader that the caller must close. Completes with
     * null if the kept reader has ended or its ledger is closed, because such a reader no longer checks the metadata.
     */
    Promise<@Nullable LedgerReader> openRefreshed(LedgerId ledger) {
        return shared(ledger)
                .thenCompose(reader -> loop.<Long>adopt(reader.readLastAddConfirmed())
                        .<@Nullable LedgerReader>thenApply(confirmed -> reader.closed() ? null : reader.duplicate()));
    }

    private void forget(LedgerId ledger) {
        Promise<LedgerReader> reader = readers.remove(ledger);
        if (reader != null) {
            reader.onComplete(LedgerReader::close, notOpened -> {});
        }
    }

    /** Forgets all ledgers, because restored metadata can give their ids and versions another meaning. */
    void clear() {
        backlog.clear();
        List.copyOf(readers.keySet()).forEach(this::forget);
    }

    void close() {
        closed = true;
        clear();
    }
}
