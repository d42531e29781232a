package io.daybook.stream.reader;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the ledgers for one reader that has no {@link StreamCache}, and keeps the {@link BacklogMetadata} ahead of it.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class DirectLedgers implements LedgerOpener {
    private static final Logger LOG = LoggerFactory.getLogger(DirectLedgers.class);

    private final LedgerClient ledgers;
    private final OpenOptions options;
    private final LongSupplier sessionId;
    private final BacklogMetadata backlog;
    private long session;
    private @Nullable StreamMetadata known;
    // The start offset of the segment from which the backlog was last prefetched, or -1 if that must be repeated.
    private long prefetchedFrom = -1;

    DirectLedgers(LedgerClient ledgers, LongSupplier sessionId, Loop loop) {
        this.ledgers = ledgers;
        this.options = OpenOptions.DEFAULT.withLoop(loop);
        this.sessionId = sessionId;
        this.session = sessionId.getAsLong();
        this.backlog = new BacklogMetadata(ledger -> loop.adopt(ledgers.metadata(ledger)), loop);
    }

    @Override
    public CompletableFuture<LedgerReader> open(LedgerId ledger) {
        return backlog.open(ledger, ledgers, options);
    }

    // Each read of the metadata yields a new object, and comparing the contents would be too slow for every call.
    @SuppressWarnings("ReferenceEquality")
    @Override
    public void onCatchingUp(StreamMetadata metadata, long segmentStart) {
        if (metadata != known) {
            known = metadata;
            prefetchedFrom = -1;
            if (session != sessionId.getAsLong()) {
                // Restored metadata can give the ids of ledgers another meaning.
                session = sessionId.getAsLong();
                backlog.clear();
            }
        }
        if (prefetchedFrom != segmentStart && !backlog.isLoading()) {
            prefetchedFrom = segmentStart;
            backlog.prefetch(metadata.segments(), segmentStart)
                    .onComplete(done -> backlog.trimToOneReader(), failure -> {
                        prefetchedFrom = -1;
                        LOG.debug("stream={} cannot prefetch ledger metadata: {}", metadata.id(), failure.getMessage());
                    });
        }
    }

    @Override
    public void onReaderClosed() {
        backlog.clear();
    }
}
