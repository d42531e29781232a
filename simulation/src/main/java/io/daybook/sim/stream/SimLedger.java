package io.daybook.sim.stream;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerState;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The stored state of one ledger of {@link SimLedgers}, and its readers. */
final class SimLedger {
    private final ServiceCalls calls;
    private final AtomicInteger openReaders;
    final LedgerId id;
    final LedgerOptions options;
    final List<byte[]> entries = new ArrayList<>();
    final Set<Long> lost = new HashSet<>();
    private final List<Runnable> waiters = new ArrayList<>();
    LedgerState state = LedgerState.OPEN;
    // The highest LAC that the writer has sent.
    private long confirmed = -1;
    private boolean deleted;
    boolean throwsOnRead;

    @Nullable
    LongFunction<CompletableFuture<?>> batchReadGate;

    SimLedger(ServiceCalls calls, AtomicInteger openReaders, LedgerId id, LedgerOptions options) {
        this.calls = calls;
        this.openReaders = openReaders;
        this.id = id;
        this.options = options;
    }

    LedgerMetadata metadata() {
        long length = 0;
        for (byte[] entry : entries) {
            length += entry.length;
        }
        boolean closed = state == LedgerState.CLOSED;
        List<BookieId> bookies = new ArrayList<>();
        for (int i = 0; i < options.replication().ensemble(); i++) {
            bookies.add(new BookieId("b" + i));
        }
        return new LedgerMetadata(
                options.replication(),
                options.digestType(),
                options.password(),
                state,
                List.of(new Fragment(0, bookies)),
                closed ? entries.size() - 1 : -1,
                closed ? length : 0,
                0,
                true,
                true,
                3,
                0,
                options.custom());
    }

    long lastReadable() {
        return state == LedgerState.CLOSED ? entries.size() - 1 : confirmed;
    }

    void confirm(long entry) {
        confirmed = Math.max(confirmed, Math.min(entry, entries.size() - 1));
        wake();
    }

    /** Closes the ledger, so that later appends are rejected. */
    void close() {
        state = LedgerState.CLOSED;
        wake();
    }

    void delete() {
        deleted = true;
        close();
    }

    boolean deleted() {
        return deleted;
    }

    LedgerReader reader(Loop loop) {
        return new Reader(loop);
    }

    private void wake() {
        List<Runnable> now = List.copyOf(waiters);
        waiters.clear();
        now.forEach(Runnable::run);
    }

    LedgerEntry entry(long id) {
        byte[] bytes = entries.get((int) id);
        long length = 0;
        for (int i = 0; i <= id; i++) {
            length += entries.get(i).length;
        }
        return new LedgerEntry(this.id.value(), id, confirmed, length, Unpooled.copiedBuffer(bytes));
    }

    private final class Reader implements LedgerReader {
        private final Loop loop;
        private long confirmed;
        private boolean closed;
        private boolean released;

        Reader(Loop loop) {
            openReaders.incrementAndGet();
            this.loop = loop;
            this.confirmed = lastReadable();
            this.closed = state == LedgerState.CLOSED;
        }

        private void update(long lastConfirmed, boolean nowClosed) {
            confirmed = Math.max(confirmed, lastConfirmed);
            closed |= nowClosed;
        }

        @Override
        public LedgerId ledger() {
            return id;
        }

        @Override
        public LedgerMetadata metadata() {
            return SimLedger.this.metadata();
        }

        @Override
        public Loop loop() {
            return loop;
        }

        @Override
        public long lastAddConfirmed() {
            return confirmed;
        }

        @Override
        public boolean closed() {
            return closed;
        }

        @Override
        public CompletableFuture<Long> readLastAddConfirmed() {
            return calls.call(loop, SimLedger.this::lastReadable).thenApply(found -> {
                update(found, false);
                return found;
            });
        }

        @Override
        public CompletableFuture<Probe> probe(long firstWantedEntry, boolean quorumSuffices) {
            // Never reports the ledger as open, so that callers confirm cached metadata with the metadata store.
            return calls.call(
                    loop, () -> new Probe(false, !deleted, entries.isEmpty() ? null : entry(entries.size() - 1L)));
        }

        @Override
        public CompletableFuture<LedgerEntries> read(long first, long last) {
            if (last > confirmed) {
                Promise<LedgerEntries> refused = loop.promise();
                refused.completeExceptionally(new LedgerException.NoSuchEntry("entry " + last + " is not confirmed"));
                return refused;
            }
            return readUnconfirmed(first, last);
        }

        @Override
        public CompletableFuture<LedgerEntries> readBatch(long first, int countMax, long bytesMax) {
            if (throwsOnRead) {
                throw new IllegalStateException("a bug in the read path");
            }
            if (first > confirmed) {
                return read(first, first);
            }
            long last = Math.min(confirmed, first + calls.random().between(1, countMax) - 1);
            LongFunction<CompletableFuture<?>> gate = batchReadGate;
            return gate == null ? read(first, last) : gate.apply(bytesMax).thenCompose(open -> read(first, last));
        }

        @Override
        public CompletableFuture<LedgerEntries> readUnconfirmed(long first, long last) {
            return calls.call(loop, () -> {
                if (deleted) {
                    throw new LedgerException.NoSuchLedger("ledger " + id + " is gone");
                }
                if (last >= entries.size()) {
                    throw new LedgerException.NoSuchEntry("entry " + last + " is not there");
                }
                List<LedgerEntry> found = new ArrayList<>();
                for (long i = first; i <= last; i++) {
                    // One lost entry fails the whole read, as it does for a striped ledger.
                    if (lost.contains(i)) {
                        throw new LedgerException.DataLost("entry " + i + " is lost");
                    }
                    found.add(entry(i));
                }
                return new LedgerEntries(found);
            });
        }

        @Override
        public CompletableFuture<Poll> poll(long entry, Duration timeout) {
            Promise<Poll> response = loop.promise();
            boolean[] done = {false};
            Runnable check = new Runnable() {
                @Override
                public void run() {
                    if (done[0]) {
                        return;
                    }
                    if (lastReadable() >= entry || state == LedgerState.CLOSED) {
                        finish();
                    } else {
                        waiters.add(this);
                    }
                }

                private void finish() {
                    done[0] = true;
                    long readable = lastReadable();
                    boolean nowClosed = state == LedgerState.CLOSED;
                    boolean includeEntry = readable >= entry && calls.random().below(2) == 0;
                    calls.runAtClient(loop, () -> {
                        update(readable, nowClosed);
                        response.complete(
                                new Poll(readable, nowClosed, includeEntry ? SimLedger.this.entry(entry) : null));
                    });
                }
            };
            calls.runAtService(check);
            calls.runAtServiceAfter(timeout, () -> {
                if (!done[0]) {
                    done[0] = true;
                    long readable = lastReadable();
                    calls.runAtClient(loop, () -> {
                        update(readable, false);
                        response.complete(new Poll(readable, false, null));
                    });
                }
            });
            return response;
        }

        @Override
        public void close() {
            if (!released) {
                released = true;
                openReaders.decrementAndGet();
            }
        }
    }
}
