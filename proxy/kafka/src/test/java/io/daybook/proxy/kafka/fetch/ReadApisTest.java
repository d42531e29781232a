package io.daybook.proxy.kafka.fetch;

import static io.daybook.proxy.kafka.fetch.WireClient.fetchOf;
import static io.daybook.proxy.kafka.fetch.WireClient.offsets;
import static io.daybook.proxy.kafka.fetch.WireClient.partition;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.SilentRelay;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads streams that the proxy or a direct writer owns. */
class ReadApisTest {
    private static final KafkaProxies PROXIES = KafkaProxies.shared();
    private static final int LONG_WAIT_MILLIS = 60_000;

    private static Namespace direct;

    private final String topic = KafkaProxies.uniqueName();
    private final WireClient client = new WireClient(PROXIES.first());

    private final WireClient producer = new WireClient(PROXIES.first());

    ReadApisTest() throws IOException {}

    @BeforeAll
    static void connect() {
        direct = Namespaces.connect(SharedCluster.uri().toString(), PROXIES.namespace())
                .join();
    }

    @AfterAll
    static void disconnect() {

        direct.close();
    }

    @AfterEach
    void closeClient() throws IOException {
        client.close();
        producer.close();
    }

    private static StreamWriter create(Namespace namespace, String name) {
        return create(namespace, name, false);
    }

    private static StreamWriter create(Namespace namespace, String name, boolean eventTimes) {
        namespace
                .create(name, namespace.defaults().join().withEventTimes(eventTimes))
                .join();
        return namespace.openWriter(name).join();
    }

    /** Creates a stream and appends one batch through the proxy, which then owns the stream. */
    private void createWith(String name, int count) throws IOException {
        direct.create(name).join();
        producer.produce(name, count);
    }

    /** Appends one batch of records with 100 bytes each. */
    private static void append(StreamWriter writer, int count) {
        writer.append(Collections.nCopies(count, LogRecord.of(new byte[100])), AppendOptions.DEFAULT)
                .join();
    }

