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
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.record.AdaptiveCompression;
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
 * numbers. Appends share a request if they have the same fence, and consecutive expected offsets and sequence numbers.
 *
 * <p>Thread safety: confined to one loop.
 */
final class WaitingAppends {
    /** The {@link Batch#sequence} of a request for which the application has named a producer. */
    static final long NO_SEQUENCE = -1;

    private static final int BATCH_RECORDS_MAX = 10_000;
    private static final int SMALL_BATCH_BYTES = 32 << 10;

    /**
     * The client encodes the records of a request only if they have at least this size. Smaller requests are cheap for
     * the proxy to encode.
     */
    private static final int ENCODED_BYTES_MIN = 1 << 10;

    private static final Entropy ENTROPY = new SecureEntropy();

    private final AdaptiveCompression compression;
    private final ProxiedRequest identity;
    private long batchBytesMax;
    private final ArrayDeque<Append> appends = new ArrayDeque<>();
    private long bytes;
    private long producer = ENTROPY.nextLong();
    private long nextSequence;
    private boolean encodes = true;
    private boolean combinesSequences = true;

    // The number of records in the last append of a named producer, and whether such appends have had different
    // numbers.
    private int lastNamedRecords;
    private boolean sizesVary;

    // The number after the last stored append of a named producer, and whether that append was a duplicate.
    private @Nullable ProducerSequence nextUnstored;
    private boolean repeating;

    // The number after the highest one that has been sent for the latest named producer.
    private @Nullable ProducerSequence nextUnsent;

