package io.daybook.proxy.kafka.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.proxy.kafka.server.Disconnect.Reason;
import io.daybook.proxy.service.ServiceLimits;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * Splits a large Produce request, while it arrives, into one request for each batch. The whole request is therefore
 * never in memory, and a slow sender holds only one batch. {@link MergedProduceResponse} joins the results.
 *
 * <p>Kafka's parser needs a complete request, so this class parses the fields around the batches itself. Each step
 * names the bytes that it needs and the step that follows them.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class ProduceSplitter {
    /** The largest Produce request, which is the default of a Kafka broker's {@code socket.request.max.bytes}. */
    static final int REQUEST_BYTES_MAX = 100 << 20;

    private static final int FIRST_FLEXIBLE_VERSION = 9;
    private static final int FIRST_TOPIC_ID_VERSION = 13;

    /**
     * A part of a request. The last part has no topics, and each other part has one partition.
     *
     * @param data the body without the batch
     * @param batchBytes the size of the batch, which is next in the input and which the caller must consume
     * @param refusal why the batch was skipped, or null
     */
    record Part(
            RequestHeader header,
            ProduceRequestData data,
            int batchBytes,
            @Nullable String refusal) {
        boolean isLast() {
            return data.topicData().isEmpty();
        }

        ParsedRequest toRequest(ByteBuffer batch) {
            for (TopicProduceData topic : data.topicData()) {
                topic.partitionData().get(0).setRecords(MemoryRecords.readableRecords(batch));
            }
            return new ParsedRequest(header, new ProduceRequest(data, header.apiVersion()));
        }
    }

    private final int size;
    private final long batchBytesMax;
    private final AnnouncedApis apis;
    // The fields that all parts share, and those that the parts of the current topic share.
    private final ProduceRequestData common = new ProduceRequestData();
    private final TopicProduceData topic = new TopicProduceData();
    private short version;
    private int correlationId;
    private String clientId = "";
    private int topicsLeft;
    private int partitionsLeft;
    private int unclaimedBytes;
    private int fields;

    // The current step. Without a field, it skips its bytes.
    private int missingBytes;
    private byte @Nullable [] field;
    private Runnable nextStep = this::readHeader;
    private @Nullable Part found;

    /**
     * @param size the value of the request's size field, which has been consumed
     * @param batchBytesMax the size above which a batch is skipped
     */
    ProduceSplitter(int size, long batchBytesMax, AnnouncedApis apis) {
        this.size = size;
        this.unclaimedBytes = size;
        this.batchBytesMax = batchBytesMax;
        this.apis = apis;
    }

    /**
     * Reads up to the next part, or returns null if more input is needed. Borrows {@code input}, which may be empty.
     *
     * @throws Disconnect if the request is malformed, is not supported, or is not a Produce request
     */
    @Nullable
    Part poll(ByteBuf input) {
        while (found == null) {
            int length = Math.min(missingBytes, input.readableBytes());
            if (field == null) {
                input.skipBytes(length);
            } else {
                input.readBytes(field, field.length - missingBytes, length);
            }
            missingBytes -= length;
            if (missingBytes > 0) {
                return null;
            }
            nextStep.run();
        }
        Part part = found;
        found = null;
        return part;
    }

    private void readHeader() {
        read(Short.BYTES + Short.BYTES + Integer.BYTES + Short.BYTES, header -> {
            if (header.getShort() != ApiKeys.PRODUCE.id) {
                throw new Disconnect(
                        Reason.OVERSIZED,
                        "a request has %d bytes, but only Produce requests may have more than %d"
                                .formatted(size, ServiceLimits.REQUEST_BYTES_MAX));
            }
            version = header.getShort();
            correlationId = header.getInt();
            readText(header.getShort(), id -> {
                clientId = Objects.requireNonNullElse(id, "");
                if (!apis.serves(ApiKeys.PRODUCE, version)) {
                    throw ParsedRequest.notSupported(clientId, ApiKeys.PRODUCE.id, version);
                }
                skipTaggedFields(this::readBody);
            });
        });
    }

    private void readBody() {
        readString(transactionalId -> read(Short.BYTES + Integer.BYTES, body -> {
            common.setTransactionalId(transactionalId).setAcks(body.getShort()).setTimeoutMs(body.getInt());
            readLength(count -> {
                topicsLeft = count;
                readTopic();
            });
        }));
    }

    private void readTopic() {
        check(topicsLeft >= 0, "the list of topics is null");
        if (topicsLeft-- == 0) {
            skipTaggedFields(() -> skip(unclaimedBytes, () -> emit(common, 0, null)));
        } else if (version >= FIRST_TOPIC_ID_VERSION) {
            read(2 * Long.BYTES, id -> {
                topic.setTopicId(new Uuid(id.getLong(), id.getLong()));
                readPartitions();
            });
        } else {
            readString(name -> {
                check(name != null, "a topic has no name");
                topic.setName(name);
                readPartitions();
            });
        }
    }

    private void readPartitions() {
        readLength(count -> {
            check(count >= 0, "a list of partitions is null");
            partitionsLeft = count;
            readPartition();
        });
    }

    private void readPartition() {
        if (partitionsLeft-- == 0) {
            skipTaggedFields(this::readTopic);
        } else {
            read(Integer.BYTES, index -> readLength(length -> onBatch(index.getInt(), Math.max(0, length))));
        }
    }

    private void onBatch(int partition, int length) {
        ProduceRequestData data = common.duplicate();
        data.topicData()
                .add(topic.duplicate().setPartitionData(List.of(new PartitionProduceData().setIndex(partition))));
        if (length <= batchBytesMax) {
            claim(length);
            emit(data, length, null);
            skipTaggedFields(this::readPartition);
        } else {
            String refusal = "a batch has %d bytes, but the proxy's memory allows %d; ".formatted(length, batchBytesMax)
                    + "send smaller batches, or raise the proxy's heap and its setting 'memory'";
            emit(data, 0, refusal);
            skip(length, () -> skipTaggedFields(this::readPartition));
        }
    }

    private void emit(ProduceRequestData data, int batchBytes, @Nullable String refusal) {
        found = new Part(
                new RequestHeader(ApiKeys.PRODUCE, version, clientId, correlationId), data, batchBytes, refusal);
    }

    private void skipTaggedFields(Runnable then) {
        if (version >= FIRST_FLEXIBLE_VERSION) {
            readVarint(count -> skipTaggedFields(count, then));
        } else {
            then.run();
        }
    }

    private void skipTaggedFields(int count, Runnable then) {
        if (count == 0) {
            then.run();
        } else {
            readVarint(tag -> readVarint(length -> skip(length, () -> skipTaggedFields(count - 1, then))));
        }
    }

    private void readString(Consumer<@Nullable String> then) {
        if (version >= FIRST_FLEXIBLE_VERSION) {
            readLength(length -> readText(length, then));
        } else {
            read(Short.BYTES, length -> readText(length.getShort(), then));
        }
    }

    private void readText(int length, Consumer<@Nullable String> then) {
        check(length <= Short.MAX_VALUE, "a string is too long");
        read(
                Math.max(0, length),
                text -> then.accept(length < 0 ? null : UTF_8.decode(text).toString()));
    }

    /** Reads the length of an array or a batch, which is negative for null. */
    private void readLength(IntConsumer then) {
        if (version >= FIRST_FLEXIBLE_VERSION) {
            readVarint(value -> then.accept(value - 1));
        } else {
            read(Integer.BYTES, length -> then.accept(length.getInt()));
        }
    }

    private void readVarint(IntConsumer then) {
        FieldCounter.checkCount(++fields);
        readVarintByte(0, 0, then);
    }

    private void readVarintByte(long lowBits, int shift, IntConsumer then) {
        byte[] next = new byte[1];
        expect(1, next, () -> {
            long value = lowBits | ((next[0] & 0x7fL) << shift);
            check(shift < Integer.SIZE && value <= Integer.MAX_VALUE, "a varint is too large");
            if (next[0] < 0) {
                readVarintByte(value, shift + 7, then);
            } else {
                then.accept((int) value);
            }
        });
    }

    private void read(int length, Consumer<ByteBuffer> then) {
        FieldCounter.checkCount(++fields);
        byte[] bytes = new byte[length];
        expect(length, bytes, () -> then.accept(ByteBuffer.wrap(bytes)));
    }

    private void skip(int length, Runnable then) {
        expect(length, null, then);
    }

    private void expect(int length, byte @Nullable [] target, Runnable then) {
        claim(length);
        missingBytes = length;
        field = target;
        nextStep = then;
    }

    private void claim(int length) {
        check(length <= unclaimedBytes, "a field extends past the end of the request");
        unclaimedBytes -= length;
    }

    private void check(boolean condition, String problem) {
        if (!condition) {
            throw new Disconnect(
                    Reason.MALFORMED, "cannot parse a request for Produce version %d: %s".formatted(version, problem));
        }
    }
}
