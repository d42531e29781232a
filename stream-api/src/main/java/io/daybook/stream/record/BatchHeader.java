package io.daybook.stream.record;

import io.daybook.base.Internal;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import java.util.List;

/**
 * The validated header of a batch, including its producer frames.
 *
 * @param control true for a control batch, which has no records
 * @param codec the compression of the body
 * @param flags the 16 flag bits as stored, and one more for {@link #sparse}
 * @param headerLength the number of bytes before the body
 * @param bodyCrc the CRC32C of the stored body
 * @param streamId the id of the stream
 * @param seq the sequence number of the segment
 * @param epoch the epoch of the owner that wrote the batch
 * @param baseOffset the first offset that the batch covers; in a control batch, the next offset
 * @param recordCount the number of records, or of offsets in a sparse batch; 0 in a control batch
 * @param bodyLength the size of the stored body in bytes
 * @param bodyLengthUncompressed the size of the body after decompression
 * @param snapshotEntry the entry id of the latest producer snapshot in this ledger
 * @param timestamp the timestamp of all records, or that of the last offset in a sparse batch, in milliseconds since
 *     the epoch
 * @param firstTxid the transaction id of the first record
 * @param lastTxid the transaction id of the last record; in a control batch, that of the preceding record
 * @param fence the application's fence value after this batch
 * @param maxEventTime the largest event time in this and all earlier batches, where a record without one counts with
 *     its timestamp; {@link LogRecord#NO_EVENT_TIME} in format version 1
 * @param frames the producer of each range of records, in record order
 * @hidden
 */
@Internal
public record BatchHeader(
        boolean control,
        Codec codec,
        int flags,
        int headerLength,
        int bodyCrc,
        long streamId,
        long seq,
        long epoch,
        long baseOffset,
        int recordCount,
        int bodyLength,
        int bodyLengthUncompressed,
        int snapshotEntry,
        long timestamp,
        long firstTxid,
        long lastTxid,
        long fence,
        long maxEventTime,
        List<ProducerFrame> frames) {

    public BatchHeader {
        frames = List.copyOf(frames);
    }

    /** Creates a header of format version 1. */
    public BatchHeader(
            boolean control,
            Codec codec,
            int flags,
            int headerLength,
            int bodyCrc,
            long streamId,
            long seq,
            long epoch,
            long baseOffset,
            int recordCount,
            int bodyLength,
            int bodyLengthUncompressed,
            int snapshotEntry,
            long timestamp,
            long firstTxid,
            long lastTxid,
            long fence,
            List<ProducerFrame> frames) {
        this(
                control,
                codec,
                flags,
                headerLength,
                bodyCrc,
                streamId,
                seq,
                epoch,
                baseOffset,
                recordCount,
                bodyLength,
                bodyLengthUncompressed,
                snapshotEntry,
                timestamp,
                firstTxid,
                lastTxid,
                fence,
                LogRecord.NO_EVENT_TIME,
                frames);
    }

    /** Returns the offset after the last record. */
    public long endOffset() {
        return baseOffset + recordCount;
    }

    /** Returns whether the batch has format version 2, whose records may have event times and null header values. */
    public boolean eventTimes() {
        return maxEventTime != LogRecord.NO_EVENT_TIME;
    }

    /** Returns whether the records have transaction ids that the application assigned. */
    public boolean hasTxids() {
        return (flags & RecordFormat.FLAG_TXIDS) != 0;
    }

    /** Returns whether the body is a {@link KafkaBody}. */
    public boolean hasKafkaBody() {
        return (flags & RecordFormat.FLAG_KAFKA_BODY) != 0;
    }

    /** Returns the header for the same records in another form. */
    BatchHeader withBody(Codec nextCodec, boolean kafkaBody, int crc, int length) {
        int others = flags & ~(RecordFormat.FLAG_CODEC | RecordFormat.FLAG_KAFKA_BODY);
        return new BatchHeader(
                control,
                nextCodec,
                others | nextCodec.number() | (kafkaBody ? RecordFormat.FLAG_KAFKA_BODY : 0),
                headerLength,
                crc,
                streamId,
                seq,
                epoch,
                baseOffset,
                recordCount,
                length,
                bodyLengthUncompressed,
                snapshotEntry,
                timestamp,
                firstTxid,
                lastTxid,
                fence,
                maxEventTime,
                frames);
    }

    /** Returns whether the batch covers {@link #recordCount} offsets, of which any number have no record. */
    public boolean sparse() {
        return (flags & RecordFormat.FLAG_SPARSE) != 0;
    }

    /** Returns whether any batch after {@link #snapshotEntry}, up to and including this one, has producer frames. */
    public boolean producersSinceSnapshot() {
        return (flags & RecordFormat.FLAG_PRODUCERS_SINCE_SNAPSHOT) != 0;
    }

    /**
     * Returns whether each record of a frame is a separate append request, with consecutive sequence numbers. If false,
     * each frame is one request.
     */
    public boolean singles() {
        return (flags & RecordFormat.FLAG_SINGLES) != 0;
    }

    /** Returns whether the producers of the frames number their records instead of their appends. */
    public boolean perRecord() {
        return singles() && (flags & RecordFormat.FLAG_PER_RECORD) != 0;
    }

    /**
     * A range of records in a batch that one idempotent producer appended.
     *
     * @param producerId the id of the producer
     * @param producerEpoch the epoch of the producer
     * @param sequence the sequence number of the frame's first append request
     * @param firstRecordIndex the index of the frame's first record within the batch
     * @param recordCount the number of records in the frame
     * @hidden
     */
    public record ProducerFrame(
            long producerId, int producerEpoch, long sequence, int firstRecordIndex, int recordCount) {}
}
