package io.daybook.stream.reader;

import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.concurrent.CompletableFuture;

/** Opens the ledgers of a stream for reading, on the stream's loop. */
interface LedgerOpener {
    /** The caller must close the reader. */
    CompletableFuture<LedgerReader> open(LedgerId ledger);

    /** Reports that a reader keeps reading the closed segment that starts at {@code segmentStart}. */
    default void onCatchingUp(StreamMetadata metadata, long segmentStart) {}

    /** Reports that a reader needs no more ledgers. */
    default void onReaderClosed() {}
}
