package io.daybook.stream.archive;

import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerEntry;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.ArchiveBlock;
import io.daybook.stream.metadata.proto.ArchiveIndex;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordFormat;
import io.daybook.stream.record.TailState;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;

/**
 * Writes one copy of a segment. It buffers one object, and each call must wait for the previous one. Confined to the
 * archive's loop.
 */
public final class CopyWriter {
    /** Just below 1 MiB, so that a block and its array header fit into the smallest region of the G1 collector. */
    static final int BLOCK_BYTES = (1 << 20) - 64;

    private static final long OBJECT_BYTES =
            Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 16);

    private final Archive archive;
    private final ArchiveIndex.Builder index;
    private final ArchiveBlock.Builder block = ArchiveBlock.newBuilder();
    private final List<byte[]> parts = new ArrayList<>();
    private ByteBuffer buffer;
    private int object;
    private int position = ArchiveFormat.HEADER_BYTES;

    public CopyWriter(Archive archive, StreamId stream, String copy, SegmentDescriptor segment, long head) {
        this.archive = archive;
        this.index = ArchiveIndex.newBuilder()
                .setStreamId(stream.value())
                .setCopy(copy)
                .setSegment(segment)
                .setHead(head)
                .setGeneration(archive.generation());
        this.buffer = ByteBuffer.allocate(
                (int) Math.min(BLOCK_BYTES, segment.getBytes() + Integer.BYTES * (segment.getLastEntry() + 1)));
    }

    /** Adds the next entry, which it borrows. */
    public Promise<Void> add(LedgerEntry entry) {
        ByteBuf payload = entry.payload();
        BatchHeader header = RecordFormat.readHeader(payload);
        if (header.streamId() != index.getStreamId()
                || header.seq() != index.getSegment().getSeq()) {
            throw new StreamException.Corrupt("%s belongs to another stream or segment".formatted(entry), null);
        }
        int length = Integer.BYTES + payload.readableBytes();
        if (buffer.position() > 0 && buffer.position() + length > Math.min(BLOCK_BYTES, buffer.capacity())) {
            endBlock();
        }
        if (length > buffer.capacity()) {
            buffer = ByteBuffer.allocate(length);
        }
        if (buffer.position() == 0) {
            block.clear().setFirstEntry(entry.entryId()).setLedgerLength(entry.length() - payload.readableBytes());
        }
        buffer.putInt(payload.readableBytes()).put(payload.nioBuffer());
        TailState after = TailState.after(header);
        block.setEntries(block.getEntries() + 1)
                .setEndOffset(after.nextOffset())
                .setTimestamp(after.timestamp())
                .setTxid(after.txid())
                .setMaxEventTime(after.maxEventTime());
        return position + BLOCK_BYTES > OBJECT_BYTES && !parts.isEmpty()
                ? putObject()
                : archive.loop().completed(null);
    }

    /**
     * Writes the last object, reads all blocks back, and only then writes the index. {@code pace} is that of
     * {@link Archive#verify}.
     */
    public Promise<Void> finish(LongFunction<Promise<Void>> pace) {
        endBlock();
        ArchiveIndex complete = index.build();
        String key = ArchiveFormat.copyPrefix(new StreamId(index.getStreamId()), index.getCopy()) + ArchiveFormat.INDEX;
        return putObject()
                .thenCompose(written -> archive.verify(complete, pace))
                .thenCompose(verified -> archive.write(key, complete));
    }

    private void endBlock() {
        byte[] content = Arrays.copyOf(buffer.array(), buffer.position());
        buffer.clear();
        parts.add(content);
        index.addBlocks(block.setObject(object)
                .setPosition(position)
                .setLength(content.length)
                .setCrc(ArchiveFormat.crc(content, 0, content.length)));
        position += content.length;
    }

    private Promise<Void> putObject() {
        parts.add(0, ArchiveFormat.header());
        Promise<Void> put = archive.put(ArchiveFormat.dataKey(index, object++), List.copyOf(parts));
        parts.clear();
        position = ArchiveFormat.HEADER_BYTES;
        return put;
    }
}
