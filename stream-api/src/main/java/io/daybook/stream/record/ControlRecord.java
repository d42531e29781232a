package io.daybook.stream.record;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnsafeByteOperations;
import io.daybook.stream.Codec;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.proto.FenceBody;
import io.daybook.stream.record.proto.NoopBody;
import io.daybook.stream.record.proto.ProducerEntry;
import io.daybook.stream.record.proto.ReplacementLabel;
import io.daybook.stream.record.proto.SealBody;
import io.daybook.stream.record.proto.SegmentEndBody;
import io.daybook.stream.record.proto.SegmentOrigin;
import io.daybook.stream.record.proto.SegmentStartBody;
import io.daybook.stream.record.proto.SnapshotBody;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The content of a control batch. A control batch carries stream state instead of records, and uses no offsets. */
public sealed interface ControlRecord {

    /** Returns the type byte that precedes the encoded message. */
    int type();

    /**
     * The first entry of every segment. It records the state that the segment continues from, so that the chain of
     * segments can be rebuilt from the ledgers alone.
     *
     * @param origin the default instance if an earlier release wrote the segment
     * @param replacement the default instance, unless the ledger replaces other segments
     */
    record SegmentStart(
            long streamId,
            long seq,
            long epoch,
            TailState from,
            List<ProducerEntry> producers,
            SegmentOrigin origin,
            ReplacementLabel replacement)
            implements ControlRecord {
        public SegmentStart {
            producers = List.copyOf(producers);
        }

        public SegmentStart(long streamId, long seq, long epoch, TailState from, List<ProducerEntry> producers) {
            this(
                    streamId,
                    seq,
                    epoch,
                    from,
                    producers,
                    SegmentOrigin.getDefaultInstance(),
                    ReplacementLabel.getDefaultInstance());
        }

        @Override
        public int type() {
            return 1;
        }
    }

    /** The last entry of a segment. It names the next segment, if that is known. */
    record SegmentEnd(
            long endOffset,
            @Nullable Long nextSeq,
            @Nullable Long nextLedgerId) implements ControlRecord {
        @Override
        public int type() {
            return 2;
        }
    }

    /** An entry without content, written to advance the last add confirmed (LAC). */
    record Noop() implements ControlRecord {
        @Override
        public int type() {
            return 3;
        }
    }

    /** A snapshot of the state of all idempotent producers. */
    record Snapshot(List<ProducerEntry> producers) implements ControlRecord {
        public Snapshot {
            producers = List.copyOf(producers);
        }

        @Override
        public int type() {
            return 4;
        }
    }

    /** The last entry of a sealed stream. */
    record Seal(long sealedOffset) implements ControlRecord {
        @Override
        public int type() {
            return 5;
        }
    }

    /** Raises the application's fencing token. */
    record Fence(long value) implements ControlRecord {
        @Override
        public int type() {
            return 6;
        }
    }

    /** A type from a later version. Readers skip it, and recovery fails on it. */
    record Unknown(int type) implements ControlRecord {}

    /** Encodes a control batch at {@code nextOffset}. Its last transaction id stays {@code stamp.txid()}. */
    static RecordBatch encode(ControlRecord control, long nextOffset, BatchStamp stamp, ByteBufAllocator allocator) {
        byte[] message = message(control).toByteArray();
        int bodyLength = 1 + message.length;
        int headerLength = RecordFormat.headerBytes(stamp.eventTimes());
        ByteBuf bytes = allocator.directBuffer(headerLength + bodyLength);
        bytes.writeZero(headerLength).writeByte(control.type()).writeBytes(message);
        BatchHeader header = new BatchHeader(
                true,
                Codec.NONE,
                stamp.flags(),
                headerLength,
                RecordFormat.crc(bytes, headerLength, bodyLength),
                stamp.streamId(),
                stamp.seq(),
                stamp.epoch(),
                nextOffset,
                0,
                bodyLength,
                bodyLength,
                stamp.snapshotEntry(),
                stamp.timestamp(),
                stamp.txid(),
                stamp.txid(),
                stamp.fence(),
                stamp.maxEventTime(),
                List.of());
        RecordFormat.writeHeader(bytes, header);
        return new RecordBatch(header, bytes);
    }

    /** Decodes the body of a control batch. Borrows {@code body} and reads it to its end. */
    static ControlRecord decode(ByteBuf body) {
        int type = body.readUnsignedByte();
        ByteString message = UnsafeByteOperations.unsafeWrap(ByteBufUtil.getBytes(body));
        try {
            switch (type) {
                case 1: {
                    SegmentStartBody b = SegmentStartBody.parseFrom(message);
                    return new SegmentStart(
                            b.getStreamId(),
                            b.getSeq(),
                            b.getEpoch(),
                            new TailState(
                                    b.getStartOffset(),
                                    b.getTimestamp(),
                                    b.getTxid(),
                                    b.getFence(),
                                    b.getMaxEventTime()),
                            b.getProducersList(),
                            b.getOrigin(),
                            b.getReplacement());
                }
                case 2: {
                    SegmentEndBody b = SegmentEndBody.parseFrom(message);
                    return new SegmentEnd(
                            b.getEndOffset(),
                            b.hasNextSeq() ? b.getNextSeq() : null,
                            b.hasNextLedgerId() ? b.getNextLedgerId() : null);
                }
                case 3:
                    NoopBody.parseFrom(message);
                    return new Noop();
                case 4:
                    return new Snapshot(SnapshotBody.parseFrom(message).getProducersList());
                case 5:
                    return new Seal(SealBody.parseFrom(message).getSealedOffset());
                case 6:
                    return new Fence(FenceBody.parseFrom(message).getValue());
                default:
                    return new Unknown(type);
            }
        } catch (InvalidProtocolBufferException malformed) {
            throw new StreamException.Corrupt(
                    "cannot use a control batch of type " + type + " whose message is malformed", malformed);
        }
    }

    private static MessageLite message(ControlRecord control) {
        if (control instanceof SegmentStart s) {
            SegmentStartBody.Builder body = SegmentStartBody.newBuilder();
            if (s.origin().getSerializedSize() > 0) {
                body.setOrigin(s.origin());
            }
            if (s.replacement().getVersion() > 0) {
                body.setReplacement(s.replacement());
            }
            return body.setStreamId(s.streamId())
                    .setSeq(s.seq())
                    .setEpoch(s.epoch())
                    .setStartOffset(s.from().nextOffset())
                    .setTimestamp(s.from().timestamp())
                    .setTxid(s.from().txid())
                    .setFence(s.from().fence())
                    .setMaxEventTime(s.from().maxEventTime())
                    .addAllProducers(s.producers())
                    .build();
        }
        if (control instanceof SegmentEnd e) {
            SegmentEndBody.Builder body = SegmentEndBody.newBuilder().setEndOffset(e.endOffset());
            if (e.nextSeq() != null && e.nextLedgerId() != null) {
                body.setNextSeq(e.nextSeq()).setNextLedgerId(e.nextLedgerId());
            }
            return body.build();
        }
        if (control instanceof Snapshot s) {
            return SnapshotBody.newBuilder().addAllProducers(s.producers()).build();
        }
        if (control instanceof Seal s) {
            return SealBody.newBuilder().setSealedOffset(s.sealedOffset()).build();
        }
        if (control instanceof Fence f) {
            return FenceBody.newBuilder().setValue(f.value()).build();
        }
        if (control instanceof Noop) {
            return NoopBody.getDefaultInstance();
        }
        throw new IllegalArgumentException("a control batch of unknown type " + control.type() + " cannot be written");
    }
}
