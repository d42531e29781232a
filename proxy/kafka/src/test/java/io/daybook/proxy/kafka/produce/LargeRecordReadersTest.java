package io.daybook.proxy.kafka.produce;

import static io.daybook.proxy.kafka.produce.ProduceClient.request;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.grpc.GrpcClients;
import io.daybook.base.config.DataSize;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.Position;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.stream.StreamConfig;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that native readers receive the records with which a Kafka producer exceeds the record size limit. */
@Tag("kafka")
final class LargeRecordReadersTest {
    private static final KafkaProxies PROXIES = new KafkaProxies();
    private static final int GRPC_DEFAULT_BYTES = 4 << 20;
    private static final int LARGEST_BYTES = GRPC_DEFAULT_BYTES - 256;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final String topic = KafkaProxies.uniqueName();
    private final Daybook daybook =
            Daybook.of(Namespaces.connect(SharedCluster.uri().toString(), PROXIES.namespace())
                    .join());
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @BeforeAll
    static void start() {
        // One record as JSON exceeds all of this memory.
        PROXIES.start(
                KafkaProxies.CONFIG.toBuilder().memory(DataSize.mebibytes(24)).build());
    }

    @AfterAll
    static void stop() {
        PROXIES.close();
    }

    @AfterEach
    void disconnect() {
        daybook.close();
    }

    /** Sends a value of zeros, which have the longest form in JSON. */
    private Errors produce(int valueBytes, int headerCount) throws IOException {
        Header[] headers = new Header[headerCount];
        Arrays.fill(headers, new RecordHeader("n", "v".getBytes(UTF_8)));
        SimpleRecord record = new SimpleRecord(Long.MAX_VALUE >> 20, null, new byte[valueBytes], headers);
        try (ProduceClient client = new ProduceClient(PROXIES.first())) {
            MemoryRecords batch = MemoryRecords.withRecords(Compression.zstd().build(), record);
            return Errors.forCode(client.call(request(topic, 0, batch)).errorCode());
        }
    }

    private Stream<String> get(int from, String type) throws Exception {
        URI uri = URI.create(
                "%s/v1/streams/%s/records?from=%s".formatted(PROXIES.first().url(), topic, from));
        return http.send(HttpRequest.newBuilder(uri).header("Accept", type).build(), BodyHandlers.ofLines())
                .body();
    }

    private ReadRequest.Builder readFrom(int offset) {
        return ReadRequest.newBuilder()
                .setStream(topic)
                .setFrom(Position.newBuilder().setOffset(offset));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 200_000})
    void deliversLargestRecordToEveryReader(int headers) throws Exception {
        daybook.create(topic, StreamConfig.DEFAULT.withEventTimes(true));
        List<Integer> sizes = List.of(1_000, LARGEST_BYTES - 14 * headers, 1_000);
        DataGrpc.DataBlockingStub grpc = GrpcClients.builder(PROXIES.first().url())
                .maxResponseMessageLength(GRPC_DEFAULT_BYTES)
                .responseTimeout(TIMEOUT)
                .build(DataGrpc.DataBlockingStub.class);
        Iterator<ReadResponse> session =
                grpc.readSession(readFrom(0).setUntil(3).build());
        try (Stream<String> events = get(0, "text/event-stream")) {
            // The proxy disconnects a client that does not read while memory is scarce.
            CompletableFuture<Void> eventsRead = CompletableFuture.runAsync(() -> {
                Iterator<String> data = events.iterator();
                for (int i = 0; i < 3; i++) {
                    assertHasRecord(data, i, sizes.get(i));
                }
            });
            for (int i = 0; i < 3; i++) {
                assertThat(produce(sizes.get(i), i == 1 ? headers : 0)).isEqualTo(Errors.NONE);
            }
            List<Integer> followed = new ArrayList<>();
            session.forEachRemaining(response -> response.getRecordsList()
                    .forEach(record -> followed.add(record.getValue().size())));
            assertThat(followed).isEqualTo(sizes);
            eventsRead.get();
        }

        try (LogReader reader = daybook.openReader(topic)) {
            for (int i = 0; i < 3; i++) {
                assertThat(reader.next(TIMEOUT).value().length).isEqualTo(sizes.get(i));
                assertThat(grpc.read(readFrom(i).build())
                                .getRecords(0)
                                .getValue()
                                .size())
                        .isEqualTo(sizes.get(i));
                for (String type : List.of("application/json", "application/x-ndjson", "text/event-stream")) {
                    try (Stream<String> lines = get(i, type)) {
                        assertHasRecord(lines.iterator(), i, sizes.get(i));
                    }
                }
            }
        }
    }

    private static void assertHasRecord(Iterator<String> lines, int offset, int bytes) {
        String line = lines.next();
        while (!line.contains("{\"offset\":" + offset + ",")) {
            line = lines.next();
        }
        assertThat(line.length()).isGreaterThan(bytes);
    }

    @Test
    void refusesRecordsThatGrpcClientCouldNotReceive() throws IOException {
        daybook.create(
                topic,
                StreamConfig.builder().batchSizeMax(DataSize.kibibytes(4_160)).build());

        assertThat(produce(4_100_000, 20_000)).isEqualTo(Errors.MESSAGE_TOO_LARGE);
        assertThat(produce(LARGEST_BYTES + 1, 0)).isEqualTo(Errors.MESSAGE_TOO_LARGE);
    }
}
