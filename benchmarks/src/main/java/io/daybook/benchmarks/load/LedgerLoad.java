package io.daybook.benchmarks.load;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A {@link LoadTarget} that writes ledgers, with one entry per record. The caller remains responsible for closing the
 * clients.
 */
public final class LedgerLoad implements LoadTarget {
    private static final int BATCH_ENTRIES = 1000;
    private static final long BATCH_BYTES = 4 << 20;
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

    private final LedgerClient client;
    private final LedgerClient recoveryClient;
    private final LedgerOptions options;

    /**
     * Creates a target for the ledgers of one cluster.
     *
     * @param recoveryClient recovers the ledgers that {@code client} wrote; may be the same client
     */
    public LedgerLoad(LedgerClient client, LedgerClient recoveryClient, Replication replication) {
        this.client = client;
        this.recoveryClient = recoveryClient;
        this.options = LedgerOptions.DEFAULT.withReplication(replication);
    }

    /**
     * Returns how many appends a client can keep in flight on {@code ledgers} ledgers in total.
     *
     * @param bytes the size of each append, which must be positive
     */
    public static long inFlightMax(ClientConfig client, long ledgers, long bytes) {
        // Use only three quarters of the byte window, as a safety margin.
        return ledgers * Math.min(client.windowEntries(), client.windowSize().bytes() / 4 * 3 / bytes);
    }

    @Override
    public String logNoun() {
        return "ledger";
    }

    @Override
    public String recordsNoun() {
        return "entries";
    }

    @Override
    public CompletableFuture<LoadLog> create() {
        return client.create(options).thenApply(OpenLedger::new);
    }

    @Override
    public CompletableFuture<@Nullable Void> read(String id, int recordBytes, RecordSink sink) {
        return readFrom(id, 0, recordBytes, sink);
    }

    @Override
    public CompletableFuture<@Nullable Void> readFrom(String id, long first, int recordBytes, RecordSink sink) {
        return client.open(ledger(id), OpenOptions.DEFAULT)
                .thenCompose(reader -> new LedgerScan(reader, first, recordBytes, sink).run())
                .thenApply(done -> null);
    }

    @Override
    public Subscription follow(String id, RecordSink sink) {
        LedgerTail tail = new LedgerTail(sink);
        client.open(ledger(id), OpenOptions.DEFAULT).whenComplete(tail::onOpened);
        return tail;
    }

    @Override
    public CompletableFuture<@Nullable Void> recover(String id) {
        return recoveryClient.openAndRecover(ledger(id), OpenOptions.DEFAULT).thenApply(reader -> {
            reader.close();
            return null;
        });
    }

    @Override
    public CompletableFuture<@Nullable Void> delete(String id) {
        return client.delete(ledger(id), OpenOptions.DEFAULT).thenApply(done -> null);
    }

    @Override
    public void close() {}

    private static LedgerId ledger(String id) {
        return new LedgerId(Long.parseLong(id));
    }

    static void deliver(LedgerEntry entry, RecordSink sink) {
        sink.record(entry.entryId(), entry.payload().nioBuffer());
    }

    /** A ledger that is open for writing. */
    private static final class OpenLedger implements LoadLog {
        private final LedgerWriter writer;
        private final String id;

        OpenLedger(LedgerWriter writer) {
            this.writer = writer;
            this.id = Long.toString(writer.ledger().value());
        }

        @Override
        public String id() {
            return id;
        }

        @Override
        public Executor callbackExecutor() {
            return writer.loop();
        }

        @Override
        public void append(Payloads payloads, int number, long sequence, long token, AppendCallback acks) {
            ByteBuf payload = ByteBufAllocator.DEFAULT.directBuffer(payloads.size(), payloads.size());
            payloads.write(number, sequence, payload);
            writer.append(payload)
                    .whenComplete(
                            (entry, failure) -> acks.onComplete(number, entry == null ? -1 : entry, token, failure));
        }

        @Override
        public CompletableFuture<@Nullable Void> close() {
            return writer.close().thenApply(closed -> null);
        }

        @Override
        public void abandon() {
            writer.abandon();
        }
    }

    /**
     * Tails one ledger. It long-polls for the next entry, and reads in batches when it has fallen behind. Runs on the
     * reader's loop.
     */
    private static final class LedgerTail extends LogTail<LedgerReader> {
        private final RecordSink sink;

        private long next;

        LedgerTail(RecordSink sink) {
            super(LedgerReader::close);
            this.sink = sink;
        }

        @Override
        void readNext(LedgerReader reader) {
            reader.loop().execute(() -> poll(reader));
        }

        private void poll(LedgerReader reader) {
            reader.poll(next, POLL_TIMEOUT).whenComplete((poll, failure) -> {
                if (closed()) {
                    if (poll != null && poll.entry() != null) {
                        poll.entry().close();
                    }
                } else if (poll == null) {
                    fail(failure);
                } else if (poll.entry() != null) {
                    deliver(poll.entry(), sink);
                    poll.entry().close();
                    next++;
                    readNext(reader);
                } else if (poll.lastAddConfirmed() >= next) {
                    readBatch(reader);
                } else if (!poll.closed()) {
                    readNext(reader);
                }
            });
        }

        private void readBatch(LedgerReader reader) {
            reader.readBatch(next, BATCH_ENTRIES, BATCH_BYTES).whenComplete((entries, failure) -> {
                if (entries == null) {
                    if (!closed()) {
                        fail(failure);
                    }
                    return;
                }
                try (entries) {
                    if (!closed()) {
                        entries.forEach(entry -> deliver(entry, sink));
                        next += entries.size();
                        readNext(reader);
                    }
                }
            });
        }
    }
}