    private static Errors error(PartitionData partition) {
        return Errors.forCode(partition.errorCode());
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(10)).untilAsserted(assertion);
    }

    @Test
    void deliversKeysHeadersAndEventTimesToTheStockConsumer() {
        List<LogRecord> written = List.of(
                LogRecord.of("value")
                        .withKey(new byte[0])
                        .withEventTime(5_000)
                        .withHeader(RecordHeader.of("h", ""))
                        .withHeader(RecordHeader.withoutValue("h".getBytes(UTF_8))),
                LogRecord.tombstone("key".getBytes(UTF_8)).withEventTime(1_000));
        create(direct, topic, true).append(written, AppendOptions.DEFAULT).join();
        List<ConsumerRecord<String, String>> read = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer =
                PROXIES.consumer(Map.of("auto.offset.reset", "earliest", "fetch.max.wait.ms", 20))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            await().pollInSameThread().until(() -> {
                consumer.poll(Duration.ofSeconds(5)).forEach(read::add);
                return read.size() == 2;
            });
        }
        assertThat(read).extracting(ConsumerRecord::key).containsExactly("", "key");
        assertThat(read).extracting(ConsumerRecord::value).containsExactly("value", null);
        assertThat(read).extracting(ConsumerRecord::timestamp).containsExactly(5_000L, 1_000L);
        assertThat(read.get(0).timestampType()).isEqualTo(TimestampType.CREATE_TIME);
        assertThat(read.get(0).headers()).extracting(header -> header.value()).containsExactly(new byte[0], null);
    }

    @Test
    void servesEveryVersionFromTheMiddleOfABatch() throws IOException {
        createWith(topic, 3);
        for (int version = 4; version <= 12; version++) {
            client.send(fetchOf(topic, 1), version);
            PartitionData result = client.receiveFetch().get(0);
            assertThat(offsets(result)).containsExactly(1L, 2L);
            assertThat(result.highWatermark()).isEqualTo(3);
            assertThat(result.lastStableOffset()).isEqualTo(3);
        }
    }

    @Test
    void listsOffsetBehindManyPartitionsThatFail() throws IOException {
        createWith(topic, 3);
        // The topic has only partition 0, which comes last. There are more partitions than concurrent lookups.
        List<Integer> partitions =
                IntStream.range(0, 200).map(i -> 199 - i).boxed().toList();

        List<ListOffsetsPartitionResponse> results =
                client.listOffsets(topic, partitions, ListOffsetsRequest.LATEST_TIMESTAMP);

        assertThat(results)
                .extracting(ListOffsetsPartitionResponse::partitionIndex)
                .isEqualTo(partitions);
        assertThat(results.subList(0, 199))
                .extracting(result -> Errors.forCode(result.errorCode()))
                .containsOnly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(results.get(199).offset()).isEqualTo(3);
    }

    @Test
    void waitsAtTheTailForMinBytes() throws IOException {
        direct.create(topic).join();
        PartitionData empty = client.fetch(topic, 0);
        assertThat(empty.records()).isNotNull();
        assertThat(empty.highWatermark()).isZero();

        client.send(fetchOf(topic, 0).setMaxWaitMs(LONG_WAIT_MILLIS).setMinBytes(500), 12);
        client.send(fetchOf(topic, 6).setMaxWaitMs(LONG_WAIT_MILLIS), 12);
        producer.produce(topic, 1);
        producer.produce(topic, 5);
        assertThat(offsets(client.receiveFetch().get(0))).hasSize(6);
        producer.produce(topic, 1);
        assertThat(offsets(client.receiveFetch().get(0))).containsExactly(6L);
    }

    @Test
    void sendsOneRecordWhateverTheLimitsAndRotatesThePartitions() throws IOException {
        String other = KafkaProxies.uniqueName();
        createWith(topic, 1_000);
        createWith(other, 1_000);
        FetchRequestData request = fetchOf(List.of(topic, other)).setMaxBytes(1);
        while (partition(request, 0).fetchOffset() < 3 || partition(request, 1).fetchOffset() < 3) {
            List<PartitionData> results = client.fetch(request);
            assertThat(results).extracting(PartitionData::highWatermark).containsExactly(1_000L, 1_000L);
            assertThat(advance(request, results)).isOne();
        }
        assertThat(partition(request, 0).fetchOffset() + partition(request, 1).fetchOffset())
                .isLessThan(1_000);
    }

    /** Checks that the records continue at the requested offsets, moves those past them, and returns their number. */
    private static int advance(FetchRequestData request, List<PartitionData> results) {
        int count = 0;
        for (int i = 0; i < results.size(); i++) {
            assertThat(error(results.get(i))).isEqualTo(Errors.NONE);
            FetchPartition wanted = partition(request, i);
            for (long offset : offsets(results.get(i))) {
                assertThat(offset).isEqualTo(wanted.fetchOffset());
                wanted.setFetchOffset(offset + 1);
                count++;
            }
        }
        return count;
    }

    @Test
    void reportsTheCurrentHighWatermarkToAConsumerThatIsBehind() throws IOException {
        direct.create(topic).join();
        producer.produce(topic, 2_000);
        FetchRequestData request = fetchOf(topic, 0).setMaxBytes(1);
        eventually(() -> assertThat(advance(request, client.fetch(request))).isOne());
        producer.produce(topic, 500);
        eventually(() -> {
            List<PartitionData> results = client.fetch(request);
            advance(request, results);
            assertThat(results.get(0).highWatermark()).isEqualTo(2_500);
        });
    }

    @Test
    void givesConsumersOfOneTailTheSameRecords() throws IOException {
        direct.create(topic).join();
        try (WireClient second = new WireClient(PROXIES.first())) {
            for (long offset = 0; offset < 6; offset += 2) {
                client.send(fetchOf(topic, offset).setMaxWaitMs(LONG_WAIT_MILLIS), 12);
                second.send(fetchOf(topic, offset).setMaxWaitMs(LONG_WAIT_MILLIS), 12);
                producer.produce(topic, 2);
                PartitionData first = client.receiveFetch().get(0);
                assertThat(offsets(first)).containsExactly(offset, offset + 1);
                assertThat(second.receiveFetch().get(0).records()).isEqualTo(first.records());
            }
        }
    }

    @Test
    void refusesOffsetsOutOfRangeAndUnknownPartitions() throws IOException {
        createWith(topic, 3);
        assertThat(error(client.fetch(topic, 3))).isEqualTo(Errors.NONE);
        assertThat(error(client.fetch(topic, -1))).isEqualTo(Errors.OFFSET_OUT_OF_RANGE);

        FetchRequestData request =
                fetchOf(List.of(topic, "missing-" + topic, "in/valid")).setMaxWaitMs(LONG_WAIT_MILLIS);
        partition(request, 0).setPartition(1);
        assertThat(client.fetch(request)).hasSize(3).allSatisfy(result -> {
            assertThat(error(result)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
            assertThat(result.highWatermark()).isEqualTo(-1);
        });
        assertThat(error(client.fetch(fetchOf(topic, 4).setMaxWaitMs(LONG_WAIT_MILLIS))
                        .get(0)))
                .isEqualTo(Errors.OFFSET_OUT_OF_RANGE);

        client.send(fetchOf(topic, 0).setSessionId(7).setSessionEpoch(1), 12);
        assertThat(((FetchResponse) client.receive()).error()).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
    }

    @Test
    void refusesAnOffsetBeyondTheEndInAFullResponse() throws IOException {
        String other = KafkaProxies.uniqueName();
        createWith(topic, 3);
        createWith(other, 1);
        FetchRequestData request = fetchOf(List.of(topic, other)).setMaxBytes(1);
        partition(request, 1).setFetchOffset(2);
        for (int i = 0; i < 5; i++) {
            try (WireClient consumer = new WireClient(PROXIES.first())) {
                assertThat(error(consumer.fetch(request).get(1)))
                        .isIn(Errors.OFFSET_OUT_OF_RANGE, Errors.KAFKA_STORAGE_ERROR);
            }
        }
    }

    @Test
    void deletesRecordsUnderAConsumer() throws IOException {
        createWith(topic, 2_000);
        FetchRequestData request = fetchOf(topic, 0).setMaxBytes(1);
        advance(request, client.fetch(request));

        assertThat(client.deleteRecords(topic, 2_001).errorCode()).isEqualTo(Errors.OFFSET_OUT_OF_RANGE.code());
        assertThat(client.deleteRecords(topic, 1_998).lowWatermark()).isEqualTo(1_998);
        assertThat(client.deleteRecords(topic, 5).lowWatermark()).isEqualTo(1_998);
        eventually(() -> {
            List<PartitionData> results = client.fetch(request);
            partition(request, 0)
                    .setFetchOffset(partition(request, 0).fetchOffset()
                            + offsets(results.get(0)).size());
            assertThat(error(results.get(0))).isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
        });
        assertThat(client.listOffset(topic, ListOffsetsRequest.EARLIEST_TIMESTAMP)
                        .offset())
                .isEqualTo(1_998);
        PartitionData rest = client.fetch(topic, 1_998);
        assertThat(offsets(rest)).containsExactly(1_998L, 1_999L);
        assertThat(rest.logStartOffset()).isEqualTo(1_998);
        assertThat(client.deleteRecords(topic, -1).lowWatermark()).isEqualTo(2_000);
    }

    @Test
    void followsTheDeletionAndRecreationOfATopic() throws IOException {
        createWith(topic, 3);
        assertThat(offsets(client.fetch(topic, 0))).hasSize(3);
        client.send(fetchOf(topic, 3).setMaxWaitMs(LONG_WAIT_MILLIS), 12);
        direct.delete(topic).join();
        assertThat(error(client.receiveFetch().get(0))).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);

        createWith(topic, 1);
        eventually(() -> assertThat(error(client.fetch(topic, 3))).isEqualTo(Errors.OFFSET_OUT_OF_RANGE));
        assertThat(offsets(client.fetch(topic, 0))).containsExactly(0L);
    }

    @Test
    void waitsForAnOffsetBeyondTheTailOfADirectWriter() throws IOException {
        StreamWriter writer = create(direct, topic);
        append(writer, 1);
        eventually(() -> assertThat(client.listOffset(topic, ListOffsetsRequest.LATEST_TIMESTAMP)
                        .offset())
                .isOne());
        assertThat(error(client.fetch(topic, 2))).isEqualTo(Errors.NONE);
        client.send(fetchOf(topic, 2).setMaxWaitMs(LONG_WAIT_MILLIS), 12);
        append(writer, 2);
        assertThat(offsets(client.receiveFetch().get(0))).containsExactly(2L);

        writer.close().join();
        assertThat(client.listOffset(topic, ListOffsetsRequest.LATEST_TIMESTAMP).offset())
                .isEqualTo(3);
        assertThat(direct.describe(topic).join().owner()).isNull();
    }

    @Test
    @Tag("kafka")
    void refusesAnOffsetThatADirectWriterDoesNotReach() throws IOException {
        append(create(direct, topic), 1);
        assertThat(error(client.fetch(topic, 2))).isEqualTo(Errors.NONE);
        assertThat(error(client.fetch(fetchOf(topic, 2).setMaxWaitMs(LONG_WAIT_MILLIS))
                        .get(0)))
                .isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
    }

    @Test
    @Tag("kafka")
    void refusesNoOffsetOfADirectWriterWithoutZooKeeper() throws IOException {
        MetadataUri uri = SharedCluster.uri();
        try (SilentRelay relay = SilentRelay.to(uri.servers().get(0));
                KafkaProxies proxies = new KafkaProxies();
                WireClient isolated = new WireClient(proxies.start(
                        KafkaProxies.CONFIG, new MetadataUri(List.of(relay.address()), uri.tree(), uri.root())));
                Namespace writers =
                        Namespaces.connect(uri.toString(), proxies.namespace()).join()) {
            append(create(writers, topic), 1);
            eventually(() -> assertThat(offsets(isolated.fetch(topic, 0))).containsExactly(0L));

            relay.dropResponses(true);
            // The wait is longer than the time that the offset has to appear.
            List<PartitionData> unconfirmed = isolated.fetch(fetchOf(topic, 2).setMaxWaitMs(10_000));
            relay.dropResponses(false);
            relay.disconnect();

            assertThat(error(unconfirmed.get(0))).isIn(Errors.NONE, Errors.KAFKA_STORAGE_ERROR);
            Awaiting.value(
                    "the offset is rejected",
                    () -> error(isolated.fetch(topic, 2)),
                    Errors.OFFSET_OUT_OF_RANGE::equals);
        }
    }

    @Test
    @Tag("kafka")
    void asksTheOwningProxyForTheTail() throws IOException {
        try (KafkaProxies proxies = new KafkaProxies();
                Namespace namespace = Namespaces.connect(SharedCluster.uri().toString(), proxies.namespace())
                        .join();
                WireClient owner = new WireClient(proxies.start(KafkaProxies.CONFIG))) {
            namespace.create(topic).join();
            owner.produce(topic, 1);
            try (WireClient other = new WireClient(proxies.start(KafkaProxies.CONFIG))) {
                for (long tail = 2; tail < 10; tail++) {
                    owner.produce(topic, 1);
                    assertThat(other.listOffset(topic, ListOffsetsRequest.LATEST_TIMESTAMP)
                                    .offset())
                            .isEqualTo(tail);
                    assertThat(offsets(other.fetch(fetchOf(topic, tail - 1).setMaxWaitMs(LONG_WAIT_MILLIS))
                                    .get(0)))
                            .containsExactly(tail - 1);
                }
                assertThat(error(other.fetch(fetchOf(topic, 10).setMaxWaitMs(LONG_WAIT_MILLIS))
                                .get(0)))
                        .isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
            }
        }
    }

    @Test
    void staysAtTheEndOfASealedStream() throws IOException {
        StreamWriter writer = create(direct, topic);
        append(writer, 2);
        writer.seal().join();
        assertThat(offsets(client.fetch(topic, 0))).hasSize(2);
        PartitionData end = client.fetch(fetchOf(topic, 2).setMaxWaitMs(20)).get(0);
        assertThat(error(end)).isEqualTo(Errors.NONE);
        assertThat(end.highWatermark()).isEqualTo(2);
        assertThat(error(client.fetch(fetchOf(topic, 3).setMaxWaitMs(LONG_WAIT_MILLIS))
                        .get(0)))
                .isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void findsTheFirstRecordAtOrAfterATime() throws IOException {
        direct.create(topic, direct.defaults().join().withEventTimes(true)).join();
        for (long time : new long[] {1_000, 3_000, 2_000, 4_000}) {
            producer.produce(topic, List.of(new SimpleRecord(time, new byte[1])));
        }
        ListOffsetsPartitionResponse found = client.listOffset(topic, 1_500);
        assertThat(List.of(found.offset(), found.timestamp())).containsExactly(1L, 3_000L);
        assertThat(client.listOffset(topic, 4_000).offset()).isEqualTo(3);
        ListOffsetsPartitionResponse none = client.listOffset(topic, 4_001);
        assertThat(none.errorCode()).isZero();
        assertThat(List.of(none.offset(), none.timestamp())).containsExactly(-1L, -1L);
        ListOffsetsPartitionResponse refused = client.listOffset(topic, ListOffsetsRequest.MAX_TIMESTAMP);
        assertThat(refused.errorCode()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
        assertThat(refused.offset()).isEqualTo(-1);
    }

    @Test
    void findsTheLargestTimestampAmongTheRemainingRecords() throws IOException {
        direct.create(topic, direct.defaults().join().withEventTimes(true)).join();
        assertThat(special(ListOffsetsRequest.MAX_TIMESTAMP)).containsExactly(-1L, -1L);
        producer.produce(
                topic,
                IntStream.of(10, 50, 50, 20, 30)
                        .mapToObj(time -> new SimpleRecord(time, new byte[1]))
                        .toList());
        producer.produce(topic, List.of(new SimpleRecord(30, new byte[1])));
        assertThat(special(ListOffsetsRequest.MAX_TIMESTAMP)).containsExactly(1L, 50L);

        client.deleteRecords(topic, 3);
        eventually(() ->
                assertThat(special(ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP)).containsExactly(3L, -1L));
        assertThat(special(ListOffsetsRequest.MAX_TIMESTAMP)).containsExactly(4L, 30L);
        assertThat(special(ListOffsetsRequest.LATEST_TIERED_TIMESTAMP)).containsExactly(-1L, -1L);
        assertThat(special(ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP))
                .containsExactly(-1L, -1L);
        client.deleteRecords(topic, -1);
        eventually(() -> assertThat(special(ListOffsetsRequest.MAX_TIMESTAMP)).containsExactly(-1L, -1L));
    }

    /** Returns the offset and the timestamp that the latest version of ListOffsets finds. */
    private List<Long> special(long timestamp) throws IOException {
        ListOffsetsPartitionResponse found =
                client.listOffsets(topic, List.of(0), timestamp, 11).get(0);
        assertThat(found.errorCode()).isZero();
        return List.of(found.offset(), found.timestamp());
    }

    @Test
    void fetchesByIdUntilTheTopicIsDeleted() throws IOException {
        createWith(topic, 3);
        FetchRequestData request = fetchOf(topic, 1);
        request.topics()
                .get(0)
                .setTopicId(Topic.idOf(direct.describe(topic).join().id()));
        for (int version = 13; version <= 18; version++) {
            client.send(request, version);
            assertThat(offsets(client.receiveFetch().get(0))).containsExactly(1L, 2L);
        }
        partition(request, 0).setPartition(1);
        client.send(request, 18);
        assertThat(error(client.receiveFetch().get(0))).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);

        partition(request, 0).setPartition(0).setFetchOffset(3);
        client.send(request.setMaxWaitMs(LONG_WAIT_MILLIS), 18);
        direct.delete(topic).join();
        assertThat(error(client.receiveFetch().get(0))).isEqualTo(Errors.UNKNOWN_TOPIC_ID);
        createWith(topic, 5);
        client.send(request, 18);
        assertThat(error(client.receiveFetch().get(0))).isEqualTo(Errors.UNKNOWN_TOPIC_ID);
    }

    @Test
    void sendsOnlyChangedPartitionsWithinASession() throws IOException {
        String idle = KafkaProxies.uniqueName();
        direct.create(idle).join();
        direct.create(topic).join();
        client.send(fetchOf(List.of(idle, topic)).setSessionEpoch(0), 12);
        FetchResponse full = (FetchResponse) client.receive();
        assertThat(full.data().responses()).hasSize(2);

        FetchRequestData unchanged = fetchOf(List.of()).setSessionId(full.sessionId());
        assertThat(client.fetch(unchanged.setSessionEpoch(1))).isEmpty();
        producer.produce(topic, 2);
        assertThat(client.fetch(unchanged.setSessionEpoch(2)))
                .map(WireClient::offsets)
                .containsExactly(List.of(0L, 1L));
        assertThat(client.fetch(fetchOf(topic, 2).setSessionId(full.sessionId()).setSessionEpoch(3)))
                .isEmpty();
        producer.send(unchanged.setSessionEpoch(4), 12);
        assertThat(((FetchResponse) producer.receive()).error()).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
    }

    @Test
    void returnsAllExistingRecordsFromTheSharedTailAndTheBookies() throws IOException {
        String backlog = KafkaProxies.uniqueName();
        createWith(backlog, 500);
        direct.create(topic).join();
        for (int offset = 0; offset < 10; offset++) {
            producer.produce(topic, 1);
            assertThat(offsets(producer.fetch(topic, offset))).hasSize(1);
        }
        FetchRequestData request = fetchOf(List.of(topic, backlog));
        partition(request, 0).setFetchOffset(2);
        assertThat(advance(request, client.fetch(request))).isEqualTo(508);
    }

    @Test
    @Tag("kafka")
    void fillsResponsesFromMorePartitionsThanHaveTurns() throws IOException {
        List<String> topics = IntStream.range(0, 70).mapToObj(i -> topic + i).toList();
        for (String name : topics) {
            createWith(name, 2_000);
        }
        // On a slow machine, the first attempts can time out.
        eventually(() -> {
            try (WireClient consumer = new WireClient(PROXIES.first())) {
                FetchRequestData request = fetchOf(topics);
                assertThat(advance(request, consumer.fetch(request))).isEqualTo(70 * 2_000);
            }
        });

        FetchRequestData small = fetchOf(topics).setMaxBytes(1);
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(1))
                .until(() -> {
                    advance(small, client.fetch(small));
                    return IntStream.range(0, 70)
                            .allMatch(i -> partition(small, i).fetchOffset() > 0);
                });
        assertThat(IntStream.range(0, 70)).allMatch(i -> partition(small, i).fetchOffset() < 1_000);
    }

    @Test
    void reportsNoHighWatermarkBelowAnAcknowledgedRecord() throws IOException {
        direct.create(topic).join();
        assertWatermarksFollow(producer, client, 0);
    }

    private void assertWatermarksFollow(WireClient writer, WireClient reader, long from) throws IOException {
        assertThat(reader.fetch(topic, from).highWatermark()).isEqualTo(from);
        for (long offset = from; offset < from + 30; offset++) {
            writer.produce(topic, 1);
            PartitionData result = reader.fetch(topic, offset);
            assertThat(result.highWatermark()).isEqualTo(offset + 1);
            assertThat(offsets(result)).containsExactly(offset);
        }
    }

    @Test
    @Tag("kafka")
    void confirmsHighWatermarksWithTheOwnerEvenWithoutZooKeeper() throws IOException {
        MetadataUri uri = SharedCluster.uri();
        try (SilentRelay relay = SilentRelay.to(uri.servers().get(0));
                KafkaProxies proxies = new KafkaProxies();
                Namespace namespace =
                        Namespaces.connect(uri.toString(), proxies.namespace()).join()) {
            MetadataUri relayed = new MetadataUri(List.of(relay.address()), uri.tree(), uri.root());
            try (WireClient owner = new WireClient(proxies.start(KafkaProxies.CONFIG, relayed))) {
                namespace.create(topic).join();
                owner.produce(topic, 1);
                try (WireClient other = new WireClient(proxies.start(KafkaProxies.CONFIG, relayed))) {
                    eventually(() -> assertThat(error(other.fetch(topic, 1))).isEqualTo(Errors.NONE));
                    assertWatermarksFollow(owner, other, 1);
                    relay.dropResponses(true);
                    assertWatermarksFollow(owner, other, 31);
                } finally {
                    relay.dropResponses(false);
                    relay.disconnect();
                }
            }
        }
    }

    @Test
    @Tag("kafka")
    void servesAnIdlePartitionWhileZooKeeperHangsAfterAReconnection() throws IOException {
        MetadataUri uri = SharedCluster.uri();
        try (SilentRelay relay = SilentRelay.to(uri.servers().get(0));
                KafkaProxies proxies = new KafkaProxies();
                WireClient consumer = new WireClient(proxies.start(
                        KafkaProxies.CONFIG, new MetadataUri(List.of(relay.address()), uri.tree(), uri.root())));
                Namespace namespace =
                        Namespaces.connect(uri.toString(), proxies.namespace()).join()) {
            StreamWriter writer = create(namespace, topic);
            append(writer, 2);
            writer.close().join();
            eventually(() -> assertThat(offsets(consumer.fetch(topic, 0))).hasSize(2));
            assertThat(consumer.fetch(topic, 2).highWatermark()).isEqualTo(2);

            relay.disconnect();
            String later = KafkaProxies.uniqueName();
            // The new segment makes the proxy flush its notifications.
            append(create(namespace, later), 1);
            Awaiting.value("the proxy has reconnected", () -> error(consumer.fetch(later, 0)), Errors.NONE::equals);
            relay.dropResponses(true);
            try {
                for (int i = 0; i < 3; i++) {
                    assertThat(consumer.fetch(topic, 2).highWatermark()).isEqualTo(2);
                }
                append(namespace.openWriter(topic).join(), 1);
            } finally {
                relay.dropResponses(false);
                relay.disconnect();
            }
            Awaiting.value("the new record arrives", () -> offsets(consumer.fetch(topic, 2)), List.of(2L)::equals);
        }
    }

    @Test
    @Tag("kafka")
    void catchesUpThroughClosedSegmentsWithoutZooKeeper() throws IOException {
        int segments = 40;
        MetadataUri uri = SharedCluster.uri();
        try (SilentRelay relay = SilentRelay.to(uri.servers().get(0));
                KafkaProxies proxies = new KafkaProxies();
                WireClient consumer = new WireClient(proxies.start(
                        KafkaProxies.CONFIG, new MetadataUri(List.of(relay.address()), uri.tree(), uri.root())));
                Namespace namespace =
                        Namespaces.connect(uri.toString(), proxies.namespace()).join()) {
            namespace.create(topic).join();
            byte[] value = new byte[700_000];
            new Random(1).nextBytes(value);
            for (int i = 0; i < segments; i++) {
                StreamWriter writer = namespace.openWriter(topic).join();
                writer.append(LogRecord.of(value)).join();
                writer.close().join();
            }
            List<Long> read = new ArrayList<>();
            fetchUntil(consumer, read, 1);
            // Each lookup takes the proxy at least as many round trips as prefetching one segment.
            for (int i = 0; i < 2 * segments; i++) {
                String later = KafkaProxies.uniqueName();
                namespace.create(later).join();
                eventually(() -> assertThat(error(consumer.fetch(later, 0))).isEqualTo(Errors.NONE));
            }
            fetchUntil(consumer, read, read.size() + 1);

            relay.dropResponses(true);
            try {
                fetchUntil(consumer, read, segments);
            } finally {
                relay.dropResponses(false);
                relay.disconnect();
            }
            assertThat(read).isEqualTo(LongStream.range(0, segments).boxed().toList());
        }
    }

    private void fetchUntil(WireClient consumer, List<Long> read, int count) {
        while (read.size() < count) {
            read.addAll(Awaiting.value(
                    "offset " + read.size() + " arrives",
                    () -> offsets(consumer.fetch(topic, read.size())),
                    fetched -> !fetched.isEmpty()));
        }
    }

    @Test
    void replacesARecreatedTopicWithinASession() throws IOException {
        createWith(topic, 3);
        Uuid oldId = Topic.idOf(direct.describe(topic).join().id());
        FetchRequestData request = fetchOf(topic, 3).setSessionEpoch(0);
        request.topics().get(0).setTopicId(oldId);
        client.send(request, 18);
        int session = ((FetchResponse) client.receive()).sessionId();

        client.send(fetchOf(List.of()).setSessionId(session).setSessionEpoch(1).setMaxWaitMs(LONG_WAIT_MILLIS), 18);
        direct.delete(topic).join();
        assertThat(client.receiveFetch()).map(ReadApisTest::error).containsExactly(Errors.UNKNOWN_TOPIC_ID);
        createWith(topic, 5);
        client.send(fetchOf(List.of()).setSessionId(session).setSessionEpoch(2), 18);
        assertThat(client.receiveFetch()).map(ReadApisTest::error).containsExactly(Errors.UNKNOWN_TOPIC_ID);

        request.topics()
                .get(0)
                .setTopicId(Topic.idOf(direct.describe(topic).join().id()));
        request.forgottenTopicsData().add(new ForgottenTopic().setTopicId(oldId).setPartitions(List.of(0)));
        client.send(request.setSessionId(session).setSessionEpoch(3), 18);
        assertThat(client.receiveFetch()).map(WireClient::offsets).containsExactly(List.of(3L, 4L));
    }

    @Test
    void repeatsRecordsWithinASessionUntilTheClientMovesOn() throws IOException {
        createWith(topic, 2);
        client.send(fetchOf(topic, 0).setSessionEpoch(0), 12);
        int session = ((FetchResponse) client.receive()).sessionId();
        FetchRequestData unchanged = fetchOf(List.of()).setSessionId(session).setSessionEpoch(1);
        assertThat(client.fetch(unchanged)).map(WireClient::offsets).containsExactly(List.of(0L, 1L));
        assertThat(client.fetch(fetchOf(topic, 2).setSessionId(session).setSessionEpoch(2)))
                .isEmpty();

        producer.deleteRecords(topic, 1);
        unchanged.setSessionEpoch(2);
        eventually(() -> assertThat(client.fetch(unchanged.setSessionEpoch(unchanged.sessionEpoch() + 1)))
                .map(PartitionData::logStartOffset)
                .containsExactly(1L));
    }

    @Test
    void keepsTheTypeCreateTimeForRecordsWithoutAnEventTime() throws IOException {
        StreamWriter writer = create(direct, topic, true);
        append(writer, 2);
        writer.close().join();
        assertThat(FetchResponse.recordsOrFail(client.fetch(topic, 0)).batches())
                .singleElement()
                .matches(batch -> batch.isValid() && batch.timestampType() == TimestampType.CREATE_TIME);
    }

    @Test
    @Tag("kafka")
    void letsTheStockConsumerContinueInARecreatedTopic() throws IOException {
        createWith(topic, 3);
        List<Long> read = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer =
                PROXIES.consumer(Map.of("auto.offset.reset", "earliest", "allow.auto.create.topics", false))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            pollUntil(consumer, read, 3);
            direct.delete(topic).join();
            createWith(topic, 2);
            pollUntil(consumer, read, 5);
        }
        assertThat(read).containsExactly(0L, 1L, 2L, 0L, 1L);
    }

    private static void pollUntil(KafkaConsumer<String, String> consumer, List<Long> read, int count) {
        Awaiting.until(count + " records have arrived", () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.offset()));
            return read.size() >= count;
        });
    }

    @Test
    void usesAppendTimesForAStreamWithoutEventTimes() throws IOException {
        createWith(topic, 2);
        var batch = FetchResponse.recordsOrFail(client.fetch(topic, 0))
                .batches()
                .iterator()
                .next();
        assertThat(batch.timestampType()).isEqualTo(TimestampType.LOG_APPEND_TIME);
        assertThat(client.listOffset(topic, 0).timestamp()).isEqualTo(batch.maxTimestamp());
        assertThat(special(ListOffsetsRequest.MAX_TIMESTAMP)).containsExactly(0L, batch.maxTimestamp());
    }

    @Test
    @Tag("kafka")
    void servesManyPartitionsAndConsumersWithLittleMemory() throws Exception {
        int recordsPerTopic = 600;
        List<String> topics = IntStream.range(0, 40).mapToObj(i -> topic + i).toList();
        Random random = new Random(1);
        try (KafkaProxies proxies = new KafkaProxies();
                Namespace namespace = Namespaces.connect(SharedCluster.uri().toString(), proxies.namespace())
                        .join()) {
            for (String name : topics) {
                StreamWriter writer = create(namespace, name);
                for (int i = 0; i < recordsPerTopic; i++) {
                    byte[] value = new byte[1_000];
                    random.nextBytes(value);
                    writer.append(LogRecord.of(value));
                }
                writer.close().join();
            }
            ProxyProcess small = proxies.start(KafkaProxies.CONFIG.toBuilder()
                    .memory(DataSize.mebibytes(48))
                    .build());
            List<CompletableFuture<Void>> consumers = IntStream.range(0, 4)
                    .mapToObj(i -> CompletableFuture.runAsync(
                            () -> consume(small, topics, topics.size() * recordsPerTopic),
                            task -> new Thread(task).start()))
                    .toList();
            for (CompletableFuture<Void> consumer : consumers) {
                consumer.get(2, TimeUnit.MINUTES);
            }
        }
    }

    private static void consume(ProxyProcess proxy, List<String> topics, int total) {
        try (WireClient consumer = new WireClient(proxy)) {
            FetchRequestData request = fetchOf(topics).setMaxWaitMs(500);
            for (int count = 0; count < total; ) {
                count += advance(request, consumer.fetch(request));
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
