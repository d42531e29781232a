package io.daybook.proxy.kafka.produce;

import static io.daybook.proxy.kafka.produce.ProduceClient.request;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.TxidMode;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ProduceHandlerTest {
    private static final KafkaProxies PROXIES = KafkaProxies.shared();
    private static final Daybook DAYBOOK = connect(PROXIES.namespace());
    private static final StreamConfig EVENT_TIMES = StreamConfig.DEFAULT.withEventTimes(true);

    private final String topic = KafkaProxies.uniqueName();
    private final ProduceClient client = new ProduceClient(PROXIES.first());

    ProduceHandlerTest() throws IOException {}

    @AfterEach
    void closeClient() throws IOException {
        client.close();
    }

    @AfterAll
    static void disconnect() {
        DAYBOOK.close();
    }

    private static Daybook connect(NamespaceConfig namespace) {
        return Daybook.of(
                Namespaces.connect(SharedCluster.uri().toString(), namespace).join());
    }

    private static SimpleRecord[] numbers(int first, int count) {
        return IntStream.range(first, first + count)
                .mapToObj(i -> new SimpleRecord(Integer.toString(i).getBytes(UTF_8)))
                .toArray(SimpleRecord[]::new);
    }

    private ProduceRequestData plain(int first, int count) {
        return request(topic, 0, MemoryRecords.withRecords(Compression.NONE, numbers(first, count)));
    }

    private ProduceRequestData idempotent(int epoch, int first, int count) {
        return request(
                topic,
                0,
                MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) epoch, first, numbers(first, count)));
    }

    /** Asserts that the topic starts with the numbers below {@code count}, and returns those records. */
    private List<ReadRecord> assertStored(Daybook daybook, int count) {
        List<ReadRecord> records = new ArrayList<>();
        try (LogReader reader = daybook.openReader(topic)) {
            for (int i = 0; i < count; i++) {
                records.add(reader.next(Duration.ofMinutes(1)));
                assertThat(records.get(i).text()).isEqualTo(Integer.toString(i));
            }
        }
        return records;
    }

    private static void assertFails(PartitionProduceResponse response, Errors error) {
        assertThat(Errors.forCode(response.errorCode())).isEqualTo(error);
        assertThat(response.baseOffset()).isEqualTo(-1);
    }

    @Test
    void storesRecordsOfStockProducerInOrder() throws Exception {
        DAYBOOK.create(topic, EVENT_TIMES);
        List<Future<RecordMetadata>> results = new ArrayList<>();
        try (var producer = PROXIES.producer(Map.of("batch.size", 200, "compression.type", "lz4"))) {
            for (int i = 0; i < 300; i++) {
                results.add(producer.send(new ProducerRecord<>(topic, 0, 1_000L + i, "key", Integer.toString(i))));
            }
        }

        assertThat(results.get(299).get().offset()).isEqualTo(299);
        assertThat(results.get(299).get().timestamp()).isEqualTo(1_299);
        assertThat(assertStored(DAYBOOK, 300).get(299).content().eventTime()).isEqualTo(1_299);
    }

    @Test
    void respondsWithAppendTimeIfStreamHasNoEventTimes() throws IOException {
        DAYBOOK.create(topic);

        assertThat(client.call(plain(0, 1)).logAppendTimeMs())
                .isEqualTo(assertStored(DAYBOOK, 1).get(0).timestamp());
    }

    @Test
    void storesPipelinedRequestsInOrderEvenIfClientDisconnects() throws IOException {
        DAYBOOK.create(topic);
        for (int i = 0; i < 40; i++) {
            client.send(plain(2 * i, 2).setAcks((short) 0));
        }
        client.close();

        assertStored(DAYBOOK, 80);
    }

    @Test
    void closesConnectionIfRequestWithoutAcksFails() throws IOException {
        client.send(plain(0, 1).setAcks((short) 0));

        assertThatThrownBy(client::receive).isInstanceOf(EOFException.class);
    }

    @Test
    void checksSequenceNumbersAndEpochs() throws IOException {
        DAYBOOK.create(topic);
        assertFails(client.call(idempotent(1, 3, 1)), Errors.NOT_ENOUGH_REPLICAS);
        client.send(idempotent(1, 0, 3));
        client.send(idempotent(1, 3, 2));
        client.send(idempotent(1, 3, 2));
        assertThat(List.of(client.receive(), client.receive(), client.receive()))
                .extracting(PartitionProduceResponse::baseOffset)
                .containsExactly(0L, 3L, 3L);

        assertFails(client.call(idempotent(1, 4, 2)), Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertFails(client.call(idempotent(1, 6, 1)), Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertFails(client.call(idempotent(0, 5, 1)), Errors.INVALID_PRODUCER_EPOCH);
        assertThat(client.call(idempotent(1, 5, 1)).baseOffset()).isEqualTo(5);
        assertStored(DAYBOOK, 6);
    }

    @Test
    void continuesUnknownProducerAtItsOldestBatch() throws IOException {
        DAYBOOK.create(topic);
        // The batch with number 10 is still at the previous leader.
        assertFails(client.call(idempotent(0, 11, 1)), Errors.NOT_ENOUGH_REPLICAS);
        assertFails(client.call(idempotent(0, 12, 1)), Errors.NOT_ENOUGH_REPLICAS);

        for (int i = 10; i < 13; i++) {
            client.send(idempotent(0, i, 1));
        }
        assertThat(List.of(client.receive(), client.receive(), client.receive()))
                .extracting(PartitionProduceResponse::baseOffset)
                .containsExactly(0L, 1L, 2L);
    }

    /** Returns a batch with the leader epoch that kafkajs writes. */
    private ProduceRequestData likeKafkaJs(int first, int count) {
        return request(
                topic,
                0,
                MemoryRecords.withIdempotentRecords(
                        0, Compression.NONE, 7, (short) 0, first, 0, numbers(first, count)));
    }

    @Test
    void continuesUnknownKafkaJsProducerWithoutRetry() throws IOException {
        DAYBOOK.create(topic);
        client.send(likeKafkaJs(10, 1), (short) 7);

        assertThat(client.receive().baseOffset()).isZero();
    }

    @Test
    void letsNoBatchOfOldJavaClientOvertakeOneAtPreviousLeader() throws IOException {
        DAYBOOK.create(topic);
        client.send(idempotent(0, 11, 1), (short) 7);
        assertFails(client.receive(), Errors.NOT_ENOUGH_REPLICAS);

        client.send(idempotent(0, 10, 1), (short) 7);
        assertThat(client.receive().baseOffset()).isZero();
    }

    @ParameterizedTest
    @ValueSource(shorts = {7, 9})
    void letsNoBatchOvertakeRefusedFirstBatch(short version) throws IOException {
        DAYBOOK.create(topic);
        for (int attempt = 0; attempt < 2; attempt++) {
            client.send(likeKafkaJs(0, 1).setAcks((short) 2), version);
            client.send(likeKafkaJs(1, 1), version);
            assertFails(client.receive(), Errors.INVALID_REQUIRED_ACKS);
            assertFails(client.receive(), Errors.NOT_ENOUGH_REPLICAS);
        }

        assertThat(client.call(idempotent(0, 0, 1)).baseOffset()).isZero();
    }

    @Test
    @Tag("kafka")
    void continuesStockProducerAfterTopicIsCreatedAgain() throws Exception {
        DAYBOOK.create(topic);
        try (var producer = PROXIES.producer(Map.of("batch.size", 200))) {
            producer.send(new ProducerRecord<>(topic, "old")).get();
            DAYBOOK.delete(topic);
            DAYBOOK.create(topic);
            List<Future<RecordMetadata>> results = IntStream.range(0, 200)
                    .mapToObj(i -> producer.send(new ProducerRecord<>(topic, Integer.toString(i))))
                    .toList();

            assertThat(results.get(199).get().offset()).isEqualTo(199);
        }
        assertStored(DAYBOOK, 200);
    }

    @Test
    void storesBatchThatFitsOnlyWhenCompressed() throws IOException {
        DAYBOOK.create(topic, EVENT_TIMES);
        SimpleRecord large = new SimpleRecord(new byte[1_800_000]);
        MemoryRecords batch =
                MemoryRecords.withIdempotentRecords(Compression.zstd().build(), 7, (short) 0, 0, large, large, large);

        assertThat(client.call(request(topic, 0, batch)).baseOffset()).isZero();
        assertThat(client.call(request(topic, 0, batch)).baseOffset()).isZero();
        assertThat(client.call(idempotent(0, 3, 1)).baseOffset()).isEqualTo(3);
        try (LogReader reader = DAYBOOK.openReader(topic)) {
            for (int i = 0; i < 3; i++) {
                assertThat(reader.next(Duration.ofMinutes(1)).content().value()).hasSize(1_800_000);
            }
        }
    }

    @Test
    @Tag("kafka")
    void storesBatchThatMustReserveMemoryBeforeItsConversion() throws IOException {
        DAYBOOK.create(topic, EVENT_TIMES.withCodec(Codec.NONE));
        SimpleRecord[] records =
                Collections.nCopies(60, new SimpleRecord(new byte[1_000_000])).toArray(SimpleRecord[]::new);
        client.send(
                request(topic, 0, MemoryRecords.withRecords(Compression.zstd().build(), records)));
        client.send(plain(0, 1));

        assertThat(client.receive().baseOffset()).isZero();
        assertThat(client.receive().baseOffset()).isEqualTo(60);
    }

    private ProduceRequestData compressedZeros(int count, int bytes) {
        SimpleRecord[] records =
                Collections.nCopies(count, new SimpleRecord(new byte[bytes])).toArray(SimpleRecord[]::new);
        return request(
                topic, 0, MemoryRecords.withIdempotentRecords(Compression.zstd().build(), 7, (short) 0, 0, records));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reportsOffsetOfResumedBatchOnlyIfItsPartsAreAdjacent(boolean interleaved) throws IOException {
        DAYBOOK.create(topic);
        // Leaves the same state as a proxy that fails after the first part.
        client.call(compressedZeros(2, 1_500_000));
        if (interleaved) {
            client.call(plain(0, 1));
        }

        for (int attempt = 0; attempt < 2; attempt++) {
            PartitionProduceResponse response = client.call(compressedZeros(3, 1_500_000));
            assertThat(response.errorCode()).isZero();
            assertThat(response.baseOffset()).isEqualTo(interleaved ? -1 : 0);
        }
        assertThat(client.call(idempotent(0, 3, 1)).baseOffset()).isEqualTo(interleaved ? 4 : 3);
    }

    @Test
    @Tag("kafka")
    void deliversRecordsAboveRecordSizeLimitToConsumerAtTail() throws IOException {
        DAYBOOK.create(topic, EVENT_TIMES);
        client.call(plain(0, 1));
        List<Integer> sizes = new ArrayList<>();
        try (var consumer = PROXIES.consumer(Map.of("auto.offset.reset", "earliest"))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            assertThat(consumer.poll(Duration.ofMinutes(1))).hasSize(1);
            client.send(compressedZeros(3, 4_194_000));
            while (sizes.size() < 3) {
                var records = consumer.poll(Duration.ofMinutes(1));
                assertThat(records).isNotEmpty();
                records.forEach(record -> sizes.add(record.serializedValueSize()));
            }
        }

        assertThat(sizes).containsExactly(4_194_000, 4_194_000, 4_194_000);
    }

    private void createTopic(String config, String value) throws Exception {
        try (var admin = PROXIES.admin()) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(Map.of(config, value))))
                    .all()
                    .get();
        }
    }

    @Test
    @Tag("kafka")
    void storesBatchUpToLargeMaxMessageBytes() throws Exception {
        createTopic("max.message.bytes", "80000000");
        SimpleRecord[] records =
                Collections.nCopies(20, new SimpleRecord(new byte[1_000_000])).toArray(SimpleRecord[]::new);

        assertThat(client.call(request(topic, 0, MemoryRecords.withRecords(Compression.NONE, records)))
                        .baseOffset())
                .isZero();
        assertThat(client.call(plain(0, 1)).baseOffset()).isEqualTo(20);
    }

    @Test
    void refusesRecordsWithoutKeyInCompactedTopic() throws Exception {
        createTopic("cleanup.policy", "compact,delete");
        SimpleRecord keyed = new SimpleRecord(new byte[0], new byte[1]);

        PartitionProduceResponse refused = client.call(
                request(topic, 0, MemoryRecords.withRecords(Compression.NONE, keyed, new SimpleRecord(new byte[1]))));

        assertFails(refused, Errors.INVALID_RECORD);
        assertThat(refused.recordErrors())
                .extracting(error -> error.batchIndex())
                .containsExactly(1);
        assertThat(client.call(request(topic, 0, MemoryRecords.withRecords(Compression.NONE, keyed)))
                        .baseOffset())
                .isZero();
    }

    @Test
    void dropsTimestampsAfterChangeToLogAppendTime() throws Exception {
        DAYBOOK.create(topic, EVENT_TIMES);
        try (var admin = PROXIES.admin()) {
            var change = new AlterConfigOp(
                    new ConfigEntry("message.timestamp.type", "LogAppendTime"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(change)))
                    .all()
                    .get();
        }

        PartitionProduceResponse response = client.call(request(
                topic, 0, MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(5, "0".getBytes(UTF_8)))));

        ReadRecord stored = assertStored(DAYBOOK, 1).get(0);
        assertThat(response.logAppendTimeMs()).isEqualTo(stored.timestamp());
        assertThat(stored.content().eventTime()).isEqualTo(LogRecord.NO_EVENT_TIME);
    }

    @Test
    void acknowledgesOnlyRepetitionsOfLastFiveBatchesOfKafkaJs() throws IOException {
        DAYBOOK.create(topic);
        for (int i = 0; i < 6; i++) {
            callLikeKafkaJs(2 * i, 2);
        }

        assertFails(callLikeKafkaJs(0, 2), Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertFails(callLikeKafkaJs(10, 1), Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertFails(callLikeKafkaJs(11, 1), Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertFails(callLikeKafkaJs(8, 4), Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(callLikeKafkaJs(2, 2).baseOffset()).isEqualTo(2);
    }

    @Test
    void reportsDuplicateWhoseOffsetsAreForgotten() throws IOException {
        DAYBOOK.create(topic);
        for (int i = 0; i < 8; i++) {
            client.call(idempotent(0, i, 1));
            client.call(plain(0, 1));
        }

        assertFails(client.call(idempotent(0, 0, 1)), Errors.DUPLICATE_SEQUENCE_NUMBER);
    }

    @Test
    void recognizesStoredBatchThatJavaClientDividesOnAnotherConnection() throws IOException {
        DAYBOOK.create(topic);
        client.call(idempotent(0, 0, 4));

        try (ProduceClient other = new ProduceClient(PROXIES.first())) {
            assertThat(other.call(idempotent(0, 0, 2)).baseOffset()).isZero();
            assertThat(other.call(idempotent(0, 2, 2)).baseOffset()).isEqualTo(2);
        }
    }

    private PartitionProduceResponse callLikeKafkaJs(int first, int count) throws IOException {
        client.send(likeKafkaJs(first, count), (short) 7);
        return client.receive();
    }

    @Test
    void usesNoSequenceNumberForBatchThatIsTooLarge() throws IOException {
        DAYBOOK.create(topic);
        MemoryRecords large = MemoryRecords.withIdempotentRecords(
                Compression.lz4().build(), 7, (short) 0, 0, new SimpleRecord(new byte[5 << 20]));

        assertFails(client.call(request(topic, 0, large)), Errors.MESSAGE_TOO_LARGE);
        assertThat(client.call(idempotent(0, 0, 1)).baseOffset()).isZero();
    }

    @Test
    void reportsUnknownOutcomeAtTimeoutAndRefusesLaterBatches() throws IOException {
        DAYBOOK.create(topic);
        // The proxy waits for a direct writer that has an address.
        try (Daybook application = connect(PROXIES.namespace().withAddress("application"));
                LogWriter owner = application.openWriter(topic)) {
            owner.append("0");

            assertFails(client.call(plain(1, 1).setTimeoutMs(1)), Errors.REQUEST_TIMED_OUT);
            assertFails(client.call(plain(2, 1)), Errors.NOT_ENOUGH_REPLICAS);
        }

        assertStored(DAYBOOK, 2);
    }

    @Test
    void refusesInvalidRequests() throws IOException {
        assertFails(client.call(plain(0, 1)), Errors.UNKNOWN_TOPIC_OR_PARTITION);
        DAYBOOK.create(topic);

        assertFails(client.call(request(topic, 1, MemoryRecords.EMPTY)), Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertFails(client.call(request(".kafka", 0, MemoryRecords.EMPTY)), Errors.INVALID_TOPIC_EXCEPTION);
        assertFails(client.call(request(topic, 0, null)), Errors.INVALID_RECORD);
        assertFails(client.call(plain(0, 1).setAcks((short) 2)), Errors.INVALID_REQUIRED_ACKS);
        assertFails(client.call(plain(0, 1).setTransactionalId("t")), Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        assertThat(client.call(plain(0, 1)).baseOffset()).isZero();
    }

    @Test
    void refusesStreamsThatCanOnlyBeRead() throws IOException {
        DAYBOOK.create(topic + "-txids", StreamConfig.DEFAULT.withTxidMode(TxidMode.APPLICATION));
        DAYBOOK.create(topic + "-fenced", StreamConfig.DEFAULT.withFenceRequired(true));
        DAYBOOK.create(topic + "-sealed");
        DAYBOOK.seal(topic + "-sealed");

        for (String suffix : List.of("-txids", "-fenced", "-sealed")) {
            MemoryRecords records = MemoryRecords.withRecords(Compression.NONE, numbers(0, 1));
            assertFails(client.call(request(topic + suffix, 0, records)), Errors.INVALID_RECORD);
        }
    }

    @Test
    void makesClientsRefreshTheirMetadataWhileDraining() throws IOException {
        try (KafkaProxies proxies = new KafkaProxies()) {
            ProxyProcess proxy = proxies.start(KafkaProxies.CONFIG);
            try (Daybook daybook = connect(proxies.namespace());
                    ProduceClient toDraining = new ProduceClient(proxy)) {
                daybook.create(topic);
                new ProxyCalls().drain(proxy.url(), false).join();

                assertFails(toDraining.call(plain(0, 1)), Errors.NOT_LEADER_OR_FOLLOWER);
            }
        }
    }

    @Test
    void respondsToRetryAtNextOwnerWithOriginalOffset() throws IOException {
        try (KafkaProxies proxies = new KafkaProxies()) {
            ProxyProcess first = proxies.start(KafkaProxies.CONFIG);
            try (Daybook daybook = connect(proxies.namespace());
                    ProduceClient toFirst = new ProduceClient(first)) {
                daybook.create(topic, EVENT_TIMES);
                toFirst.call(idempotent(0, 0, 3));
                toFirst.call(idempotent(0, 3, 20));
            }
            ProxyProcess second = proxies.start(KafkaProxies.CONFIG);
            try (Daybook daybook = connect(proxies.namespace());
                    ProduceClient toSecond = new ProduceClient(second)) {
                assertFails(toSecond.call(idempotent(0, 3, 20)), Errors.NOT_LEADER_OR_FOLLOWER);
                proxies.stop(first);

                assertThat(toSecond.call(idempotent(0, 3, 20)).baseOffset()).isEqualTo(3);
                assertThat(toSecond.call(idempotent(0, 23, 1)).baseOffset()).isEqualTo(23);
                assertStored(daybook, 24);
            }
        }
    }
}
