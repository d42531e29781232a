package io.daybook.proxy.kafka.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Encodes requests with their size fields, also such that no stock client sends. */
final class RawRequests {
    private RawRequests() {}

    static RequestHeader header(ApiKeys key, int version, int correlationId) {
        return new RequestHeader(key, (short) version, "test-client", correlationId);
    }

    static byte[] frame(ApiMessage body, int version, int correlationId) {
        RequestHeader header = header(ApiKeys.forId(body.apiKey()), version, correlationId);
        ByteBuffer bytes = RequestUtils.serialize(header.data(), header.headerVersion(), body, (short) version);
        return ByteBuffer.allocate(4 + bytes.remaining())
                .putInt(bytes.remaining())
                .put(bytes)
                .array();
    }

    /** Returns a request with a header of version 1, the client id {@code c} and any body. */
    static byte[] frame(int apiKey, int version, byte[] body) {
        return ByteBuffer.allocate(15 + body.length)
                .putInt(11 + body.length)
                .putShort((short) apiKey)
                .putShort((short) version)
                .putInt(7)
                .putShort((short) 1)
                .put((byte) 'c')
                .put(body)
                .array();
    }

    static byte[] ints(int... values) {
        ByteBuffer bytes = ByteBuffer.allocate(4 * values.length);
        bytes.asIntBuffer().put(values);
        return bytes.array();
    }

    static byte[] metadata(int correlationId) {
        return frame(new MetadataRequestData(), 9, correlationId);
    }

    static byte[] produce(int correlationId, byte[] records) {
        ProduceRequestData data = new ProduceRequestData();
        data.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName("t")
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setRecords(MemoryRecords.readableRecords(ByteBuffer.wrap(records))))));
        return frame(data, 9, correlationId);
    }

    static byte[] handshake(String mechanism) {
        return frame(new SaslHandshakeRequestData().setMechanism(mechanism), 1, 0);
    }

    static byte[] handshakeForBareToken(String mechanism) {
        return frame(new SaslHandshakeRequestData().setMechanism(mechanism), 0, 0);
    }

    static byte[] bareToken(String message) {
        byte[] bytes = message.getBytes(UTF_8);
        return ByteBuffer.allocate(4 + bytes.length)
                .putInt(bytes.length)
                .put(bytes)
                .array();
    }

    static byte[] authenticate(String message) {
        return frame(new SaslAuthenticateRequestData().setAuthBytes(message.getBytes(UTF_8)), 2, 0);
    }
}
