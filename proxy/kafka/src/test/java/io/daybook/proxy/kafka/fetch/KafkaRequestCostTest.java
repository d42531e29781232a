package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.RequestCosts;
import io.daybook.namespace.RequestCosts.Request;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the metadata operations of Kafka requests are few, and do not grow with the cluster. */
class KafkaRequestCostTest {

    @ParameterizedTest
    @Tag("extended")
    @ValueSource(ints = {1, 100})
    void costsTheSameAtAnySize(int size) throws Exception {
        try (KafkaProxies proxies = new KafkaProxies()) {
            // The first proxy runs the janitor, whose work grows with every sample. It serves no request, and is not
            // counted.
            Awaiting.real(
                    new ProxyCalls().drain(proxies.start(ProxyConfig.DEFAULT).url(), false));
            ProxyProcess proxy = proxies.start(KafkaProxies.CONFIG);
            RequestCosts costs = new RequestCosts(() -> proxy.metrics().series().stream()
                    .filter(series -> series.name().equals(RequestCosts.METRIC))
                    .mapToLong(Metrics.Series::value)
                    .sum());
            try (Admin admin = proxies.admin();
                    WireClient client = new WireClient(proxy)) {
                admin.createTopics(IntStream.rangeClosed(0, size)
                                .mapToObj(i -> new NewTopic("t" + i, i == 0 ? size : 1, (short) -1))
                                .toList())
                        .all()
                        .get();
                measureRecords(costs, client, size);
                measureAdministration(costs, admin);
                measureMembership(costs, client);
                costs.assertFree(
                        "init producer id",
                        i -> call(client, new InitProducerIdRequestData().setTransactionalId(null), 2));
                AtomicLong head = new AtomicLong();
                costs.assertAtMost(
                        27,
                        "delete records",
                        i -> client.produce("t0", 1),
                        i -> assertThat(client.deleteRecords("t0", head.incrementAndGet())
                                        .lowWatermark())
                                .isEqualTo(head.get()));
            }
        }
    }

    private static void measureRecords(RequestCosts costs, WireClient client, int partitions) throws Exception {
        costs.assertFree("produce", i -> client.produce("t0", 1));
        costs.assertFree(
                "fetch",
                i -> assertThat(WireClient.offsets(client.fetch("t0", 1))).contains(1L));
        costs.assertFree(
                "latest offset",
                i -> assertThat(client.listOffset("t0", -1).offset()).isPositive());
        costs.assertFree(
                "earliest offset",
                i -> assertThat(client.listOffset("t0", -2).offset()).isZero());
        costs.assertFree(
                "offset by time",
                i -> assertThat(client.listOffset("t0", 1).offset()).isZero());
        FetchRequestData poll =
                WireClient.fetchOf("t0", client.listOffset("t0", -1).offset());
        for (int i = 1; i < partitions; i++) {
            poll.topics()
                    .get(0)
                    .partitions()
                    .add(new FetchPartition().setPartition(i).setPartitionMaxBytes(1 << 20));
        }
        costs.assertFree("empty fetch", i -> assertThat(client.fetch(poll)).hasSize(partitions));
    }

    private static void measureMembership(RequestCosts costs, WireClient client) throws Exception {
        JoinGroupRequestData join = new JoinGroupRequestData()
                .setGroupId("g")
                .setProtocolType("test")
                .setSessionTimeoutMs(60_000)
                .setRebalanceTimeoutMs(60_000);
        join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("test"));
        costs.assertFree("find coordinator, join, sync and heartbeat", i -> {
            call(client, new FindCoordinatorRequestData().setKey("g"), 2);
            JoinGroupResponseData joined = (JoinGroupResponseData) call(client, join, 3);
            join.setMemberId(joined.memberId());
            call(
                    client,
                    new SyncGroupRequestData()
                            .setGroupId("g")
                            .setMemberId(joined.memberId())
                            .setGenerationId(joined.generationId()),
                    2);
            call(
                    client,
                    new HeartbeatRequestData()
                            .setGroupId("g")
                            .setMemberId(joined.memberId())
                            .setGenerationId(joined.generationId()),
                    2);
        });
    }

    private static ApiMessage call(WireClient client, ApiMessage request, int version) throws IOException {
        client.send(request, version);
        AbstractResponse response = client.receive();
        assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
        return response.data();
    }

    private static void measureAdministration(RequestCosts costs, Admin admin) throws Exception {
        costs.assertFree(
                "describe topic",
                i -> admin.describeTopics(List.of("t0")).allTopicNames().get());
        costs.assertFree("list topics", i -> admin.listTopics().names().get());
        TopicPartition partition = new TopicPartition("t0", 0);
        costs.assertFree(
                "commit",
                i -> admin.alterConsumerGroupOffsets("g", Map.of(partition, new OffsetAndMetadata(i)))
                        .all()
                        .get());
        costs.assertFree(
                "fetch offsets", i -> admin.listConsumerGroupOffsets("g").all().get());
        Request create = i -> admin.createTopics(List.of(new NewTopic("new-" + i, 1, (short) -1)))
                .all()
                .get();
        costs.assertAtMost(7, "create topic", create);
        costs.assertAtMost(
                6,
                "delete topic",
                create,
                i -> admin.deleteTopics(List.of("new-" + i)).all().get());
    }
}
