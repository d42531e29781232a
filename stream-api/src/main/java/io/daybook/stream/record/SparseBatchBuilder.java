package io.daybook.stream.record;

import io.daybook.stream.Codec;
import io.daybook.stream.StoredBatch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Repacks selected records of consecutive batches into sparse batches that cover the same offsets. The results are heap
 * arrays, so they need not be closed. Not thread-safe.
 */
public final class SparseBatchBuilder {
    /** An estimate for the length, attributes and differences of a record. */
    private static final int PREFIX_BYTES = 8;

    /** A selected record, of which {@code length} bytes are in {@link #contents}. */
    private record Survivor(long offset, long timestamp, long txid, int attributes, int length, BatchHeader source) {}

    private final long seq;
    private final AdaptiveCompression compression;
    private final int targetBytes;
    private final ByteBuf contents = Unpooled.buffer();
    private final ByteBuf plain = Unpooled.buffer();
    private final List<Survivor> survivors = new ArrayList<>();
    private long baseOffset;
    private @Nullable BatchHeader lastSource;

    /**
     * Creates a builder for the batches of segment {@code seq}.
     *
     * @param startOffset the first offset to cover, which must be in the first source batch
     * @param targetBytes the uncompressed size that only a batch of one record exceeds noticeably
     */
    public SparseBatchBuilder(long seq, long startOffset, Codec codec, int targetBytes) {
        this.seq = seq;
        this.baseOffset = startOffset;
        this.compression = new AdaptiveCompression(codec);
        this.targetBytes = targetBytes;
    }

    /** Returns the part of a batch from {@code offset} on, as a sparse batch. */
    public static StoredBatch suffix(StoredBatch batch, long offset) {
        RecordCursor records = RecordCursor.ofVerified(batch);
        SparseBatchBuilder builder =
                new SparseBatchBuilder(records.header().seq(), offset, Codec.LZ4, Integer.MAX_VALUE);
        builder.add(records, record -> true);
        return builder.finish().get(0).stored();
    }

    /** Adds the next source batch, and returns the batches that this has completed. */
    public List<RecordBatch> add(RecordCursor records, Predicate<RecordCursor> keep) {
        BatchHeader source = records.header();
        List<RecordBatch> completed = new ArrayList<>();
        if (source.endOffset() - baseOffset > Integer.MAX_VALUE
                || (lastSource != null && source.maxEventTime() < lastSource.maxEventTime())) {
            completed.addAll(finish());
        }
        while (records.next()) {
            if (records.offset() < baseOffset || !keep.test(records)) {
                continue;
            }
            int length = records.movableLength();
            if (contents.readableBytes() + length + PREFIX_BYTES * survivors.size() > targetBytes
                    || goesBack(records.timestamp(), records.txid())) {
                sealSurvivors(completed);
            }
            survivors.add(new Survivor(
                    records.offset(), records.timestamp(), records.txid(), records.attributes(), length, source));
            records.copyMovable(contents);
        }
        if (goesBack(source.timestamp(), source.lastTxid())) {
            sealSurvivors(completed);
        }
        lastSource = source;
        return completed;
    }

    /**
     * Times and txids can decrease between segments if a restore has lost the records between them, but not within a
     * batch.
     */
    private boolean goesBack(long timestamp, long txid) {
        Survivor last = survivors.isEmpty() ? null : survivors.getLast();
        return last != null && (timestamp < last.timestamp() || txid < last.txid());
    }

    /** Returns the batch for the offsets that no earlier result covers, if there are any. */
    public List<RecordBatch> finish() {
        BatchHeader source = lastSource;
        return source == null || source.endOffset() == baseOffset
                ? List.of()
                : List.of(seal(source, source.endOffset(), source.timestamp(), source.lastTxid()));
    }

    /** Ends the batch at its last record, which tells a reader that it need not look for more. */
    private void sealSurvivors(List<RecordBatch> completed) {
        if (!survivors.isEmpty()) {
            Survivor last = survivors.getLast();
            completed.add(seal(last.source(), last.offset() + 1, last.timestamp(), last.txid()));
        }
    }

    private RecordBatch seal(BatchHeader source, long endOffset, long timestamp, long lastTxid) {
        long firstTxid = survivors.isEmpty() ? lastTxid : survivors.get(0).txid();
        for (Survivor each : survivors) {
            RecordEncoder.writeSparsePrefix(
                    plain,
                    each.attributes(),
                    each.offset() - baseOffset,
                    timestamp - each.timestamp(),
                    source.hasTxids() ? each.txid() - firstTxid : RecordEncoder.NO_TXID_DELTA,
                    each.length());
            plain.writeBytes(contents, each.length());
        }
        int plainLength = plain.readableBytes();
        Codec codec = plainLength == 0 ? Codec.NONE : compression.next();
        byte[] compressed = null;
        if (codec != Codec.NONE) {
            compressed = Compression.compress(codec, plain.array(), plainLength);
            compression.onAttempt(compressed != null);
        }
        Codec used = compressed == null ? Codec.NONE : codec;
        int length = compressed == null ? plainLength : compressed.length;
        int headerLength = RecordFormat.headerBytes(source.eventTimes());
        ByteBuf bytes = Unpooled.wrappedBuffer(new byte[headerLength + length])
                .setBytes(headerLength, compressed == null ? plain.array() : compressed, 0, length);
        BatchHeader header = new BatchHeader(
                false,
                used,
                used.number() | RecordFormat.FLAG_SPARSE | (source.flags() & RecordFormat.FLAG_TXIDS),
                headerLength,
                RecordFormat.crc(bytes, headerLength, length),
                source.streamId(),
                seq,
                source.epoch(),
                baseOffset,
                Math.toIntExact(endOffset - baseOffset),
                length,
                plainLength,
                0,
                timestamp,
                firstTxid,
                lastTxid,
                source.fence(),
                source.maxEventTime(),
                List.of());
        RecordFormat.writeHeader(bytes, header);
        baseOffset = endOffset;
        survivors.clear();
        contents.clear();
        plain.clear();
        return new RecordBatch(header, bytes);
    }
}
