package io.daybook.benchmarks.load;

import io.daybook.base.exec.Futures;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A {@link LoadTarget} that writes streams, with one record per append. The caller remains responsible for closing the
 * namespaces and the ledger client.
 */
public final class StreamLoad implements LoadTarget {
    private static final AppendOptions WAIT_WHEN_FULL = AppendOptions.DEFAULT.withMayWait(true);
    private static final int READ_RECORDS_MAX = 10_000;
    private static final long READ_BYTES_MAX = 4 << 20;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final long CLOSE_TIMEOUT_SECONDS = 10;

    private final Namespace namespace;
    private final Namespace recoveryNamespace;
    private final LedgerClient ledgers;
    private final Function<StreamId, Executor> callbackExecutors;
    private final StreamConfig config;
    private final String prefix;
    private final boolean idempotent;
    private final String noun;
    private final AtomicInteger nextStreamNumber = new AtomicInteger();
    // The writers of the streams that have not been deleted, by stream name.
    private final Map<String, StreamWriter> writers = new ConcurrentHashMap<>();

    /**
     * Creates a target for the streams of one namespace.
     *
     * @param recoveryNamespace takes over the streams that {@code namespace} wrote; may be the same object
     * @param ledgers deletes the ledgers of deleted streams
     * @param callbackExecutors returns the loop on which the appends and reads of a stream complete
     * @param prefix a prefix for stream names that no existing stream uses
     * @param idempotent whether appends carry producer sequence numbers
     * @param noun the word that reports use for a stream
     */
    public StreamLoad(
            Namespace namespace,
            Namespace recoveryNamespace,
            LedgerClient ledgers,
            Function<StreamId, Executor> callbackExecutors,
            StreamConfig config,
            String prefix,
            boolean idempotent,
            String noun) {
        this.namespace = namespace;
        this.recoveryNamespace = recoveryNamespace;
        this.ledgers = ledgers;
        this.callbackExecutors = callbackExecutors;
        this.config = config;
        this.prefix = prefix;
        this.idempotent = idempotent;
        this.noun = noun;
    }

    /** Creates a target whose reports use the noun "stream". */
    public StreamLoad(
            Namespace namespace,
            Namespace recoveryNamespace,
            LedgerClient ledgers,
            Function<StreamId, Executor> callbackExecutors,
            StreamConfig config,
            String prefix,
            boolean idempotent) {
        this(namespace, recoveryNamespace, ledgers, callbackExecutors, config, prefix, idempotent, "stream");
    }

    /** Creates a target whose appends carry no producer sequence numbers. */
    public StreamLoad(
            Namespace namespace,
            Namespace recoveryNamespace,
            LedgerClient ledgers,
            Function<StreamId, Executor> callbackExecutors,
            StreamConfig config,
            String prefix) {
        this(namespace, recoveryNamespace, ledgers, callbackExecutors, config, prefix, false);
    }

    @Override
    public String logNoun() {
        return noun;
    }

    @Override
    public String recordsNoun() {
        return "records";
    }

    @Override
    public CompletableFuture<LoadLog> create() {
        String name = prefix + nextStreamNumber.getAndIncrement();
        return namespace
                .create(name, config)
                .thenCompose(stream -> stream.openWriter(WriterOptions.DEFAULT)
                        .exceptionallyCompose(failure -> deleteAndFail(name, failure))
                        .thenApply(writer -> {
                            writers.put(name, writer);
                            return new OpenStream(name, writer, callbackExecutors.apply(stream.id()), idempotent);
                        }));
    }

    /**
     * Deletes a new stream whose writer could not be opened, because the caller never learns its name. The returned
     * future fails with {@code failure}.
     */
    private CompletableFuture<StreamWriter> deleteAndFail(String name, Throwable failure) {
        Throwable cause = Futures.cause(failure);
        return delete(name).handle((done, deleteFailure) -> {
            if (deleteFailure != null) {
                cause.addSuppressed(Futures.cause(deleteFailure));
            }
            throw new CompletionException(cause);
        });
    }

    @Override
    public CompletableFuture<@Nullable Void> read(String id, int recordBytes, RecordSink sink) {
        return read(id, StartPosition.head(), sink);
    }

    @Override
    public CompletableFuture<@Nullable Void> readFrom(String id, long first, int recordBytes, RecordSink sink) {
        return read(id, StartPosition.offset(first), sink);
    }

    private CompletableFuture<@Nullable Void> read(String id, StartPosition start, RecordSink sink) {
        return namespace
                .describe(id)
                .thenCompose(info -> namespace.openReader(id, start).thenCompose(reader -> {
                    CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
                    callbackExecutors.apply(reader.stream()).execute(() -> scan(reader, info.tail(), sink, done));
                    return done.whenComplete((ended, failure) -> reader.close());
                }));
    }

