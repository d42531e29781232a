package io.daybook.proxy.kafka.api;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.ResponseHeader;
import org.jspecify.annotations.Nullable;

/**
 * An encoded response: one buffer, into which the buffers of shared record batches are inserted without a copy.
 *
 * @param parts the buffers to send in order, which this object owns
 * @param heldBytes the memory that stays allocated until they are sent
 */
public record ResponseFrame(List<ByteBuf> parts, long heldBytes) {
    // Netty copies a composite buffer that has more components than one system call accepts.
    private static final int COMPONENTS_MAX = 512;

    /** Encodes the response to a request, with its length prefix. A response can be encoded only once. */
    public static ResponseFrame encode(RequestHeader request, AbstractResponse response, ByteBufAllocator allocator) {
        ResponseHeader header = request.toResponseHeader();
        ObjectSerializationCache cache = new ObjectSerializationCache();
        int size = header.data().size(cache, header.headerVersion())
                + response.data().size(cache, request.apiVersion());
        int copiedBytes = Integer.BYTES + size - sharedBytes(response);
        ByteBuf copied = allocator.ioBuffer(copiedBytes, copiedBytes);
        Output output = new Output(copied);
        try {
            output.writeInt(size);
            header.data().write(output, cache, header.headerVersion());
            response.data().write(output, cache, request.apiVersion());
        } catch (RuntimeException failure) {
            output.pieces.forEach(ByteBuf::release);
            copied.release();
            throw failure;
        }
        if (output.pieces.isEmpty()) {
            return new ResponseFrame(List.of(copied.writerIndex(copiedBytes)), copiedBytes);
        }
        output.cut();
        copied.release();
        return new ResponseFrame(join(output.pieces, allocator), copiedBytes + output.pinnedBytes);
    }

    private static int sharedBytes(AbstractResponse response) {
        int bytes = 0;
        if (response instanceof FetchResponse fetch) {
            for (FetchableTopicResponse topic : fetch.data().responses()) {
                for (PartitionData partition : topic.partitions()) {
                    bytes += partition.records() instanceof ResponseRecords records ? records.sharedBytes() : 0;
                }
            }
        }
        return bytes;
    }

    private static List<ByteBuf> join(List<ByteBuf> pieces, ByteBufAllocator allocator) {
        List<ByteBuf> parts = new ArrayList<>();
        for (int from = 0; from < pieces.size(); from += COMPONENTS_MAX) {
            parts.add(allocator
                    .compositeDirectBuffer(COMPONENTS_MAX)
                    .addComponents(true, pieces.subList(from, Math.min(pieces.size(), from + COMPONENTS_MAX))));
        }
        return parts;
    }

    private static final class Output extends ByteBufferAccessor {
        private final ByteBuf copied;
        private final List<ByteBuf> pieces = new ArrayList<>(0);
        // The end of the bytes of the copied buffer that are in the pieces.
        private int cutIndex;
        private @Nullable ByteBuf lastPinned;
        private long pinnedBytes;

        Output(ByteBuf copied) {
            super(copied.nioBuffer(0, copied.capacity()).slice());
            this.copied = copied;
        }

        @Override
        public void writeRecords(BaseRecords records) {
            if (records instanceof ResponseRecords batches) {
                batches.send(buffer(), this::insert);
            } else {
                super.writeRecords(records);
            }
        }

        @SuppressWarnings("ReferenceEquality") // adjacent batches are slices of the same buffer
        private void insert(ByteBuf shared) {
            cut();
            pieces.add(shared);
            ByteBuf whole = shared;
            while (whole.unwrap() != null) {
                whole = whole.unwrap();
            }
            pinnedBytes += whole == lastPinned ? 0 : whole.capacity();
            lastPinned = whole;
        }

        void cut() {
            int end = buffer().position();
            pieces.add(copied.retainedSlice(cutIndex, end - cutIndex));
            cutIndex = end;
        }
    }
}
