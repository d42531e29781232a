package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Futures;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes to a ledger with a fixed number of appends in flight, and continues with a new ledger after a failure. It
 * records which entries were acknowledged, so that {@link #verify} can check them.
 */
final class LedgerLoad {
    private static final int OUTSTANDING = 64;

    /** The progress of the writes to one ledger. */
    private static final class LedgerProgress {
        private final LedgerId ledger;
        private long submitted;
        // The highest acknowledged entry id.
        private long acknowledged = -1;
        // Whether an append has failed, and the load has moved to a new ledger.
        private boolean failed;

        private LedgerProgress(LedgerId ledger) {
            this.ledger = ledger;
        }
    }

    private final LedgerClient client;
    private final List<LedgerProgress> ledgers = new ArrayList<>(); // guarded by this
    private final CompletableFuture<@Nullable Void> stopped = new CompletableFuture<>();

    private long acknowledged; // guarded by this
    private long wanted = Long.MAX_VALUE; // guarded by this
    private CompletableFuture<@Nullable Void> reached = new CompletableFuture<>(); // guarded by this
    private boolean stopping; // guarded by this
    private int outstanding; // guarded by this

    LedgerLoad(LedgerClient client) {
        this.client = client;
    }

    void start() {
        client.create(LedgerOptions.DEFAULT).whenComplete((writer, failure) -> {
            if (failure != null) {
                retryStart(failure);
                return;
            }
            LedgerProgress written = new LedgerProgress(writer.ledger());
            synchronized (this) {
                ledgers.add(written);
            }
            for (int i = 0; i < OUTSTANDING; i++) {
                next(writer, written);
            }
        });
    }

    private void retryStart(Throwable failure) {
        if (!(Futures.cause(failure) instanceof LedgerException)) {
            stopped.completeExceptionally(failure);
            return;
        }
        // Too few bookies are registered at the moment, so retry after a short delay.
        pause().thenRun(this::start);
    }

    /** Completes after a short delay, which leaves CPU time for the processes that are starting. */
    private static CompletableFuture<@Nullable Void> pause() {
        return new CompletableFuture<@Nullable Void>().completeOnTimeout(null, 50, TimeUnit.MILLISECONDS);
    }

    private void next(LedgerWriter writer, LedgerProgress written) {
        long id;
        synchronized (this) {
            if (stopping) {
                endIfIdle();
                return;
            }
            outstanding++;
            id = written.submitted++;
            writer.append(payload(written.ledger, id))
                    .whenComplete((entry, failure) -> done(writer, written, entry, failure));
        }
    }

    private void done(LedgerWriter writer, LedgerProgress written, @Nullable Long entry, @Nullable Throwable failure) {
        boolean again;
        boolean newLedger = false;
        synchronized (this) {
            outstanding--;
            again = failure == null;
            if (failure == null && entry != null) {
                if (entry != written.acknowledged + 1) {
                    stopped.completeExceptionally(new AssertionError(
                            "entry %d acknowledged after %d".formatted(entry, written.acknowledged)));
                }
                written.acknowledged = entry;
                acknowledged++;
                if (acknowledged >= wanted) {
                    wanted = Long.MAX_VALUE;
                    reached.complete(null);
                }
            } else if (!written.failed) {
                written.failed = true;
                newLedger = !stopping;
            }
            endIfIdle();
        }
        if (again) {
            pause().thenRun(() -> next(writer, written));
        } else if (newLedger) {
            start();
        }
    }

    private void endIfIdle() {
        if (stopping && outstanding == 0) {
            stopped.complete(null);
        }
    }

    void awaitAcknowledged(int more) {
        CompletableFuture<@Nullable Void> wait;
        synchronized (this) {
            wanted = acknowledged + more;
            reached = new CompletableFuture<>();
            wait = reached;
        }
        CompletableFuture.anyOf(wait, stopped).join();
    }

    void stop() {
        synchronized (this) {
            stopping = true;
            endIfIdle();
        }
        stopped.join();
    }

    /** Recovers every ledger, checks all its entries, and deletes it. */
    void verify() {
        long entries = 0;
        for (LedgerProgress written : ledgers) {
            try (LedgerReader reader =
                    client.openAndRecover(written.ledger, OpenOptions.DEFAULT).join()) {
                long last = reader.metadata().lastEntry();
                assertThat(last)
                        .as("end of ledger %s", written.ledger)
                        .isBetween(written.acknowledged, written.submitted - 1);
                for (long first = 0; first <= last; first += 1000) {
                    try (LedgerEntries read =
                            reader.read(first, Math.min(last, first + 999)).join()) {
                        long expected = first;
                        for (LedgerEntry entry : read) {
                            assertThat(entry.entryId()).isEqualTo(expected);
                            ByteBuf wanted = payload(written.ledger, expected++);
                            assertThat(entry.payload()).isEqualTo(wanted);
                            wanted.release();
                            entries++;
                        }
                    }
                }
            }
            client.delete(written.ledger, OpenOptions.DEFAULT).join();
        }
        System.out.printf(
                "%,d ledgers: %,d entries acknowledged, %,d read back%n", ledgers.size(), acknowledged, entries);
        assertThat(entries).isGreaterThanOrEqualTo(acknowledged);
    }

    /** Returns the content of an entry, which contains its ledger id and entry id and varies in length. */
    private static ByteBuf payload(LedgerId ledger, long id) {
        ByteBuf bytes = Unpooled.buffer(16 + (int) (id % 1500));
        bytes.writeLong(ledger.value()).writeLong(id);
        for (int i = 0; i < id % 1500; i++) {
            bytes.writeByte((int) (id * 31 + i));
        }
        return bytes;
    }
}