    private void scan(StreamReader reader, long tail, RecordSink sink, CompletableFuture<@Nullable Void> done) {
        if (reader.offset() >= tail) {
            done.complete(null);
            return;
        }
        reader.next(READ_RECORDS_MAX, READ_BYTES_MAX, READ_TIMEOUT).whenComplete((records, failure) -> {
            if (records == null) {
                done.completeExceptionally(failure);
            } else if (records.isEmpty()) {
                done.completeExceptionally(
                        new VerificationException("%s stopped at offset %d for %d s, though its tail is %d"
                                .formatted(reader.stream(), reader.offset(), READ_TIMEOUT.toSeconds(), tail)));
            } else {
                deliver(records, sink);
                callbackExecutors.apply(reader.stream()).execute(() -> scan(reader, tail, sink, done));
            }
        });
    }

    private static void deliver(Records records, RecordSink sink) {
        for (ReadRecord record : records) {
            sink.record(record.offset(), ByteBuffer.wrap(record.value()));
        }
    }

    @Override
    public Subscription follow(String id, RecordSink sink) {
        StreamTail tail = new StreamTail(callbackExecutors, sink);
        namespace.openReader(id, StartPosition.head()).whenComplete(tail::onOpened);
        return tail;
    }

    @Override
    public CompletableFuture<@Nullable Void> recover(String id) {
        return recoveryNamespace
                .openWriter(id, WriterOptions.takingOver())
                .thenCompose(StreamWriter::close)
                .thenApply(closed -> null);
    }

    /**
     * Deletes the stream and, immediately, its ledgers. No grace period is needed, because only this run uses the
     * stream.
     */
    @Override
    public CompletableFuture<@Nullable Void> delete(String id) {
        return closeWriter(id)
                .thenCompose(closed -> namespace.delete(id))
                .thenCompose(this::deleteLedgers)
                .thenApply(done -> null);
    }

    /**
     * Closes the stream's writer, waiting at most ten seconds. A writer that is still open could create a ledger, which
     * would leak once the stream is deleted.
     */
    private CompletableFuture<Boolean> closeWriter(String id) {
        StreamWriter writer = writers.remove(id);
        return writer == null
                ? CompletableFuture.completedFuture(true)
                : writer.close()
                        .handle((closed, failed) -> true)
                        .completeOnTimeout(false, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private CompletableFuture<Void> deleteLedgers(StreamInfo stream) {
        List<CompletableFuture<Void>> deleted = stream.segments().stream()
                .filter(segment -> segment.ledger() >= 0)
                .map(segment -> ledgers.delete(new LedgerId(segment.ledger()), OpenOptions.DEFAULT))
                .toList();
        return CompletableFuture.allOf(deleted.toArray(new CompletableFuture<?>[0]));
    }

    @Override
    public void close() {}

    /** A stream that is open for writing. */
    private record OpenStream(String id, StreamWriter writer, Executor callbackExecutor, boolean idempotent)
            implements LoadLog {

        @Override
        public void append(Payloads payloads, int number, long sequence, long callbackToken, AppendCallback callback) {
            AppendOptions options =
                    idempotent ? WAIT_WHEN_FULL.withProducer(new ProducerSequence(1, 0, sequence)) : WAIT_WHEN_FULL;
            writer.append(List.of(LogRecord.of(payloads.array(number, sequence))), options)
                    .whenComplete((result, failure) -> callback.onComplete(
                            number, result == null ? -1 : result.firstOffset(), callbackToken, failure));
        }

        @Override
        public CompletableFuture<@Nullable Void> close() {
            return writer.close().thenApply(closed -> null);
        }

        @Override
        public void abandon() {
            writer.abort();
        }
    }

    /** Tails one stream. */
    private static final class StreamTail extends LogTail<StreamReader> {
        private final Function<StreamId, Executor> callbackExecutors;
        private final RecordSink sink;

        StreamTail(Function<StreamId, Executor> callbackExecutors, RecordSink sink) {
            super(StreamReader::close);
            this.callbackExecutors = callbackExecutors;
            this.sink = sink;
        }

        @Override
        void readNext(StreamReader reader) {
            callbackExecutors.apply(reader.stream()).execute(() -> poll(reader));
        }

        private void poll(StreamReader reader) {
            if (closed()) {
                return;
            }
            reader.next().whenComplete((records, failure) -> {
                if (closed()) {
                    return;
                }
                if (records == null) {
                    fail(failure);
                } else {
                    deliver(records, sink);
                    readNext(reader);
                }
            });
        }
    }
}
