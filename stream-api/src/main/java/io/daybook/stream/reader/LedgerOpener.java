package io.daybook.stream.reader;

import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** Opens the ledgers of a stream for reading, on the stream's loop. */
interface LedgerOpener {
    /** The caller must close the reader. */
    CompletableFuture<LedgerReader> open(LedgerId ledger);

    /** Reports the metadata with which a reader starts, and each later version. */
    default void onMetadata(StreamMetadata metadata) {}

    /** Reports, once, that a reader is used for more than one read. */
    default void onConsuming(LongSupplier offset) {}

    /** Reports that a reader needs no more ledgers. */
    default void onReaderClosed() {}
}
