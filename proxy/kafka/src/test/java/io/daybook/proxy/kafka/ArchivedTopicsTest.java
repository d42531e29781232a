package io.daybook.proxy.kafka;

import static io.daybook.proxy.kafka.group.GroupClients.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.grpc.GrpcClients;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.archive.ArchiveSetup;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.proxy.kafka.group.GroupClients;
import io.daybook.proxy.kafka.group.GroupConnection;
import io.daybook.proxy.proto.AdminGrpc;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.ConfigureRequest;
import io.daybook.proxy.proto.CreateRequest;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.StartPosition;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.writer.WriterConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Configures and reads an archived topic, whose store can be suspended. */
@Tag("kafka")
@Timeout(300)
final class ArchivedTopicsTest {
    private static final String ENABLE = "remote.storage.enable";
    private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
    private static final TopicPartition EVICTED = new TopicPartition("orders", 0);

    @TempDir
    private Path directory;

    private volatile CompletableFuture<Void> storeResponds = CompletableFuture.completedFuture(null);
    private final KafkaProxies proxies = new KafkaProxies(SharedCluster.newNamespace()
            .withWriter(WriterConfig.DEFAULT.withReadGrace(Duration.ofMillis(200)))
            .withArchive(ArchiveConfig.DEFAULT.withStores((location, credentials) ->
                    new SuspendableStore(ObjectStores.INSTALLED.open(location, credentials)))));
    // This memory suffices for eight readers.
    private final ProxyProcess proxy = proxies.start(
            KafkaProxies.CONFIG.toBuilder().memory(DataSize.mebibytes(48)).build());
    private final Admin admin = proxies.admin();
    private final Daybook daybook = GroupClients.connect(proxies);
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @AfterEach
    void close() {
        storeResponds.complete(null);
        admin.close();
        daybook.close();
        proxies.close();
    }

    @Test
    void mapsKafkasConfigsToThePolicy() throws Exception {
        assertThatThrownBy(() -> create(Map.of(ENABLE, "true")))
                .hasCauseInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("archive init");
        admin.createTopics(List.of(
                        new NewTopic("mirrored", 1, (short) 1).configs(Map.of("remote.log.delete.on.disable", "true"))))
                .all()
                .get();
        initArchive();
        create(Map.of(ENABLE, "true", "local.retention.ms", "1000", "retention.ms", "5000"));
        admin.createPartitions(Map.of("orders", NewPartitions.increaseTo(3)))
                .all()
                .get();
        assertThat(policy("orders/2")).isEqualTo(ArchivePolicy.ON.withKeepLocal(Duration.ofSeconds(1)));
        Map.of(
                        "local.retention.ms",
                        "-1",
                        "retention.ms",
                        "999",
                        "local.retention.bytes",
                        "-3",
                        "remote.log.copy.disable",
                        "true",
                        "remote.log.delete.on.disable",
                        "true")
                .forEach((name, value) -> assertThatThrownBy(() -> set(name, value))
                        .hasCauseInstanceOf(InvalidConfigurationException.class)
                        .hasMessageContaining(name));
        resetAll();
        assertThat(policy("orders/2")).isEqualTo(ArchivePolicy.OFF);

        assertThat(patch("{\"archive\":true,\"keepLocal\":null,\"keepLocalSize\":0}"))
                .contains("\"keepLocal\":\"forever\"", "\"copiedOffset\":0");
        set("segment.ms", "5000");
        resetAll();
        assertThat(policy("orders")).isEqualTo(ArchivePolicy.ON.withKeepLocalSize(DataSize.bytes(0)));
        assertThat(List.of(described(ENABLE), described("local.retention.ms"), described("local.retention.bytes")))
                .containsExactly("false", "-2", "0");
        for (String partition : List.of("orders/1", "orders/2")) {
            assertThat(described(ENABLE))
                    .as("while %s is not archived", partition)
                    .isEqualTo("false");
            daybook.configure(partition, stream -> stream.withArchive(ArchivePolicy.ON));
        }
        assertThat(described(ENABLE)).isEqualTo("true");
    }

