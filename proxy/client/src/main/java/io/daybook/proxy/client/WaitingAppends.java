package io.daybook.proxy.client;

import io.daybook.base.config.DataSize;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.record.EncodedRecords;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The queue of one writer's unsent appends. It combines the appends into requests. Unless the application names a
 * producer, the requests use an <em>anonymous producer</em>, which has a random id, and get consecutive sequence
 * numbers.
 *
 * <p>Thread safety: confined to one loop.
 */
final class WaitingAppends {
    /** The {@link Batch#sequence} of a request for which the application has named a producer. */
    static final long NO_SEQUENCE = -1;

    private static final int BATCH_RECORDS_MAX = 10_000;

    /**
     * The client encodes the records of a request only if they have at least this size. Smaller requests are cheap for
     * the proxy to encode.
     */
    private static final int ENCODED_BYTES_MIN = 1 << 10;

    private static final Entropy ENTROPY = new SecureEntropy();

    private final Codec codec;
    private final long batchBytesMax;
    private final ArrayDeque<Append> appends = new ArrayDeque<>();
    private long bytes;
    private long producer = ENTROPY.nextLong();
    private long nextSequence;
    private boolean encodes = true;

    WaitingAppends(StreamConfig stream, DataSize targetBatchSize) {
        this.codec = stream.codec();
        // Leaves room for the framing of the records.
        this.batchBytesMax =
                Math.min(targetBatchSize.bytes(), stream.batchSizeMax().bytes() / 2);
    }

    /**
     * One append of the application.
     *
     * @param alone whether it must not share a request with other appends
     */
    record Append(
            List<LogRecord> records,
            AppendOptions options,
            long bytes,
            boolean alone,
            CompletableFuture<AppendResult> result) {

        Append isolated() {
            return new Append(records, options, bytes, true, result);
        }
    }

    /**
     * A request, which is resent until it has a response.
     *
     * @param sequence the sequence number of the anonymous producer, or {@link #NO_SEQUENCE}
     * @param createdNanos when the request was first sent
     */
    record Batch(List<Append> parts, int records, long sequence, AppendRequest message, long createdNanos) {}

    void add(Append append) {
        appends.add(append);
        bytes += append.bytes();
    }

    boolean isEmpty() {
        return appends.isEmpty();
    }

    /** Returns whether waiting for more appends would not make the next request larger. */
    boolean fillsBatch() {
        return bytes >= batchBytesMax;
    }

    /** Returns whether the next request will have the producer of {@code previous}, and the next sequence number. */
    boolean nextIsNumberedAfter(Batch previous) {
        ProducerSequence last = previous.parts().get(0).options().producer();
        return Objects.equals(appends.element().options().producer(), last == null ? null : last.next());
    }

    /**
     * Builds the next request from the oldest append and the following appends that fit, and removes them from the
     * queue.
     */
    Batch nextBatch(long nowNanos) {
        List<Append> parts = new ArrayList<>();
        List<LogRecord> records = new ArrayList<>();
        long size = 0;
        while (!appends.isEmpty()) {
            Append next = appends.element();
            boolean fits = size + next.bytes() <= batchBytesMax && records.size() <= BATCH_RECORDS_MAX;
            if (!parts.isEmpty() && (next.alone() || !fits)) {
                break;
            }
            appends.remove();
            parts.add(next);
            size += next.bytes();
            records.addAll(next.records());
            if (next.alone()) {
                break;
            }
        }
        bytes -= size;
        AppendOptions options = parts.get(0).options();
        long sequence = options.producer() != null ? NO_SEQUENCE : nextSequence++;
        AppendRequest message = Messages.append(
                        encodes && size >= ENCODED_BYTES_MIN ? encode(records) : records,
                        sequence == NO_SEQUENCE
                                ? options
                                : options.withProducer(new ProducerSequence(producer, 0, sequence)))
                .build();
        return new Batch(parts, records.size(), sequence, message, nowNanos);
    }

    /**
     * Encodes and compresses the records for the proxy. Records with txids are left as they are, because their encoding
     * depends on the preceding records.
     */
    private List<LogRecord> encode(List<LogRecord> records) {
        return records.stream().allMatch(record -> record.txid() == LogRecord.NO_TXID)
                ? EncodedRecords.encode(records, codec)
                : records;
    }

    /**
     * Returns the same request with plain records, and disables encoding. Used when the proxy is too old to accept
     * encoded records.
     */
    Batch withoutEncoding(Batch batch) {
        encodes = false;
        AppendRequest.Builder plain = batch.message().toBuilder().clearEncoded();
        batch.parts().forEach(part -> part.records().forEach(record -> plain.addRecords(Messages.of(record))));
        return new Batch(batch.parts(), batch.records(), batch.sequence(), plain.build(), batch.createdNanos());
    }

    /** Puts {@code unsent} back at the front of the queue. */
    void putBack(List<Append> unsent) {
        for (int i = unsent.size() - 1; i >= 0; i--) {
            appends.addFirst(unsent.get(i));
            bytes += unsent.get(i).bytes();
        }
    }

    /** Continues numbering at {@code sequence}. The stream must have no request with this number or a later one. */
    void rewindTo(long sequence) {
        nextSequence = sequence;
    }

    /**
     * Switches to a new producer id. Used when it is unknown which requests of the current producer the stream has
     * stored.
     */
    void startNewProducer() {
        producer = ENTROPY.nextLong();
        nextSequence = 0;
    }

    /** Continues the producer of an earlier writer. */
    void continueProducer(ProducerSequence next) {
        producer = next.producer();
        nextSequence = next.sequence();
    }

    /** Returns the producer and its next sequence number, or null if no sequence number has been used. */
    @Nullable
    ProducerSequence usedProducer() {
        return nextSequence == 0 ? null : new ProducerSequence(producer, 0, nextSequence);
    }

    List<Append> removeAll() {
        List<Append> all = List.copyOf(appends);
        appends.clear();
        bytes = 0;
        return all;
    }
}
