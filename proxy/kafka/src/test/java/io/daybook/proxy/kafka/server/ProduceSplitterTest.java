package io.daybook.proxy.kafka.server;

import static io.daybook.proxy.kafka.server.EmbeddedConnections.BUDGET_BYTES;
import static io.daybook.proxy.kafka.server.EmbeddedConnections.received;
import static io.daybook.proxy.kafka.server.EmbeddedConnections.send;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.kafka.server.EmbeddedConnections.Call;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.service.ServiceLimits;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ProduceSplitterTest {
    private static final int[] MANY_BATCHES =
            IntStream.range(0, 45).map(i -> i < 3 ? i : 200_000).toArray();

    private final EmbeddedConnections port = new EmbeddedConnections(Authenticator.DISABLED);
    private final EmbeddedChannel channel = port.connect();

    @AfterEach
    void releasesEverything() {
        port.close();
        assertThat(port.requests.used()).isZero();
        assertThat(port.responses.used()).isZero();
    }

    private static TopicProduceData topic(int number, int... batchSizes) {
        TopicProduceData topic = new TopicProduceData().setName("t" + number).setTopicId(new Uuid(7, number));
        for (int index = 0; index < batchSizes.length; index++) {
            byte[] batch = new byte[batchSizes[index]];
            Arrays.fill(batch, (byte) index);
            topic.partitionData()
                    .add(new PartitionProduceData()
                            .setIndex(index)
                            .setRecords(MemoryRecords.readableRecords(ByteBuffer.wrap(batch))));
        }
        return topic;
    }

    private static byte[] request(int version, int acks, TopicProduceData... topics) {
        ProduceRequestData data = new ProduceRequestData().setAcks((short) acks).setTimeoutMs(1_234);
        data.topicData().addAll(List.of(topics));
        return RawRequests.frame(data, version, 5);
    }

    /** Fails each part with the same error, and returns the partitions that the handler has received. */
    private List<PartitionProduceData> serveParts() {
        List<PartitionProduceData> served = new ArrayList<>();
        while (!port.calls.isEmpty()) {
            assertThat(port.requests.used()).isLessThanOrEqualTo(BUDGET_BYTES);
            Call call = port.calls.remove(0);
            ProduceRequest part = call.request().message(ProduceRequest.class);
            assertThat(part.timeout()).isEqualTo(1_234);
            part.data().topicData().forEach(topic -> served.addAll(topic.partitionData()));
            call.response().complete(part.getErrorResponse(Errors.NOT_LEADER_OR_FOLLOWER.exception()));
            port.runTasks();
        }
        return served;
    }

    private ProduceResponse onlyResponse(int version) {
        List<ByteBuffer> responses = received(channel);
        assertThat(responses).hasSize(1);
        return (ProduceResponse)
                AbstractResponse.parseResponse(responses.get(0), RawRequests.header(ApiKeys.PRODUCE, version, 5));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 8, 9, 13})
    void servesARequestThatIsLargerThanTheBudget(int version) {
        TopicProduceData first = topic(1, 300, 0);
        TopicProduceData second = topic(2, MANY_BATCHES);
        if (version >= 9) {
            first.unknownTaggedFields().add(new RawTaggedField(500, new byte[200]));
        }
        byte[] request = request(version, -1, first, topic(3), second);
        for (int at = 0; at < 1_000; at++) {
            send(channel, new byte[] {request[at]});
        }
        send(channel, Arrays.copyOfRange(request, 1_000, request.length));

        List<PartitionProduceData> served = serveParts();
        assertThat(served.subList(0, 2)).isEqualTo(first.partitionData());
        assertThat(served.subList(2, served.size())).isEqualTo(second.partitionData());
        assertThat(onlyResponse(version).data().responses())
                .extracting(topic -> topic.partitionResponses().size())
                .containsExactly(2, MANY_BATCHES.length);
        send(channel, RawRequests.metadata(6));
        assertThat(port.calls).hasSize(1);
    }

    @Test
    void refusesOnlyTheBatchThatExceedsTheMemory() {
        send(channel, request(9, 1, topic(1, 10, ServiceLimits.REQUEST_BYTES_MAX + 1, 10)));

        assertThat(serveParts()).extracting(PartitionProduceData::index).containsExactly(0, 2);
        assertThat(onlyResponse(9).errorCounts()).containsEntry(Errors.MESSAGE_TOO_LARGE, 1);
        assertThat(port.log).singleElement().asString().contains("raise the proxy's heap");
    }

    @Test
    void servesTheOtherPartitionsBeforeAFailureWithoutAcksClosesTheConnection() {
        send(channel, request(9, 0, topic(1, MANY_BATCHES)));
        port.calls.get(0).response().completeExceptionally(Errors.NOT_LEADER_OR_FOLLOWER.exception());

        assertThat(serveParts()).hasSize(MANY_BATCHES.length);
        assertThat(received(channel)).isEmpty();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void throttlesOnlyAfterTheWholeRequest() {
        Duration pause = KafkaConnection.IDLE_TIMEOUT.plusSeconds(5);
        send(channel, request(9, 1, topic(1, MANY_BATCHES)));
        port.calls.get(0).request().connection().throttle(pause);
        send(channel, RawRequests.metadata(6));

        assertThat(serveParts()).hasSize(MANY_BATCHES.length);
        assertThat(onlyResponse(9).throttleTimeMs()).isEqualTo(pause.toMillis());
        port.pass(pause.minusSeconds(1));
        assertThat(port.calls).isEmpty();
        assertThat(channel.config().isAutoRead()).isFalse();
        port.pass(Duration.ofSeconds(1));
        assertThat(port.calls).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 1})
    void servesAClientThatLeftWhileThrottledOnlyIfItWillNotRetry(int acks) {
        Duration pause = Duration.ofSeconds(40);
        send(channel, request(9, acks, topic(1, 10)));
        port.calls.get(0).request().connection().throttle(pause);
        assertThat(serveParts()).hasSize(1);
        send(channel, request(9, acks, topic(1, 10)));
        send(channel, request(9, acks, topic(1, MANY_BATCHES)));
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        port.pass(pause);

        assertThat(serveParts()).hasSize(acks == 0 ? 1 + MANY_BATCHES.length : 0);
        assertThat(channel.isOpen()).isFalse();
        assertThat(port.log).isEmpty();
        assertThat(port.metric("daybook.proxy.kafka.throttled")).isOne();
    }

    @Test
    void keepsTheConnectionWhileTheLastBatchIsSlowToStore() {
        send(channel, request(8, 1, topic(1, ServiceLimits.REQUEST_BYTES_MAX)));
        port.pass(ServiceLimits.REQUEST_TIMEOUT.plusSeconds(2));

        assertThat(port.calls).hasSize(1);
        assertThat(channel.isOpen()).isTrue();
    }

    @Test
    void chargesTheRecordErrorsOfAnUnfinishedRequest() {
        send(channel, request(9, 1, topic(1, MANY_BATCHES)));
        Call first = port.calls.get(0);
        ProduceResponse refusal =
                first.request().message(ProduceRequest.class).getErrorResponse(0, Errors.INVALID_RECORD.exception());
        refusal.data()
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0)
                .setRecordErrors(Collections.nCopies(1_000, new BatchIndexAndErrorMessage()));
        first.response().complete(refusal);
        port.runTasks();

        assertThat(port.responses.used()).isPositive();
    }

    @ParameterizedTest
    @CsvSource({"68, true", "0, false"})
    void letsOnlyRequestsWithRealBatchesAddToAnOverdraft(int batchBytes, boolean served) {
        byte[] request = request(
                9,
                1,
                IntStream.range(0, 500).mapToObj(i -> topic(i, batchBytes)).toArray(TopicProduceData[]::new));
        send(channel, Arrays.copyOf(request, request.length - 1));
        try (Reservation others = port.requests.newReservation()) {
            others.resize(2 * BUDGET_BYTES);
            send(channel, new byte[] {request[request.length - 1]});
        }

        assertThat(port.calls).hasSize(served ? 1 : 0);
        assertThat(port.metric("daybook.proxy.kafka.disconnects", "reason", "overloaded"))
                .isEqualTo(served ? 0 : 1);
    }

    @Test
    void closesTheConnectionOfAStalledSender() {
        send(channel, Arrays.copyOf(request(9, 1, topic(1, MANY_BATCHES)), 300_000));
        assertThat(serveParts()).hasSize(4);

        port.pass(ServiceLimits.REQUEST_TIMEOUT.plusSeconds(1));
        assertThat(channel.isOpen()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 9})
    void survivesCorruptedRequests(int version) {
        Random random = new Random(1);
        for (int i = 0; i < 200; i++) {
            byte[] request = request(version, 1, topic(1, 2, 2), topic(2, 2));
            ByteBuffer.wrap(request)
                    .putInt(ProduceSplitter.REQUEST_BYTES_MAX)
                    .putInt(4 + random.nextInt(request.length - 8), random.nextInt());
            send(port.connect(), request);
        }
        assertThat(port.metric("daybook.proxy.kafka.disconnects", "reason", "malformed"))
                .isPositive();
        assertThat(port.metric("daybook.proxy.kafka.disconnects", "reason", "failed"))
                .isZero();
    }
}
