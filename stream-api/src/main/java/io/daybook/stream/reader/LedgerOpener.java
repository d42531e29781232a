package io.daybook.stream.reader;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import java.util.concurrent.CompletableFuture;

/** Opens the ledgers of a stream for reading, on the stream's loop. */
interface LedgerOpener {
    /** The caller must close the reader. */
    CompletableFuture<LedgerReader> open(LedgerId ledger);

    /** Returns the opener that reads the metadata of each ledger. */
    static LedgerOpener of(LedgerClient ledgers, Loop loop) {
        OpenOptions options = OpenOptions.DEFAULT.withLoop(loop);
        return ledger -> ledgers.open(ledger, options);
    }
}
