package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.client.grpc.GrpcClients;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.proxy.proto.AdminGrpc;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.ConfigureRequest;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.Gap;
import io.daybook.proxy.proto.Position;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.proto.Record;
import io.daybook.proxy.proto.ResolveRequest;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A sealed stream with the offsets 1, 5 and 6, as plain HTTP and gRPC clients see it. */
@Timeout(60)
class CompactionWireTest {
    private static final String URL = ClientKind.proxyUrl();
    private static final String NAME = ClientContract.newName();

    private final DataGrpc.DataBlockingStub data = GrpcClients.newClient(URL, DataGrpc.DataBlockingStub.class);

    @BeforeAll
    static void create() {
        try (Daybook client = ClientKind.PROXY.connect()) {
            CompactionContractTest.createCompacted(client, NAME);
            client.seal(NAME);
        }
    }

    private static AggregatedHttpResponse get(String suffix) {
        return get(suffix, "application/json");
    }

    private static AggregatedHttpResponse get(String suffix, String type) {
        return WebClient.of(URL)
                .blocking()
                .execute(RequestHeaders.of(HttpMethod.GET, "/v1/streams/" + NAME + suffix, "accept", type));
    }

    private static String send(HttpMethod method, String target, String json) {
        return WebClient.of(URL)
                .blocking()
                .execute(RequestHeaders.of(method, "/v1/streams/" + target, "content-type", "application/json"), json)
                .contentUtf8();
    }

    @Test
    void rejectsReadersThatDoNotAcceptHoles() {
        for (String from : List.of("head", "tail", "7")) {
            for (String type : List.of("application/json", "text/event-stream")) {
                assertThat(get("/records?from=" + from, type).contentUtf8()).contains("\"status\":501", "skip=removed");
            }
        }
        assertThat(get("/records?skip=2").status().code()).isEqualTo(400);
        assertThatThrownBy(() -> data.read(
                        ReadRequest.newBuilder().setStream(NAME).setStored(true).build()))
                .hasMessageContainingAll("UNIMPLEMENTED", "REMOVED");
    }

    @Test
    void servesPagesAndEventsWithHoles() {
        AggregatedHttpResponse page = get("/records?skip=removed&limit=2");

        assertThat(page.contentUtf8()).contains("\"offset\":1", "\"offset\":5", "\"next\":6");
        assertThat(page.headers().get("link")).contains("from=6", "skip=removed");
        assertThat(get("/records?skip=removed&from=head", "text/event-stream")
                        .contentUtf8()
                        .lines())
                .filteredOn(line -> line.startsWith("id: "))
                .containsExactly("id: 1", "id: 5", "id: 6");
    }

    @Test
    void findsNoRemovedRecord() {
        assertThat(get("/records/4").contentUtf8()).contains("\"status\":404", "REMOVED");
        assertThat(get("/records/5").contentUtf8()).contains("\"offset\":5");
    }

    @Test
    void endsAndResolvesInHole() {
        ReadRequest request = ReadRequest.newBuilder()
                .setStream(NAME)
                .addSkip(Gap.Reason.REMOVED)
                .setUntil(4)
                .build();
        List<Record> followed = new ArrayList<>();
        data.readSession(request).forEachRemaining(response -> followed.addAll(response.getRecordsList()));

        assertThat(followed).extracting(Record::getOffset).containsExactly(1L);
        assertThat(data.read(request).getRecordsList()).isEqualTo(followed);
        ResolveRequest resolve = ResolveRequest.newBuilder()
                .setStream(NAME)
                .setPosition(Position.newBuilder().setOffset(3))
                .build();
        assertThat(data.resolve(resolve).getOffset()).isEqualTo(3);
    }

    @Test
    void missesNoKeyIfCompactionOvertakesAReadToTheTail() {
        String name = ClientContract.newName();
        int keys = 64;
        // The values exceed what the proxy and the connection buffer.
        byte[] large = new byte[512 << 10];
        new SplittableRandom(1).nextBytes(large);
        try (Daybook client = ClientKind.PROXY.connect()) {
            client.create(name, StreamConfig.DEFAULT.withCompaction(CompactionPolicy.ON));
            LogWriter writer = client.openWriter(name);
            for (byte key = 0; key < keys; key++) {
                writer.append(LogRecord.of(large).withKey(new byte[] {key}));
            }
            Awaiting.until(
                    "the records are readable", () -> client.describe(name).tail() == keys);
            Iterator<ReadResponse> session = data.readSession(ReadRequest.newBuilder()
                    .setStream(name)
                    .addSkip(Gap.Reason.REMOVED)
                    .setToTail(true)
                    .build());
            List<Record> read = new ArrayList<>(session.next().getRecordsList());

            for (byte key = 0; key < keys; key++) {
                writer.append(LogRecord.of("new").withKey(new byte[] {key}));
            }
            CompactionContractTest.compact(client.open(name), 2L * keys);
            session.forEachRemaining(response -> read.addAll(response.getRecordsList()));

            assertThat(read.stream().map(Record::getKey).distinct()).hasSize(keys);
            assertThat(read.getLast().getOffset()).isEqualTo(2L * keys - 1);
        }
    }

    @Test
    void keepsSettingsThatOlderClientDoesNotKnow() {
        AdminGrpc.AdminBlockingStub admin = GrpcClients.newClient(URL, AdminGrpc.AdminBlockingStub.class);
        Config current = admin.describe(
                        StreamRequest.newBuilder().setStream(NAME).build())
                .getConfig();
        Config known = current.toBuilder().clearCompaction().build();

        Config changed = admin.configure(ConfigureRequest.newBuilder()
                        .setStream(NAME)
                        .setBefore(known)
                        .setAfter(known.toBuilder().setCodec("NONE"))
                        .build())
                .getConfig();

        assertThat(changed).isEqualTo(current.toBuilder().setCodec("NONE").build());
    }

    @Test
    void keepsOnlyTheRetentionLimitsThatTheRequestForCompactionNames() {
        String name = ClientContract.newName();
        send(HttpMethod.PUT, name, "{\"retentionAge\":\"7d\",\"retentionSize\":\"1GiB\"}");

        assertThat(send(HttpMethod.PATCH, name, "{\"compact\":true,\"retentionSize\":\"1GiB\"}"))
                .contains("\"retentionAge\":\"0s\",\"retentionSize\":\"1GiB\"");
        assertThat(send(HttpMethod.PATCH, name, "{\"compact\":true}")).contains("\"retentionSize\":\"1GiB\"");
    }

    @Test
    void configuresAndRequestsCompactionOverHttp() {
        String name = ClientContract.newName();
        String settings =
                "\"compact\":true,\"compactionLagMin\":\"1h\",\"compactionLagMax\":\"2h\",\"compactionDirtyRatio\":0.25,\"tombstoneRetention\":\"3h\"";
        send(HttpMethod.PUT, name, "{" + settings + "}");

        for (String invalid : List.of(
                "{\"compactionDirtyRatio\":2}", "{\"compactionDirtyRatio\":\"1d\"}", "{\"compactionLagMin\":\"3h\"}")) {
            assertThat(send(HttpMethod.PATCH, name, invalid)).contains("INVALID");
        }
        assertThat(send(HttpMethod.POST, name + ":compact", "")).contains(settings, "\"cleanOffset\":0");
    }
}
