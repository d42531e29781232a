package io.daybook.benchmarks.load;

import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerReader;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads a closed ledger from a given entry to its last. Several range reads of bounded size are kept in flight. Runs
 * on the reader's loop.
 */
final class LedgerScan {
    private static final int RANGES_MAX = 8;
    private static final int RANGE_ENTRIES_MAX = 1000;
    private static final int RANGE_BYTES_MAX = 1 << 20;

    private final LedgerReader reader;
    private final RecordSink sink;
    private final int rangeEntries;
    private final ArrayDeque<CompletableFuture<LedgerEntries>> pendingReads = new ArrayDeque<>();
    private final CompletableFuture<@Nullable Void> done = new CompletableFuture<>();

    private long last;
    private long next;

    /** Creates a scan without starting it. The scan closes {@code reader} when it finishes. */
    LedgerScan(LedgerReader reader, long first, int recordBytes, RecordSink sink) {
        this.next = first;
        this.reader = reader;
        this.sink = sink;
        this.rangeEntries = Math.max(1, Math.min(RANGE_ENTRIES_MAX, RANGE_BYTES_MAX / recordBytes));
    }

    CompletableFuture<@Nullable Void> run() {
        reader.loop().run(() -> {
            if (reader.closed()) {
                begin(reader.lastAddConfirmed(), null);
            } else {
                reader.readLastAddConfirmed().whenComplete(this::begin);
            }
        });
        return done;
    }

    private void begin(@Nullable Long end, @Nullable Throwable failure) {
        if (end == null) {
            end(failure);
            return;
        }
        last = end;
        readMore();
    }

    private void readMore() {
        while (true) {
            while (next <= last && pendingReads.size() < RANGES_MAX) {
                long to = Math.min(last, next + rangeEntries - 1);
                pendingReads.add(reader.read(next, to));
                next = to + 1;
            }
            CompletableFuture<LedgerEntries> first = pendingReads.poll();
            if (first == null) {
                end(null);
                return;
            }
            if (!first.isDone() || first.isCompletedExceptionally()) {
                first.whenComplete((entries, failure) -> {
                    if (entries == null) {
                        end(failure);
                    } else {
                        deliver(entries);
                        readMore();
                    }
                });
                return;
            }
            deliver(first.join());
        }
    }

    private void deliver(LedgerEntries entries) {
        try (entries) {
            entries.forEach(entry -> LedgerLoad.deliver(entry, sink));
        }
    }

    private void end(@Nullable Throwable failure) {
        for (CompletableFuture<LedgerEntries> pending : pendingReads) {
            // Release the results of reads that are still in flight.
            pending.thenAccept(LedgerEntries::close);
        }
        pendingReads.clear();
        reader.close();
        if (failure == null) {
            done.complete(null);
        } else {
            done.completeExceptionally(failure);
        }
    }
}
