package io.daybook.proxy.kafka.produce;

import io.daybook.base.seam.HostPort;
import io.daybook.proxy.server.ProxyProcess;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.requests.RequestHeader;

/** Sends Produce requests over one connection, for the cases that a stock producer does not create on demand. */
final class ProduceClient implements AutoCloseable {
    private static final short VERSION = 9;

    private final Socket socket;
    private final ArrayDeque<RequestHeader> unanswered = new ArrayDeque<>();
    private int correlationId;

    ProduceClient(ProxyProcess proxy) throws IOException {
        HostPort address = proxy.kafkaAddress().orElseThrow();
        this.socket = new Socket(address.host(), address.port());
        socket.setSoTimeout(60_000);
    }

    /** Returns a request with acks=all for one partition. */
    static ProduceRequestData request(String topic, int partition, MemoryRecords records) {
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(List.of(
                                new PartitionProduceData().setIndex(partition).setRecords(records))));
        return request;
    }

    void send(ProduceRequestData request) throws IOException {
        send(request, VERSION);
    }

    void send(ProduceRequestData request, short version) throws IOException {
        RequestHeader header = new RequestHeader(ApiKeys.PRODUCE, version, "test", correlationId++);
        ByteBuffer body = new ProduceRequest(request, version).serializeWithHeader(header);
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + body.remaining());
        socket.getOutputStream().write(frame.putInt(body.remaining()).put(body).array());
        if (request.acks() != 0) {
            unanswered.add(header);
        }
    }

    /** Returns the next response's result for its only partition. */
    PartitionProduceResponse receive() throws IOException {
        return receiveAll().get(0);
    }

    /** Returns the next response's results for the partitions of its only topic. */
    List<PartitionProduceResponse> receiveAll() throws IOException {
        return receiveResponse().data().responses().iterator().next().partitionResponses();
    }

    ProduceResponse receiveResponse() throws IOException {
        DataInputStream input = new DataInputStream(socket.getInputStream());
        ByteBuffer frame = ByteBuffer.wrap(input.readNBytes(input.readInt()));
        return (ProduceResponse) AbstractResponse.parseResponse(frame, unanswered.remove());
    }

    PartitionProduceResponse call(ProduceRequestData request) throws IOException {
        send(request);
        return receive();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
