package io.daybook.stream.record;

import io.daybook.fuzz.Target;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The fuzz targets for data batches and control batches, with and without compression. */
public final class BatchTargets {
    private static final int DECLARED_PROPERTIES_BYTES = 25;
    private static final BatchStamp STAMP = new BatchStamp(77, 3, 7, 0, false, 10, 0, 0);

    private BatchTargets() {}

    public static List<Target> all() {
        List<byte[]> samples = new ArrayList<>();
        for (Codec codec : Codec.values()) {
            for (boolean applicationTxids : new boolean[] {false, true}) {
                samples.add(toBytes(batch(applicationTxids).seal(STAMP, codec)));
                SparseBatchBuilder sparse = new SparseBatchBuilder(3, 5, codec, 1 << 10);
                sparse.add(
                        RecordCursor.of(new StoredBatch(5, 12, samples.getLast())), record -> record.offset() % 3 > 0);
                samples.add(toBytes(sparse.finish().get(0)));
            }
            OpenBatch timed = new OpenBatch(ByteBufAllocator.DEFAULT, 5, false, true, false, 256);
            timedRecords().forEach(timed::add);
            samples.add(toBytes(timed.seal(new BatchStamp(77, 3, 7, 0, false, 10, 0, 0, 4), codec)));
        }
        for (ControlRecord control : List.of(
                new ControlRecord.SegmentStart(77, 3, 7, new TailState(5, 6, 7, 8), List.of()),
                new ControlRecord.SegmentEnd(9, 4L, 50L),
                new ControlRecord.Noop(),
                new ControlRecord.Snapshot(List.of()),
                new ControlRecord.Seal(9),
                new ControlRecord.Fence(3))) {
            samples.add(toBytes(ControlRecord.encode(control, 9, STAMP, ByteBufAllocator.DEFAULT)));
        }
        return List.of(
                Target.of("batch", BatchTargets::read, StreamException.Corrupt.class, samples)
                        .orRefusedWith(StreamException.Unsupported.class)
                        .sealedBy(BatchTargets::seal)
                        .allocatingUpTo(2L * RecordFormat.BODY_BYTES_MAX),
                Target.of("encoded-records", BatchTargets::check, StreamException.Invalid.class, encoded())
                        .orRefusedWith(StreamException.TooLarge.class)
                        .allocatingUpTo(2L * RecordFormat.BODY_BYTES_MAX));
    }

    /**
     * Returns seed inputs, each consisting of the properties that a client declares for an encoded body, and that body.
     */
    private static List<byte[]> encoded() {
        List<byte[]> samples = new ArrayList<>();
        for (Codec codec : Codec.values()) {
            for (List<LogRecord> records : List.of(records(false), records(true), timedRecords())) {
                EncodedBody body = EncodedRecords.encode(records, codec).body();
                samples.add(ByteBuffer.allocate(DECLARED_PROPERTIES_BYTES + body.bytes().length)
                        .put((byte) body.codec().number())
                        .putInt(body.count())
                        .putInt(body.plainLength())
                        .putLong(body.firstTxid())
                        .putLong(body.lastTxid())
                        .put(body.bytes())
                        .array());
            }
        }
        return samples;
    }

    private static void check(byte[] input) {
        if (input.length < DECLARED_PROPERTIES_BYTES) {
            return;
        }
        ByteBuffer claim = ByteBuffer.wrap(input);
        Codec codec = Codec.values()[Math.floorMod(claim.get(), Codec.values().length)];
        int count = claim.getInt();
        int plainLength = claim.getInt();
        long firstTxid = claim.getLong();
        long lastTxid = claim.getLong();
        byte[] bytes = Arrays.copyOfRange(input, DECLARED_PROPERTIES_BYTES, input.length);
        int crc = RecordFormat.crc(Unpooled.wrappedBuffer(bytes), 0, bytes.length);
        EncodedRecords records = EncodedRecords.checked(
                new EncodedBody(codec, bytes, crc, count, plainLength, firstTxid, lastTxid), 1 << 20);
        long content = 0;
        for (LogRecord record : records) {
            // Every record that passed validation must be readable.
            content += record.contentBytes();
        }
        if (content != records.contentBytes()) {
            throw new AssertionError("%d bytes of %d".formatted(content, records.contentBytes()));
        }
    }

    private static OpenBatch batch(boolean applicationTxids) {
        OpenBatch open = new OpenBatch(ByteBufAllocator.DEFAULT, 5, applicationTxids, false, 256);
        records(applicationTxids).forEach(open::add);
        return open;
    }

    private static List<LogRecord> records(boolean applicationTxids) {
        List<LogRecord> records = new ArrayList<>();
        byte[] word = {'w', 'o', 'r', 'd'};
        for (int i = 0; i < 12; i++) {
            LogRecord record = i % 4 == 3 ? LogRecord.tombstone(word) : LogRecord.of("text ".repeat(5));
            record = i % 3 == 1 ? record.withKey(word).withHeader(new RecordHeader(word, word)) : record;
            records.add(applicationTxids ? record.withTxid(i * 200L) : record);
        }
        return records;
    }

    private static List<LogRecord> timedRecords() {
        return records(false).stream()
                .map(record -> record.key() == null
                        ? record.withEventTime(1_700_000_000_000L)
                        : record.withHeader(RecordHeader.withoutValue(new byte[] {'n'})))
                .toList();
    }

    private static byte[] toBytes(RecordBatch batch) {
        ByteBuf frame = batch.frame();
        byte[] bytes = new byte[frame.readableBytes()];
        frame.readBytes(bytes);
        frame.release();
        batch.close();
        return bytes;
    }

    private static void read(byte[] input) {
        ByteBuf entry = Unpooled.buffer(input.length + 1).writeBytes(input);
        try (RecordBatch batch = RecordBatch.parse(entry)) {
            BatchHeader header = batch.header();
            if (header.control()) {
                batch.control();
                return;
            }
            List<ReadRecord> records = batch.records(header.baseOffset());
            if (header.sparse() ? records.size() > header.recordCount() : records.size() != header.recordCount()) {
                throw new AssertionError("%d records of %d".formatted(records.size(), header.recordCount()));
            }
        } finally {
            if (entry.refCnt() != 0) {
                throw new AssertionError("an entry was not released");
            }
        }
    }

    /** Repairs both checksums and the body length, so that a mutated input gets past those checks. */
    private static byte[] seal(byte[] input) {
        ByteBuf entry = Unpooled.wrappedBuffer(input);
        if (input.length >= RecordFormat.HEADER_BYTES) {
            int headerLength = entry.getUnsignedShort(RecordFormat.AT_HEADER_LENGTH);
            if (headerLength >= 16 && headerLength <= input.length) {
                entry.setInt(52, input.length - headerLength);
                entry.setInt(12, RecordFormat.crc(entry, headerLength, input.length - headerLength));
                entry.setInt(RecordFormat.AT_HEADER_CRC, RecordFormat.headerCrc(entry, headerLength));
            }
        }
        return input;
    }
}
