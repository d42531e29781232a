package io.daybook.proxy.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.Daybook;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/**
 * The group records are the format of Kafka's coordinator, which is not a public API. When the library is upgraded, this
 * test shows that stored groups still load, and are still looked for in the same streams.
 */
final class GoldenGroupRecordsTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @Test
    void loadsTheGroupsThatTheFirstReleaseStored() throws Exception {
        try (KafkaProxies proxies = new KafkaProxies()) {
            try (Daybook daybook = GroupClients.connect(proxies)) {
                daybook.create(ORDERS.topic());
                store(daybook, "groups-4.3.1.txt");
            }
            proxies.start(KafkaProxies.CONFIG);

            try (GroupClients clients = new GroupClients(proxies)) {
                assertThat(clients.offsets("manual")).isEqualTo(Map.of(ORDERS, 11L));
                assertThat(clients.offsets("classic")).isEqualTo(Map.of(ORDERS, 22L));
                assertThat(clients.offsets("consumer")).isEqualTo(Map.of(ORDERS, 33L));
                assertStable(clients.describe("classic"), GroupType.CLASSIC, "billing");
                assertStable(clients.describe("consumer"), GroupType.CONSUMER, "audit");
            }
            assertThat(proxies.first().metrics().series())
                    .filteredOn(series -> series.name().startsWith("daybook.proxy.kafka.groups."))
                    .as("the loads, and the loaded streams")
                    .extracting(Metrics.Series::value)
                    .containsExactly(2L, 2L);
        }
    }

    private static void assertStable(ConsumerGroupDescription group, GroupType type, String client) {
        assertThat(group.type()).isEqualTo(type);
        assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
        assertThat(group.members()).singleElement().satisfies(member -> {
            assertThat(member.clientId()).isEqualTo(client);
            assertThat(member.assignment().topicPartitions()).containsExactly(ORDERS);
        });
    }

    private static void store(Daybook daybook, String resource) throws IOException {
        Uuid id = Topic.idOf(daybook.open(ORDERS.topic()).id());
        HexFormat hex = HexFormat.of();
        String topicId = hex.toHexDigits(id.getMostSignificantBits()) + hex.toHexDigits(id.getLeastSignificantBits());
        Map<String, List<LogRecord>> streams = new TreeMap<>();
        try (InputStream in = GoldenGroupRecordsTest.class.getResourceAsStream(resource)) {
            new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.replace("TOPIC_ID", topicId).split(" ", -1))
                    .forEach(fields -> streams.computeIfAbsent(fields[0], absent -> new ArrayList<>())
                            .add(LogRecord.read(hex.parseHex(fields[1]), List.of(), hex.parseHex(fields[2]))));
        }
        streams.forEach((name, records) -> {
            LogStream stream =
                    Awaiting.real(daybook.namespace().systemStreams().openOrCreate(name, StreamConfig.DEFAULT));
            StreamWriter writer = Awaiting.real(stream.openWriter(WriterOptions.ORDERED));
            Awaiting.real(writer.append(records, AppendOptions.DEFAULT));
            Awaiting.real(writer.close());
        });
    }
}
