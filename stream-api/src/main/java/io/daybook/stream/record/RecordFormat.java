package io.daybook.stream.record;

import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.BatchHeader.ProducerFrame;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The constants of batch format versions 1 and 2, and the encoding and decoding of the header. The format is described
 * in docs/internals/formats/batch.md.
 */
public final class RecordFormat {
    /** The size of a version 1 header without producer frames. */
    public static final int HEADER_BYTES = 100;
    /** The maximum size of a body after decompression. */
    public static final int BODY_BYTES_MAX = 16 << 20;

    static final int MAGIC = 0x4459;
    static final int VERSION_PLAIN = 1;
    static final int VERSION_EVENT_TIMES = 2;
    static final int KIND_DATA = 0;
    static final int KIND_CONTROL = 1;
    static final int KIND_SPARSE = 2;
    /** The size of one producer frame in the header. */
    public static final int FRAME_BYTES = 28;

    public static final int FRAMES_MAX = 2048;

    static final int FLAG_CODEC = 0b111;
    static final int FLAG_TXIDS = 1 << 3;

    static final int FLAG_PRODUCERS_SINCE_SNAPSHOT = 1 << 5;
    static final int FLAG_KAFKA_BODY = 1 << 6;
    static final int FLAGS_RESERVED = 1 << 4 | 1 << 7;
    static final int FLAG_SINGLES = 1 << 8;
    static final int FLAG_PER_RECORD = 1 << 9;
    static final int FLAG_APPEND_ENDS = 1 << 10;
    static final int FLAG_APPEND_CONTINUES = 1 << 11;

    /** Stands for {@link #KIND_SPARSE} in a decoded header. It is beyond the stored flags. */
    static final int FLAG_SPARSE = 1 << 16;

    static final int ATTR_KEY = 1;
    static final int ATTR_HEADERS = 1 << 1;
    static final int ATTR_TOMBSTONE = 1 << 2;
    static final int ATTR_EVENT_TIME = 1 << 3;
    static final int ATTR_NULL_HEADER_VALUES = 1 << 4;

    static final int AT_FLAGS = 4;
    static final int AT_HEADER_LENGTH = 6;
    static final int AT_HEADER_CRC = 8;
    static final int AT_SEQ = 24;
    static final int AT_SNAPSHOT_ENTRY = 60;
    static final int AT_MAX_EVENT_TIME = 100;

    private RecordFormat() {}

    /** Returns the size of the header without producer frames, in version 2 if {@code eventTimes} is true. */
    public static int headerBytes(boolean eventTimes) {
        return eventTimes ? HEADER_BYTES + Long.BYTES : HEADER_BYTES;
    }

    /** Returns whether {@code record} has an event time or a null header value, which version 1 cannot store. */
    public static boolean needsEventTimes(LogRecord record) {
        return record.eventTime() != LogRecord.NO_EVENT_TIME || record.hasNullHeaderValue();
    }

    /** Returns the failure of an append that needs version 2 to a stream that has version 1. */
    public static StreamException noEventTimes(String stream) {
        return new StreamException.Invalid(
                "stream %s was created without event times, so it accepts neither event times nor null header values; remove them, or create a stream with event times"
                        .formatted(stream));
    }

    /** Returns whether a record may have these attributes, in version 2 if {@code eventTimes} is true. */
    static boolean validAttributes(int attrs, boolean eventTimes) {
        return attrs < ATTR_EVENT_TIME
                || eventTimes
                        && attrs < ATTR_NULL_HEADER_VALUES << 1
                        && (attrs & (ATTR_HEADERS | ATTR_NULL_HEADER_VALUES)) != ATTR_NULL_HEADER_VALUES;
    }

    /** Returns whether a batch that a reader has verified is {@linkplain BatchHeader#sparse sparse}. */
    public static boolean isSparse(StoredBatch batch) {
        return batch.bytes()[3] == KIND_SPARSE;
    }