    WaitingAppends(StreamConfig stream, DataSize targetBatchSize, ProxiedRequest identity) {
        this.identity = identity;
        this.compression = new AdaptiveCompression(stream.codec());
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
    record Batch(List<Append> parts, int records, long sequence, AppendRequest message, long createdNanos) {
        boolean isEncoded() {
            return message.hasEncoded() || message.getGroup().hasEncoded();
        }

        /** Returns whether the stream can have stored the parts only together. */
        boolean isWhole() {
            return message.getGroup().getWhole();
        }

        /** Returns whether the request combines several sequence numbers of the application. */
        boolean combinesSequences() {
            return sequence == NO_SEQUENCE && parts.size() > 1;
        }
    }

    void add(Append append) {
        if (append.options().producer() != null) {
            sizesVary |= lastNamedRecords != 0
                    && lastNamedRecords != append.records().size();
            lastNamedRecords = append.records().size();
        }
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

    /**
     * Returns whether a request must wait for the response to the previous one. A stream keeps the offsets of a producer's
     * last eight runs of equally sized appends. They suffice to resend one request with appends of different sizes, but no more.
     */
    boolean sendsOneAtATime() {
        return sizesVary && combinesSequences && isNew(appends.element());
    }

    /** Returns whether no earlier request can have stored {@code append}. */
    private boolean isNew(Append append) {
        return !repeating
                && nextUnstored != null
                && isNumberedFrom(append, nextUnstored)
                && nextUnsent != null
                && isNumberedFrom(append, nextUnsent);
    }

    private static boolean isNumberedFrom(Append append, ProducerSequence first) {
        ProducerSequence number = append.options().producer();
        return number != null
                && number.producer() == first.producer()
                && number.epoch() == first.epoch()
                && number.sequence() >= first.sequence();
    }

    /** Notes the response to a request. */
    void onStored(Batch batch, boolean duplicate) {
        ProducerSequence last = batch.parts().getLast().options().producer();
        if (last != null) {
            nextUnstored = last.next();
            repeating = duplicate && !batch.isWhole();
        }
    }

    /** Returns whether the next request will have the producer of {@code previous}, and the next sequence number. */
    boolean nextIsNumberedAfter(Batch previous) {
        return isNumberedAfter(appends.element(), previous.parts().getLast());
    }

    private static boolean isNumberedAfter(Append next, Append previous) {
        ProducerSequence last = previous.options().producer();
        return Objects.equals(next.options().producer(), last == null ? null : last.next());
    }

    /**
     * Builds the next request from the oldest append and the following appends that can share it, and removes them from the
     * queue.
     */
    Batch nextBatch(long nowNanos) {
        boolean mixesSizes = sendsOneAtATime();
        boolean whole = isNew(appends.element());
        Append last = appends.remove();
        List<Append> parts = new ArrayList<>();
        parts.add(last);
        long size = last.bytes();
        int records = last.records().size();
        boolean named = last.options().producer() != null;
        for (Append next = appends.peek(); next != null && continues(next, last); next = appends.peek()) {
            records += next.records().size();
            boolean needsMoreFrames =
                    named && records > parts.size() + 1 && parts.size() >= Messages.COMBINED_APPENDS_MAX;
            boolean startsRun = named
                    && !mixesSizes
                    && next.records().size() != last.records().size();
            if (size + next.bytes() > batchBytesMax || records > BATCH_RECORDS_MAX || needsMoreFrames || startsRun) {
                break;
            }
            last = appends.remove();
            parts.add(last);
            size += last.bytes();
        }
        bytes -= size;
        noteSent(last);
        return batchOf(parts, named ? NO_SEQUENCE : nextSequence++, whole, nowNanos);
    }

    private void noteSent(Append append) {
        ProducerSequence sent = append.options().producer();
        ProducerSequence known = nextUnsent;
        if (sent == null) {
            return;
        }
        boolean sameProducer = known != null && known.producer() == sent.producer() && known.epoch() == sent.epoch();
        if (!sameProducer) {
            nextUnstored = null;
        }
        if (known == null || !sameProducer || sent.sequence() >= known.sequence()) {
            nextUnsent = sent.next();
        }
    }

    /** Returns whether the conditions of {@code next} hold if {@code previous} is stored directly before it. */
    private boolean continues(Append next, Append previous) {
        AppendOptions before = previous.options();
        long expected = before.expectedOffset() == AppendOptions.ANY_OFFSET
                ? AppendOptions.ANY_OFFSET
                : before.expectedOffset() + previous.records().size();
        return !next.alone()
                && !previous.alone()
                && next.options().fence() == before.fence()
                && next.options().expectedOffset() == expected
                && (before.producer() == null || combinesSequences)
                && isNumberedAfter(next, previous);
    }

    private Batch batchOf(List<Append> parts, long sequence, boolean whole, long createdNanos) {
        List<LogRecord> records = new ArrayList<>(parts.size());
        long size = 0;
        for (Append part : parts) {
            records.addAll(part.records());
            size += part.bytes();
        }
        AppendOptions options = parts.get(0).options().withProxied(identity);
        if (sequence != NO_SEQUENCE) {
            options = options.withProducer(new ProducerSequence(producer, 0, sequence));
        } else if (parts.size() > 1) {

            options = options.withProxied(identity.combining(
                    parts.stream().map(part -> part.records().size()).toList(), whole));
        }
        AppendRequest message = Messages.append(
                        encodes && size >= ENCODED_BYTES_MIN ? encode(records) : records, options)
                .build();
        return new Batch(parts, records.size(), sequence, message, createdNanos);
    }

    /** Returns a request with the parts {@code from} to {@code to} - 1 of one for which the application has named a producer. */
    Batch slice(Batch batch, int from, int to) {
        return batchOf(batch.parts().subList(from, to), NO_SEQUENCE, batch.isWhole(), batch.createdNanos());
    }

    /** Sends the appends of a named producer separately from now on. Used when the proxy is too old to accept them together. */
    void stopCombiningSequences() {
        combinesSequences = false;
    }

    /** Limits later requests to a size that every stream accepts, because the stream's limit may have been lowered. */
    void useSmallBatches() {
        batchBytesMax = Math.min(batchBytesMax, SMALL_BATCH_BYTES);
    }

    /**
     * Encodes and compresses the records for the proxy. Records with txids are left as they are, because their encoding
     * depends on the preceding records.
     */
    private List<LogRecord> encode(List<LogRecord> records) {
        for (LogRecord record : records) {
            if (record.txid() != LogRecord.NO_TXID) {
                return records;
            }
        }
        Codec codec = compression.next();
        EncodedRecords encoded = EncodedRecords.encode(records, codec);
        if (codec != Codec.NONE) {
            compression.onAttempt(encoded.body().codec() == codec);
        }
        return encoded;
    }

    /**
     * Returns the same request with plain records, and disables encoding. Used when the proxy is too old to accept
     * encoded records.
     */
    Batch withoutEncoding(Batch batch) {
        encodes = false;
        return batchOf(batch.parts(), batch.sequence(), batch.isWhole(), batch.createdNanos());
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
