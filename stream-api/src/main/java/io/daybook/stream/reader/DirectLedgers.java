package io.daybook.stream.reader;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.stream.memory.ReaderAccount;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Opens the ledgers for one reader that has no {@link StreamCache}, and keeps the {@link BacklogMetadata} ahead of it.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class DirectLedgers implements LedgerOpener {
    /** Enough for the open and the next segment, and for those that have just ended. */
    private static final int UNCLOSED_MAX = 4;

    private final LongSupplier sessionId;
    private final BacklogMetadata backlog;
    private final Loop loop;

    // The latest readers of ledgers that were still open. Their metadata serves to reopen them after a failed read.
    private final Map<LedgerId, LedgerReader> unclosed = new LinkedHashMap<>(0);
    private long session;

    /** @param account is charged for the copies of the metadata */
    DirectLedgers(LedgerClient ledgers, LongSupplier sessionId, ReaderAccount account, Loop loop) {
        this.sessionId = sessionId;
        this.session = sessionId.getAsLong();
        this.loop = loop;
        this.backlog = new BacklogMetadata(ledgers, unclosed::get, account::set, loop);
    }

    @Override
    public CompletableFuture<LedgerReader> open(LedgerId ledger) {
        return loop.<LedgerReader>adopt(backlog.open(ledger)).thenApply(reader -> {
            unclosed.remove(ledger);
            if (!reader.closed()) {
                unclosed.put(ledger, reader);
            }
            if (unclosed.size() > UNCLOSED_MAX) {
                unclosed.remove(unclosed.keySet().iterator().next());
            }
            return reader;
        });
    }

    @Override
    public void onMetadata(StreamMetadata metadata) {
        if (session != sessionId.getAsLong()) {
            // Restored metadata can give the ids of ledgers another meaning. A reader in use watches its open ledger.
            session = sessionId.getAsLong();
            List<LedgerId> unended =
                    metadata.unended().stream().map(SegmentInfo::ledger).toList();
            unclosed.values().removeIf(reader -> reader.closed() || !unended.contains(reader.ledger()));
            backlog.clear();
        }
        backlog.update(metadata.segments());
    }

    @Override
    public void onConsuming(LongSupplier offset) {
        backlog.addConsumer(offset);
    }

    @Override
    public void onReaderClosed() {
        unclosed.clear();
        backlog.clear();
    }
}