    /** Decodes and validates the header, including the body length. Does not read the body. Borrows {@code entry}. */
    public static BatchHeader readHeader(ByteBuf entry) {
        int size = entry.readableBytes();
        int at = entry.readerIndex();
        corruptUnless(size >= 12, "a batch of %s bytes, which is shorter than a header", size);
        corruptUnless(entry.getUnsignedShort(at) == MAGIC, "an entry that does not start with the batch magic number");
        int headerLength = entry.getUnsignedShort(at + AT_HEADER_LENGTH);
        corruptUnless(
                headerLength >= 16 && headerLength <= size,
                "a batch header of %s bytes in an entry of %s",
                headerLength,
                size);
        corruptUnless(
                entry.getInt(at + AT_HEADER_CRC) == headerCrc(entry, headerLength),
                "a batch header whose checksum does not match");
        int version = entry.getUnsignedByte(at + 2);
        boolean eventTimes = version == VERSION_EVENT_TIMES;
        unsupportedUnless(
                version == VERSION_PLAIN || eventTimes,
                "a batch of format version %s; this version reads 1 and 2",
                version);
        int fixedBytes = headerBytes(eventTimes);
        corruptUnless(headerLength >= fixedBytes, "a batch header of %s bytes", headerLength);
        int kind = entry.getUnsignedByte(at + 3);
        unsupportedUnless(kind <= KIND_SPARSE, "a batch of kind %s", kind);
        int flags = entry.getUnsignedShort(at + AT_FLAGS);
        unsupportedUnless((flags & FLAGS_RESERVED) == 0, "a batch with reserved flags %s", flags);
        int codec = flags & FLAG_CODEC;
        unsupportedUnless(codec < CODECS.length, "a batch with codec %s", codec);
        int frameCount = entry.getUnsignedShort(at + 96);
        corruptUnless(
                frameCount <= FRAMES_MAX && headerLength == fixedBytes + FRAME_BYTES * frameCount,
                "a batch header of %s bytes with %s producer frames",
                headerLength,
                frameCount);
        corruptUnless(entry.getUnsignedShort(at + 98) == 0, "a batch with reserved bytes in use");
        long maxEventTime = eventTimes ? entry.getLong(at + AT_MAX_EVENT_TIME) : LogRecord.NO_EVENT_TIME;
        corruptUnless(!eventTimes || maxEventTime >= 0, "a batch with a negative event time");
        BatchHeader header = new BatchHeader(
                kind == KIND_CONTROL,
                CODECS[codec],
                kind == KIND_SPARSE ? flags | FLAG_SPARSE : flags,
                headerLength,
                entry.getInt(at + 12),
                entry.getLong(at + 16),
                entry.getLong(at + AT_SEQ),
                entry.getLong(at + 32),
                entry.getLong(at + 40),
                entry.getInt(at + 48),
                entry.getInt(at + 52),
                entry.getInt(at + 56),
                entry.getInt(at + AT_SNAPSHOT_ENTRY),
                entry.getLong(at + 64),
                entry.getLong(at + 72),
                entry.getLong(at + 80),
                entry.getLong(at + 88),
                maxEventTime,
                frames(entry, at + fixedBytes, frameCount));
        check(header, size);
        return header;
    }

    /**
     * Writes the header and its checksum at the reader index of {@code to}, where space must be reserved. The buffer is
     * borrowed, and must not be shared with another thread.
     */
    static void writeHeader(ByteBuf to, BatchHeader header) {
        ByteBuffer bytes = to.internalNioBuffer(to.readerIndex(), header.headerLength());
        int at = bytes.position();
        bytes.putShort(at, (short) MAGIC);
        bytes.put(at + 2, (byte) (header.eventTimes() ? VERSION_EVENT_TIMES : VERSION_PLAIN));
        bytes.put(at + 3, (byte) (header.control() ? KIND_CONTROL : header.sparse() ? KIND_SPARSE : KIND_DATA));
        bytes.putShort(at + AT_FLAGS, (short) header.flags());
        bytes.putShort(at + AT_HEADER_LENGTH, (short) header.headerLength());
        bytes.putInt(at + 12, header.bodyCrc());
        bytes.putLong(at + 16, header.streamId());
        bytes.putLong(at + AT_SEQ, header.seq());
        bytes.putLong(at + 32, header.epoch());
        bytes.putLong(at + 40, header.baseOffset());
        bytes.putInt(at + 48, header.recordCount());
        bytes.putInt(at + 52, header.bodyLength());
        bytes.putInt(at + 56, header.bodyLengthUncompressed());
        bytes.putInt(at + AT_SNAPSHOT_ENTRY, header.snapshotEntry());
        bytes.putLong(at + 64, header.timestamp());
        bytes.putLong(at + 72, header.firstTxid());
        bytes.putLong(at + 80, header.lastTxid());
        bytes.putLong(at + 88, header.fence());
        bytes.putShort(at + 96, (short) header.frames().size());
        bytes.putShort(at + 98, (short) 0);
        if (header.eventTimes()) {
            bytes.putLong(at + AT_MAX_EVENT_TIME, header.maxEventTime());
        }
        int frameAt = at + headerBytes(header.eventTimes());
        for (ProducerFrame frame : header.frames()) {
            bytes.putLong(frameAt, frame.producerId());
            bytes.putInt(frameAt + 8, frame.producerEpoch());
            bytes.putLong(frameAt + 12, frame.sequence());
            bytes.putInt(frameAt + 20, frame.firstRecordIndex());
            bytes.putInt(frameAt + 24, frame.recordCount());
            frameAt += FRAME_BYTES;
        }
        bytes.putInt(at + AT_HEADER_CRC, 0);
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        bytes.putInt(at + AT_HEADER_CRC, (int) crc.getValue());
    }

