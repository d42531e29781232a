package io.daybook.proxy.client;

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
import java.util.concurrent.CompletableFuture;

/** Appends that wait to be sent, and the requests that are made of them: small ones travel together, and each request has the number after that of the one before. For one thread. */
final class WaitingAppends {
    private static final int TOGETHER_BYTES_MAX = 128 << 10;
    private static final int TOGETHER_RECORDS = 10_000;
    private static final int ENCODED_BYTES_MIN = 1 << 10; // less is no work for a proxy

    private final Codec codec;
    private final long togetherBytes; // several appends in a request have no more
    private final Entropy entropy = new SecureEntropy();
    private final ArrayDeque<Append> appends = new ArrayDeque<>();
    private long bytes; // of all
    private long producer = entropy.nextLong();
    private long sequence; // of the next request
    private boolean encodes = true; // records, so that the proxy need not

    /** @param stream how it is kept */
    WaitingAppends(StreamConfig stream) {
        this.codec = stream.codec();
        // records grow by their lengths
        this.togetherBytes = Math.min(TOGETHER_BYTES_MAX, stream.batchSizeMax().bytes() / 2);
    }

    /** @param alone whether it must have a request for itself */
    record Append(
            List<LogRecord> records,
            AppendOptions options,
            long bytes,
            boolean alone,
            CompletableFuture<AppendResult> answer) {}

    /**
     * A request, which is sent until it is answered.
     *
     * @param number ours, or −1 where the caller numbers its appends
     */
    record Sent(List<Append> parts, long number, AppendRequest message) {}

    void add(Append append) {
        appends.add(append);
        bytes += append.bytes();
    }

    boolean isEmpty() {
        return appends.isEmpty();
    }

    /** Whether to wait for more would make no larger request. */
    boolean fillRequest() {
        return bytes >= togetherBytes;
    }

    /** A request of what waits longest, with what may travel with it. */
    Sent next() {
        List<Append> parts = new ArrayList<>();
        List<LogRecord> records = new ArrayList<>();
        long size = 0;
        while (!appends.isEmpty()) {
            Append next = appends.element();
            boolean first = parts.isEmpty();
            if (!first && (next.alone() || size + next.bytes() > togetherBytes || records.size() > TOGETHER_RECORDS)) {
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
        long number = options.producer() != null ? -1 : sequence++;
        AppendRequest message = Messages.append(
                        encodes && size >= ENCODED_BYTES_MIN ? encoded(records) : records,
                        number < 0 ? options : options.withProducer(new ProducerSequence(producer, 0, number)))
                .build();
        return new Sent(parts, number, message);
    }

    /** As the stream will have them, so that the proxy need not encode and compress; those with txids depend on each other, and are left as they are. */
    private List<LogRecord> encoded(List<LogRecord> records) {
        return records.stream().allMatch(record -> record.txid() == LogRecord.NO_TXID)
                ? EncodedRecords.encode(records, codec)
                : records;
    }

    /** The same request with plain records, which all are from now on. */
    Sent decoded(Sent request) {
        encodes = false;
        AppendRequest.Builder next = request.message().toBuilder().clearEncoded();
        request.parts().forEach(part -> part.records().forEach(record -> next.addRecords(Messages.of(record))));
        return new Sent(request.parts(), request.number(), next.build());
    }

    /** Puts {@code all} before what waits. */
    void putBack(List<Append> all) {
        for (int i = all.size() - 1; i >= 0; i--) {
            appends.addFirst(all.get(i));
            bytes += all.get(i).bytes();
        }
    }

    /** The next request gets {@code number}: the stream has taken none with this or a later one. */
    void numberFrom(long number) {
        sequence = number;
    }

    /** Begins to count anew, as another producer: nobody can tell which of the numbers before the stream has taken. */
    void renumber() {
        producer = entropy.nextLong();
        sequence = 0;
    }

    List<Append> removeAll() {
        List<Append> all = List.copyOf(appends);
        appends.clear();
        bytes = 0;
        return all;
    }
}