    @Test
    void olderGrpcClientsNeitherClearNorInheritTheMaximumExposure() {
        initArchive();
        ArchivePolicy bounded = ArchivePolicy.ON.withExposureMax(Duration.ofMinutes(5));
        AdminGrpc.AdminBlockingStub grpc = GrpcClients.newClient(proxy.url(), AdminGrpc.AdminBlockingStub.class);
        Config complete = Messages.of(daybook.defaults().withArchive(bounded));
        Config older = complete.toBuilder()
                .setArchive(complete.getArchive().toBuilder().clearExposureMax())
                .build();
        grpc.setDefaults(complete);
        grpc.create(CreateRequest.newBuilder()
                .setStream("bounded")
                .setConfig(complete)
                .build());

        grpc.setDefaults(older);
        grpc.configure(ConfigureRequest.newBuilder()
                .setStream("bounded")
                .setBefore(older)
                .setAfter(older)
                .build());
        grpc.create(
                CreateRequest.newBuilder().setStream("older").setConfig(older).build());

        assertThat(daybook.defaults().archive()).isEqualTo(bounded);
        assertThat(policy("bounded")).isEqualTo(bounded);
        assertThat(policy("older")).isEqualTo(ArchivePolicy.ON);
    }

    @Test
    void keepsTheMaximumExposureIfKafkasConfigsChange() throws Exception {
        initArchive();
        create(Map.of(ENABLE, "true"));
        assertThat(patch("{\"exposureMax\":\"5m\"}")).contains("\"exposureMax\":\"5min\"");

        set("local.retention.ms", "1000");
        resetAll();

        assertThat(policy("orders").exposureMax()).isEqualTo(Duration.ofMinutes(5));
        assertThat(patch("{\"exposureMax\":null}")).contains("\"exposureMax\":\"unlimited\"");
    }

    @Test
    void onlyStoresTheConfigsInANamespaceOfAnEarlierRelease() throws Exception {
        inNamespace((cluster, layout) -> cluster.store()
                .delete(layout.config(), MetaStore.ANY_VERSION, cluster.loops().of(0)));
        create(Map.of(ENABLE, "true", "local.retention.ms", "-7", "remote.log.copy.disable", "true"));
        set("local.retention.bytes", "5");
        assertThat(described(ENABLE)).isEqualTo("true");

        inNamespace((cluster, layout) -> new NamespaceFeatures(
                        cluster.store(), layout, cluster.loops().of(0))
                .enable(StreamFeature.supported()));
        initArchive();
        set("retention.bytes", "1");
        assertThat(described(ENABLE)).isEqualTo("false");
        assertThat(policy("orders")).isEqualTo(ArchivePolicy.OFF);
    }