    /** Computes the CRC32C of the header, treating its checksum field as zero. */
    static int headerCrc(ByteBuf entry, int headerLength) {
        CRC32C crc = new CRC32C();
        ByteBuffer bytes = entry.nioBuffer(entry.readerIndex(), headerLength);
        crc.update(bytes.slice(0, AT_HEADER_CRC));
        crc.update(ZERO, 0, ZERO.length);
        crc.update(bytes.slice(AT_HEADER_CRC + 4, headerLength - AT_HEADER_CRC - 4));
        return (int) crc.getValue();
    }

    static int crc(ByteBuf bytes, int index, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.nioBuffer(index, length));
        return (int) crc.getValue();
    }

    /** Computes a CRC32C without allocating. Uses the buffer's internal NIO view, so the buffer must not be shared. */
    static int crcOfUnshared(ByteBuf bytes, int index, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.internalNioBuffer(index, length));
        return (int) crc.getValue();
    }

    private static void check(BatchHeader header, int size) {
        corruptUnless(header.streamId() != 0, "a batch without a stream id");
        corruptUnless(
                header.bodyLength() >= 0 && header.bodyLength() == size - header.headerLength(),
                "a batch that declares a body of %s bytes in an entry of %s",
                header.bodyLength(),
                size);
        int plain = header.bodyLengthUncompressed();
        corruptUnless(plain >= 0 && plain <= BODY_BYTES_MAX, "a batch body of %s bytes", plain);
        corruptUnless(
                !header.hasKafkaBody()
                        || (header.eventTimes()
                                && !header.control()
                                && !header.hasTxids()
                                && header.codec() == Codec.NONE
                                && header.bodyLength() > KafkaBody.RECORDS_INDEX),
                "a Kafka body in a batch that cannot have one");
        corruptUnless(
                header.codec() != Codec.NONE || header.hasKafkaBody() || plain == header.bodyLength(),
                "an uncompressed body whose stored and uncompressed lengths differ");
        corruptUnless(
                header.seq() >= 0 && header.epoch() >= 0 && header.snapshotEntry() >= 0 && header.fence() >= 0,
                "a batch with negative numbers");
        corruptUnless(
                header.baseOffset() >= 0 && header.baseOffset() <= Long.MAX_VALUE - Integer.MAX_VALUE,
                "a batch at offset %s",
                header.baseOffset());
        if (header.control()) {
            corruptUnless(
                    header.recordCount() == 0 && header.frames().isEmpty() && !header.hasTxids() && plain >= 1,
                    "a control batch with records");
        } else {
            // A record takes at least two bytes.
            corruptUnless(
                    header.recordCount() >= 1 && (header.sparse() || header.recordCount() <= plain / 2),
                    "%s records in %s bytes",
                    header.recordCount(),
                    plain);
            corruptUnless(
                    !header.sparse() || (header.frames().isEmpty() && !header.hasKafkaBody()),
                    "a sparse batch with producer frames or a Kafka body");
            corruptUnless(header.firstTxid() <= header.lastTxid(), "transaction ids that decrease");
            corruptUnless(!header.hasTxids() || header.firstTxid() >= 0, "a negative transaction id");
        }
        int nextRecordIndex = 0;
        for (ProducerFrame frame : header.frames()) {
            corruptUnless(
                    frame.firstRecordIndex() >= nextRecordIndex
                            && frame.recordCount() >= 1
                            && frame.recordCount() <= header.recordCount() - frame.firstRecordIndex(),
                    "producer frames that overlap or reach past the records");
            nextRecordIndex = frame.firstRecordIndex() + frame.recordCount();
        }
    }

    private static List<ProducerFrame> frames(ByteBuf entry, int at, int count) {
        if (count == 0) {
            return List.of();
        }
        List<ProducerFrame> frames = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int frame = at + FRAME_BYTES * i;
            frames.add(new ProducerFrame(
                    entry.getLong(frame),
                    entry.getInt(frame + 8),
                    entry.getLong(frame + 12),
                    entry.getInt(frame + 20),
                    entry.getInt(frame + 24)));
        }
        return frames;
    }

    static void corruptUnless(boolean ok, String format, Object... values) {
        if (!ok) {
            throw new StreamException.Corrupt("cannot use " + format.formatted(values), null);
        }
    }

    static void unsupportedUnless(boolean ok, String format, Object... values) {
        if (!ok) {
            throw new StreamException.Unsupported("cannot use " + format.formatted(values), null);
        }
    }

    // Indexed by the codec number in the flags.
    private static final Codec[] CODECS = Codec.values();
    private static final byte[] ZERO = new byte[4];
}
