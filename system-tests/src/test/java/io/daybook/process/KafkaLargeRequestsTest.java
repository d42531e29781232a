package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.seam.HostPort;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.suite.Programs;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.ResourceLeakDetector;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.SocketFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Sends concurrent Produce requests of 100 MiB to a proxy with a small heap. Meanwhile, further senders stall or
 * trickle within such a request, and a stock producer must succeed without retries.
 */
@Tag("kafka")
final class KafkaLargeRequestsTest {
    private static final int REQUEST_BYTES = 100 << 20;
    private static final int PARTITIONS = 100;
    private static final int STALLED_SENDERS = 4;
    private static final int STALL_POSITION = 500_000;
    private static final int SLOW_STEP_BYTES = 200_000;
    private static final String HOST_NAMES = "subjectAltName=DNS:localhost,IP:127.0.0.1";
    private static final RequestHeader HEADER = new RequestHeader(ApiKeys.PRODUCE, (short) 9, "large", 1);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    @RegisterExtension
    private final TestResources resources = new TestResources();

    private final Map<String, Object> clientSettings = new HashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private SocketFactory sockets = SocketFactory.getDefault();

    @AfterEach
    void stopThreads() {
        threads.shutdown();
    }

    // Few senders use TLS, because encryption is slow without the optimizing compiler, which tests turn off.
    @ParameterizedTest(name = "{0} senders, heap {1}, TLS {2}")
    @CsvSource({"20, 512m, false", "2, 128m, true"})
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void storesAllRequestsAndKeepsServingOthers(int senders, String heap, boolean tls) throws Exception {
        DaybookProcess proxy = startProxy(heap, tls);
        HostPort address = HostPort.parse(proxy.awaitReady().replaceAll(".*kafka=(\\S+).*", "$1"));
        clientSettings.put("bootstrap.servers", address.toString());
        Admin admin = resources.own(Admin.create(clientSettings));
        admin.createTopics(List.of(new NewTopic("large", PARTITIONS, (short) 1), new NewTopic("small", 1, (short) 1)))
                .all()
                .get();
        // Small records take the most time, so only a few partitions get them.
        List<MemoryRecords> batches = new ArrayList<>(List.of(batch(1), batch(100), batch(1_000), batch(1_000_000)));
        batches.addAll(Collections.nCopies(PARTITIONS - batches.size(), batch(100_000)));
        byte[] request = request(batches);
        assertThat(request.length).isBetween(REQUEST_BYTES - 100_000, REQUEST_BYTES);

        for (int i = 0; i < STALLED_SENDERS; i++) {
            beginRequest(address, request).getOutputStream().write(request, 0, STALL_POSITION);
        }
        List<Future<AbstractResponse>> responses = new ArrayList<>();
        for (int i = 0; i < senders; i++) {
            Socket socket = beginRequest(address, request);
            responses.add(threads.submit(() -> completeRequest(socket, request, 0)));
        }
        clientSettings.putAll(Map.of("retries", 0, "enable.idempotence", false, "linger.ms", 100));
        var other = resources.own(
                new KafkaProducer<>(clientSettings, new ByteArraySerializer(), new ByteArraySerializer()));
        Socket slow = beginRequest(address, request);
        int slowPosition = 0;
        int served = 0;
        while (!responses.stream().allMatch(Future::isDone)) {
            assertThat(other.send(new ProducerRecord<>("small", new byte[10_000]))
                            .get()
                            .offset())
                    .isEqualTo(served++);
            int length = Math.min(SLOW_STEP_BYTES, request.length - slowPosition);
            slow.getOutputStream().write(request, slowPosition, length);
            slowPosition += length;
        }
        responses.add(CompletableFuture.completedFuture(completeRequest(slow, request, slowPosition)));

        for (Future<AbstractResponse> response : responses) {
            assertThat(response.get().errorCounts()).isEqualTo(Map.of(Errors.NONE, PARTITIONS));
        }
        Map<TopicPartition, OffsetSpec> ends = IntStream.range(0, PARTITIONS)
                .boxed()
                .collect(Collectors.toMap(index -> new TopicPartition("large", index), index -> OffsetSpec.latest()));
        admin.listOffsets(ends).all().get().forEach((partition, end) -> {
            MemoryRecords batch = batches.get(partition.partition());
            assertThat(end.offset())
                    .isEqualTo(responses.size() * batch.firstBatch().nextOffset());
        });
        assertThat(served).isGreaterThan(1);
        assertThat(proxy.errors()).doesNotContain("OutOfMemoryError", "OutOfDirectMemoryError");
    }

