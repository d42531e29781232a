package io.daybook.stream.source;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A segment with both a ledger and a copy. It reads the ledger until that fails, and then the copy until that fails. An
 * entry is lost only if it is lost in both.
 */
final class FallbackSource implements SegmentSource {
    private final Promise<SegmentSource> ledger;
    private final SegmentSource copy;
    private final Loop loop;
    private boolean prefersCopy;

    FallbackSource(Promise<SegmentSource> ledger, SegmentSource copy, Loop loop) {
        this.ledger = ledger;
        this.copy = copy;
        this.loop = loop;
    }

    @Override
    public long lastAddConfirmed() {
        return copy.lastAddConfirmed();
    }

    @Override
    public Promise<LedgerEntries> readBatch(long first, int countMax, long bytesMax) {
        // The bookies may report a lower LAC than the stream's metadata.
        return read(source -> countMax == 1 || first > source.lastAddConfirmed()
                ? source.readUnconfirmed(first, first)
                : source.readBatch(first, countMax, bytesMax));
    }

    private Promise<LedgerEntries> read(Function<SegmentSource, CompletableFuture<LedgerEntries>> read) {
        boolean copyFirst = prefersCopy;
        return readFrom(copyFirst, read)
                .recoverWith(
                        Exception.class,
                        first -> first instanceof LedgerException.HandleClosed
                                ? loop.failed(first)
                                : readFrom(!copyFirst, read)
                                        .thenApply(entries -> {
                                            prefersCopy = !copyFirst;
                                            return entries;
                                        })
                                        .recoverWith(Exception.class, second -> {
                                            Exception ofLedger = copyFirst ? second : first;
                                            Exception ofCopy = copyFirst ? first : second;
                                            return loop.failed(
                                                    SegmentSources.isPermanent(ofLedger) ? ofCopy : ofLedger);
                                        }));
    }

    private Promise<LedgerEntries> readFrom(
            boolean fromCopy, Function<SegmentSource, CompletableFuture<LedgerEntries>> read) {
        return loop.adopt(fromCopy ? read.apply(copy) : ledger.thenCompose(read));
    }

    @Override
    public long nextAfterDamage(long entry) {
        return ledger.isCompletedExceptionally() ? copy.nextAfterDamage(entry) : entry + 1;
    }

    @Override
    public void close() {
        ledger.onComplete(SegmentSource::close, notOpened -> {});
        copy.close();
    }
}
