package io.daybook.stream.source;

import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerReader;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A segment in its ledger. */
record LedgerSource(LedgerReader reader) implements SegmentSource {
    @Override
    public long lastAddConfirmed() {
        return reader.lastAddConfirmed();
    }

    @Override
    public CompletableFuture<LedgerEntries> readBatch(long first, int countMax, long bytesMax) {
        return reader.readBatch(first, countMax, bytesMax);
    }

    @Override
    public CompletableFuture<LedgerEntries> readUnconfirmed(long first, long last) {
        return reader.readUnconfirmed(first, last);
    }

    @Override
    public CompletableFuture<LedgerEntries> read(long first, long last) {
        return reader.read(first, last);
    }

    @Override
    public boolean closed() {
        return reader.closed();
    }

    @Override
    public CompletableFuture<Long> readLastAddConfirmed() {
        return reader.readLastAddConfirmed();
    }

    @Override
    public CompletableFuture<LedgerReader.Poll> poll(long entry, Duration timeout) {
        return reader.poll(entry, timeout);
    }

    @Override
    public void close() {
        reader.close();
    }
}