    private DaybookProcess startProxy(String heap, boolean tls) throws Exception {
        // Use the cheap level of leak detection, because the bookies store thousands of entries.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        String metadata = resources.own(EmbeddedBookies.start(3)).uri().toString();
        List<String> arguments = new ArrayList<>(
                List.of("proxy", "start", "--metadata", metadata, "--port", "0", "--set", "proxy.kafka.port=0"));
        if (tls) {
            Programs.require(Programs.installed("openssl") != null, "openssl is not installed");
            Path certificate = directory.resolve("proxy.crt");
            Path key = directory.resolve("proxy.key");
            Tool.of("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=proxy\\/p1")
                    .run("-addext", HOST_NAMES, "-keyout", key.toString(), "-out", certificate.toString())
                    .succeeded();
            arguments.addAll(List.of("--set", "proxy.tls.certificate=" + certificate, "--set", "proxy.tls.key=" + key));
            arguments.addAll(List.of("--set", "proxy.tls.authorities=" + certificate));
            clientSettings.putAll(Map.of("security.protocol", "SSL", "ssl.truststore.type", "PEM"));
            clientSettings.put("ssl.truststore.location", certificate.toString());
            JdkSslContext trusting = (JdkSslContext) SslContextBuilder.forClient()
                    .sslProvider(SslProvider.JDK)
                    .trustManager(certificate.toFile())
                    .build();
            sockets = trusting.context().getSocketFactory();
        }
        // The launcher leaves the limit for direct memory at its default, which is the size of the heap.
        return resources.own(DaybookProcess.start(
                directory.resolve("proxy.log"),
                Map.of(DaybookProcess.HEAP, heap, DaybookProcess.DIRECT_MEMORY, heap),
                arguments));
    }

    private static MemoryRecords batch(int recordBytes) {
        int bytes = REQUEST_BYTES / PARTITIONS - 100;
        try (MemoryRecordsBuilder batch =
                MemoryRecords.builder(ByteBuffer.allocate(bytes), Compression.NONE, TimestampType.CREATE_TIME, 0)) {
            long now = System.currentTimeMillis();
            while (batch.estimatedSizeInBytes() < bytes) {
                batch.append(now, null, new byte[Math.min(recordBytes, bytes - batch.estimatedSizeInBytes())]);
            }
            return batch.build();
        }
    }

    private static byte[] request(List<MemoryRecords> batches) {
        TopicProduceData topic = new TopicProduceData().setName("large");
        for (int index = 0; index < PARTITIONS; index++) {
            topic.partitionData().add(new PartitionProduceData().setIndex(index).setRecords(batches.get(index)));
        }
        ProduceRequestData data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(120_000);
        data.topicData().add(topic);
        return new ProduceRequest(data, HEADER.apiVersion())
                .serializeWithHeader(HEADER)
                .array();
    }

    private Socket beginRequest(HostPort address, byte[] request) throws IOException {
        Socket socket = resources.own(sockets.createSocket(address.host(), address.port()));
        socket.getOutputStream()
                .write(ByteBuffer.allocate(Integer.BYTES).putInt(request.length).array());
        return socket;
    }

    private static AbstractResponse completeRequest(Socket socket, byte[] request, int from) throws IOException {
        socket.getOutputStream().write(request, from, request.length - from);
        DataInputStream input = new DataInputStream(socket.getInputStream());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(input.readNBytes(input.readInt())), HEADER);
    }
}