    @Test
    void servesOtherReadsWhileTheStoreDoesNotRespond() throws Exception {
        initArchive();
        daybook.setDefaults(daybook.defaults().withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ZERO)));
        create(Map.of());
        for (String value : List.of("a", "b", "c")) {
            appendSegment("orders", value);
        }
        eventually().until(() -> offset(OffsetSpec.earliestLocal()) == 3 && offset(OffsetSpec.latestTiered()) == 2);
        assertThat(offset(OffsetSpec.earliest())).isZero();
        assertThat(offset(OffsetSpec.earliestPendingUpload())).isEqualTo(3);
        daybook.seal("orders");
        storeResponds = new CompletableFuture<>();

        var events =
                IntStream.range(0, 12).mapToObj(i -> get("text/event-stream")).toList();
        var pages =
                IntStream.range(0, 12).mapToObj(i -> get("application/json")).toList();
        appendLocalSegment("orders/1", "local");
        try (var consumer = proxies.consumer(Map.of("auto.offset.reset", "none"));
                GroupConnection connection = new GroupConnection(proxy)) {
            consumer.assign(List.of(EVICTED, new TopicPartition("orders", 1)));
            consumer.seekToBeginning(List.of());
            assertThat(GroupClients.read(consumer, 1)).containsExactly("local");
            assertThat(connection.send(searchByTime(1), 7).errorCounts()).containsOnlyKeys(Errors.KAFKA_STORAGE_ERROR);

            storeResponds.complete(null);
            assertThat(GroupClients.read(consumer, 3)).containsExactly("a", "b", "c");
        }
        assertThat(offset(OffsetSpec.forTimestamp(1))).isZero();
        pages.forEach(body -> assertThat(body.join()).contains("\"offset\":0"));
        events.forEach(body -> assertThat(body.join()).containsSubsequence("id: 0", "id: 1", "id: 2"));
    }

    @Test
    void searchesThatWaitForTheStoreReleaseTheirMemory() throws Exception {
        initArchive();
        daybook.setDefaults(daybook.defaults().withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ZERO)));
        create(Map.of());
        appendSegment("orders", "a");
        appendSegment("orders", "b");
        appendLocalSegment("orders/1", "local");
        eventually().until(() -> offset(OffsetSpec.earliestLocal()) == 2);
        daybook.seal("orders");
        storeResponds = new CompletableFuture<>();

        List<CompletableFuture<String>> searches = IntStream.range(0, 16)
                .mapToObj(i ->
                        send("/records?fromTxid=0", HttpRequest.newBuilder().header("accept", "text/event-stream")))
                .toList();
        try (var consumer = proxies.consumer(Map.of("auto.offset.reset", "none"));
                GroupConnection connection = new GroupConnection(proxy)) {
            assertThat(connection.send(searchByTime(1), 7).errorCounts()).containsOnlyKeys(Errors.KAFKA_STORAGE_ERROR);
            consumer.assign(List.of(new TopicPartition("orders", 1)));
            consumer.seekToBeginning(List.of());
            assertThat(GroupClients.read(consumer, 1)).containsExactly("local");
        }

        storeResponds.complete(null);
        searches.forEach(body -> assertThat(body.join()).containsSubsequence("id: 0", "id: 1"));
    }

    @Test
    void searchesForTheLargestTimestampLeaveMemoryToOthers() throws Exception {
        initArchive();
        daybook.setDefaults(daybook.defaults().withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ZERO)));
        create(Map.of());
        appendSegment("orders", "a");
        daybook.seal("orders");
        eventually().until(() -> offset(OffsetSpec.earliestLocal()) == 1);
        storeResponds = new CompletableFuture<>();

        List<CompletableFuture<Map<Errors, Integer>>> searches = IntStream.range(0, 24)
                .mapToObj(i -> startSearch(ListOffsetsRequest.MAX_TIMESTAMP))
                .toList();

        assertThat(searches)
                .allSatisfy(errors -> assertThat(errors.join()).containsOnlyKeys(Errors.KAFKA_STORAGE_ERROR));
        assertThat(proxy.metrics().series())
                .filteredOn(series -> series.name().equals("daybook.proxy.memory.rejections"))
                .extracting(Metrics.Series::value)
                .containsOnly(0L);
        storeResponds.complete(null);
        assertThat(offset(OffsetSpec.maxTimestamp())).isZero();
    }

    @Test
    void aTruncationDuringASearchIsRetriable() throws Exception {
        initArchive();
        daybook.setDefaults(daybook.defaults().withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ZERO)));
        create(Map.of());
        appendSegment("orders", "a");
        appendSegment("orders", "b");
        eventually().until(() -> offset(OffsetSpec.earliestLocal()) == 2);
        storeResponds = new CompletableFuture<>();

        CompletableFuture<Map<Errors, Integer>> search = startSearch(1);
        eventually().until(() -> storeResponds.getNumberOfDependents() > 0);
        daybook.truncate("orders", StartPosition.offset(1));
        eventually().until(() -> offset(OffsetSpec.earliest()) == 1);
        storeResponds.complete(null);

        assertThat(search.join().keySet()).isSubsetOf(Errors.NONE, Errors.KAFKA_STORAGE_ERROR);
        assertThat(offset(OffsetSpec.forTimestamp(1))).isEqualTo(1);
    }

    private CompletableFuture<Map<Errors, Integer>> startSearch(long timestamp) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try (GroupConnection connection = new GroupConnection(proxy)) {
                        return connection.send(searchByTime(timestamp), 7).errorCounts();
                    } catch (IOException failure) {
                        throw new UncheckedIOException(failure);
                    }
                },
                search -> new Thread(search).start());
    }

    @Test
    void aPageFailsIfTheStoreDoesNotRespond() throws Exception {
        initArchive();
        daybook.setDefaults(daybook.defaults().withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ZERO)));
        create(Map.of());
        appendSegment("orders", "a");
        appendSegment("orders", "b");
        eventually().until(() -> offset(OffsetSpec.earliestLocal()) == 2);
        storeResponds = new CompletableFuture<>();

        assertThat(get("application/json").join()).contains("READ_STALLED", "archive status");
    }

    private static ListOffsetsRequest.Builder searchByTime(long timestamp) {
        return ListOffsetsRequest.Builder.forConsumer(true, IsolationLevel.READ_UNCOMMITTED)
                .setTargetTimes(List.of(new ListOffsetsTopic()
                        .setName("orders")
                        .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(timestamp)))));
    }

    private void initArchive() {
        inNamespace((cluster, layout) -> new ArchiveSetup(
                        cluster.store(),
                        layout,
                        ArchiveConfig.DEFAULT,
                        new SecureEntropy(),
                        cluster.loops().of(0))
                .init(directory.toString()));
    }

    private void inNamespace(BiFunction<Cluster, NamespaceLayout, CompletableFuture<?>> change) {
        try (Cluster cluster =
                Cluster.open(SharedCluster.uri(), ClientConfig.DEFAULT).join()) {
            change.apply(
                            cluster,
                            NamespaceLayout.of(
                                    proxies.namespace().streamRoot(),
                                    proxies.namespace().namespace()))
                    .join();
        }
    }

    private void appendSegment(String stream, String value) {
        try (LogWriter writer = daybook.openWriter(stream)) {
            writer.append(value);
        }
    }

    private void appendLocalSegment(String stream, String value) {
        daybook.configure(stream, config -> config.withArchive(ArchivePolicy.ON));
        appendSegment(stream, value);
    }

    private ArchivePolicy policy(String stream) {
        return daybook.describe(stream).config().archive();
    }

    private void create(Map<String, String> configs) throws Exception {
        admin.createTopics(List.of(new NewTopic("orders", 2, (short) 1).configs(configs)))
                .all()
                .get();
    }

    private void set(String name, String value) throws Exception {
        admin.incrementalAlterConfigs(Map.of(
                        TOPIC, List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET))))
                .all()
                .get();
    }

    private void resetAll() throws IOException {
        try (GroupConnection connection = new GroupConnection(proxy)) {
            var request =
                    new AlterConfigsRequest.Builder(Map.of(TOPIC, new AlterConfigsRequest.Config(List.of())), false);
            assertThat(connection.send(request, 2).errorCounts()).containsOnlyKeys(Errors.NONE);
        }
    }

    private String described(String name) throws Exception {
        return admin.describeConfigs(List.of(TOPIC))
                .values()
                .get(TOPIC)
                .get()
                .get(name)
                .value();
    }

    private long offset(OffsetSpec query) throws Exception {
        return admin.listOffsets(Map.of(EVICTED, query))
                .partitionResult(EVICTED)
                .get()
                .offset();
    }

    private CompletableFuture<String> get(String type) {
        return send("/records?from=head", HttpRequest.newBuilder().header("accept", type));
    }

    private String patch(String json) {
        return send(
                        "",
                        HttpRequest.newBuilder()
                                .header("content-type", "application/json")
                                .method("PATCH", HttpRequest.BodyPublishers.ofString(json)))
                .join();
    }

    private CompletableFuture<String> send(String suffix, HttpRequest.Builder request) {
        return http.sendAsync(
                        request.uri(URI.create(proxy.url() + "/v1/streams/orders" + suffix))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .thenApply(HttpResponse::body);
    }

    private final class SuspendableStore implements ObjectStore {
        private final ObjectStore delegate;

        SuspendableStore(ObjectStore delegate) {
            this.delegate = delegate;
        }

        @Override
        public Promise<byte[]> get(String key, long position, int lengthMax, Loop loop) {
            return loop.adopt(storeResponds).thenCompose(resumed -> delegate.get(key, position, lengthMax, loop));
        }

        @Override
        public Promise<Void> put(String key, List<byte[]> parts, Loop loop) {
            return delegate.put(key, parts, loop);
        }

        @Override
        public Promise<ObjectStore.Page> list(String prefix, String token, Loop loop) {
            return delegate.list(prefix, token, loop);
        }

        @Override
        public Promise<ObjectStore.Page> listDirectories(String prefix, String token, Loop loop) {
            return delegate.listDirectories(prefix, token, loop);
        }

        @Override
        public Promise<Void> delete(String key, Loop loop) {
            return delegate.delete(key, loop);
        }

        @Override
        public void close() {
            delegate.close();
        }
    }
}
