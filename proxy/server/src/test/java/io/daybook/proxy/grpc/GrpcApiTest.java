package io.daybook.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.client.BlockingWebClient;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.grpc.GrpcJsonMarshaller;
import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.proto.AdminGrpc;
import io.daybook.proxy.proto.AdminGrpc.AdminBlockingStub;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.CommandRequest;
import io.daybook.proxy.proto.CompactionConfig;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.ConfigureRequest;
import io.daybook.proxy.proto.CreateRequest;
import io.daybook.proxy.proto.Cursor;
import io.daybook.proxy.proto.CursorEpochRequest;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.CursorResponse;
import io.daybook.proxy.proto.CursorsGrpc;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.DataGrpc.DataBlockingStub;
import io.daybook.proxy.proto.DefaultsRequest;
import io.daybook.proxy.proto.LastSequenceRequest;
import io.daybook.proxy.proto.LeadRequest;
import io.daybook.proxy.proto.LeadResponse;
import io.daybook.proxy.proto.Position;
import io.daybook.proxy.proto.Producer;
import io.daybook.proxy.proto.ProxiesGrpc;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.proto.Record;
import io.daybook.proxy.proto.RenewRequest;
import io.daybook.proxy.proto.Stream;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.proto.TruncateRequest;
import io.daybook.proxy.proto.WatchRequest;
import io.daybook.proxy.proto.WatchResponse;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A proxy as seen by a stock gRPC client with its default settings. */
class GrpcApiTest {
    private static RunningProxies proxies;
    private static String url;
    private static ManagedChannel channel;
    private static DataBlockingStub data;
    private static AdminBlockingStub admin;

    @BeforeAll
    static void start() {
        proxies = new RunningProxies();
        url = proxies.start(ProxyConfig.DEFAULT);
        channel = connect(url);
        data = DataGrpc.newBlockingStub(channel);
        admin = AdminGrpc.newBlockingStub(channel);
    }

    @AfterAll
    static void stop() throws Exception {
        channel.shutdownNow();
        proxies.close();
    }

    private static ManagedChannel connect(String proxy) {
        return Grpc.newChannelBuilder(proxy.substring("http://".length()), InsecureChannelCredentials.create())
                .build();
    }

    /** The responses and the final status of a call. */
    private static final class Received<Q, A> implements ClientResponseObserver<Q, A> {
        final BlockingQueue<A> responses = new LinkedBlockingQueue<>();
        final CompletableFuture<Status> status = new CompletableFuture<>();
        volatile ClientCallStreamObserver<Q> call;
        volatile StreamException failure;

        @Override
        public void beforeStart(ClientCallStreamObserver<Q> started) {
            call = started;
        }

        @Override
        public void onNext(A response) {
            responses.add(response);
        }

        @Override
        public void onError(Throwable thrown) {
            failure = Failures.from(thrown);
            status.complete(Status.fromThrowable(thrown));
        }

        @Override
        public void onCompleted() {
            status.complete(Status.OK);
        }

        A next() throws InterruptedException {
            A response = responses.poll(30, TimeUnit.SECONDS);
            assertThat(response).as("a response; the call is %s", status).isNotNull();
            return response;
        }

        Status.Code end() {
            return Awaiting.real(status).getCode();
        }
    }

    private static Config create(String stream, Config.Builder config) {
        return admin.create(CreateRequest.newBuilder()
                        .setStream(stream)
                        .setConfig(config)
                        .build())
                .getConfig();
    }

    private static void create(String stream) {
        create(stream, Config.newBuilder());
    }

    private static AppendRequest.Builder append(String stream, int count, int bytes) {
        Record record = Record.newBuilder()
                .setValue(ByteString.copyFrom(new byte[bytes]))
                .build();
        return AppendRequest.newBuilder().setStream(stream).addAllRecords(Collections.nCopies(count, record));
    }

    private static ReadRequest.Builder read(String stream) {
        return ReadRequest.newBuilder().setStream(stream);
    }

    private static Received<ReadRequest, ReadResponse> follow(ManagedChannel to, String stream) {
        Received<ReadRequest, ReadResponse> session = new Received<>();
        DataGrpc.newStub(to).readSession(read(stream).build(), session);
        return session;
    }

    private static Received<CursorRequest, CursorResponse> hold(String stream, CursorRequest.Builder first) {
        Received<CursorRequest, CursorResponse> session = new Received<>();
        CursorsGrpc.newStub(channel)
                .hold(session)
                .onNext(first.setStream(stream).setCursor("c").build());
        return session;
    }

    private static void assertFails(Status.Code code, String message, ThrowingCallable call) {
        assertThatThrownBy(call).hasMessageStartingWith(code.name()).hasMessageContaining(message);
    }

    private static void awaitOpenReaders(int count) {
        Awaiting.value(
                "the proxy has %d readers".formatted(count),
                () -> proxies.metric(url, "daybook.stream.readers"),
                open -> open == count);
    }

    // ---- configuration

    @Test
    void servesMessagesAsJsonAndIgnoresUnknownFields() throws IOException {
        byte[] request = "{\"stream\": \"as-json\", \"unknown\": 1}".getBytes(StandardCharsets.UTF_8);
        byte[] frame = ByteBuffer.allocate(5 + request.length)
                .put((byte) 0)
                .putInt(request.length)
                .put(request)
                .array();
        var method = AdminGrpc.getCreateMethod();

        AggregatedHttpResponse response = BlockingWebClient.of(url)
                .prepare()
                .post("/" + method.getFullMethodName())
                .content(MediaType.parse("application/grpc+json"), frame)
                .execute();

        assertThat(response.trailers().get("grpc-status")).isEqualTo("0");
        byte[] json = Arrays.copyOfRange(
                response.content().array(), 5, response.content().length());
        // Armeria's default marshaller reads the response, and would have written the same text.
        GrpcJsonMarshaller reference = GrpcJsonMarshaller.of(AdminGrpc.getServiceDescriptor());
        var expected = new ByteArrayOutputStream();
        reference.serializeMessage(
                method.getResponseMarshaller(),
                reference.deserializeMessage(method.getResponseMarshaller(), new ByteArrayInputStream(json)),
                expected);
        assertThat(new String(json, StandardCharsets.UTF_8))
                .contains("as-json")
                .isEqualTo(expected.toString(StandardCharsets.UTF_8));
    }

    @Test
    void advisesCreatingAMissingStreamOnlyForAnAppend() {
        assertFails(
                Status.Code.NOT_FOUND,
                "create it first",
                () -> data.append(append("misspelt", 1, 1).build()));
        assertFails(
                Status.Code.NOT_FOUND,
                "list the streams",
                () -> data.read(read("misspelt").build()));
    }

    @Test
    void keepsUnsetFieldsAndAppliesExplicitZeros() {
        Config before = admin.defaults(DefaultsRequest.getDefaultInstance());
        Config defaults =
                admin.setDefaults(Config.newBuilder().setRetentionSize(1L << 40).build());
        try {
            assertThat(defaults)
                    .isEqualTo(before.toBuilder().setRetentionSize(1L << 40).build());
            Config created = create("partial", Config.newBuilder().setRetentionAge(60_000));
            assertThat(created)
                    .isEqualTo(defaults.toBuilder().setRetentionAge(60_000).build());

            ConfigureRequest.Builder change = ConfigureRequest.newBuilder()
                    .setStream("partial")
                    .setAfter(Config.newBuilder().setRetentionAge(0));
            assertFails(
                    Status.Code.INVALID_ARGUMENT,
                    "another request has changed",
                    () -> admin.configure(change.clone()
                            .setBefore(Config.newBuilder().setRetentionAge(1))
                            .build()));
            assertThat(admin.configure(change.build()).getConfig()).isEqualTo(defaults);

            Config.Builder table = Config.newBuilder()
                    .setCompaction(CompactionConfig.newBuilder().setEnabled(true));
            assertThat(create("table", table).getRetentionSize()).isZero();
            assertThat(create("expiring", table.setRetentionSize(1L << 40)).getRetentionSize())
                    .isEqualTo(1L << 40);

            // A client that was generated without optional fields omits the zeros of a whole configuration.
            assertThat(create("whole", before.toBuilder().clearRetentionSize())).isEqualTo(before);
        } finally {
            admin.setDefaults(before);
        }
    }

    @Test
    void appliesAllConcurrentPartialUpdates() {
        create("concurrent");
        Config wanted = Config.newBuilder()
                .setRetentionAge(60_000)
                .setRetentionSize(1 << 30)
                .setCodec("ZSTD")
                .setFenceRequired(true)
                .build();
        String other = proxies.start(ProxyConfig.DEFAULT);
        List<ManagedChannel> channels = List.of(channel, connect(other));
        AdminGrpc.newBlockingStub(channels.get(1)).defaults(DefaultsRequest.getDefaultInstance());
        List<Received<ConfigureRequest, Stream>> calls = new ArrayList<>();

        wanted.getAllFields().forEach((field, value) -> {
            Received<ConfigureRequest, Stream> call = new Received<>();
            AdminGrpc.newStub(channels.get(calls.size() % 2))
                    .configure(
                            ConfigureRequest.newBuilder()
                                    .setStream("concurrent")
                                    .setAfter(Config.newBuilder().setField(field, value))
                                    .build(),
                            call);
            calls.add(call);
        });

        List<Status.Code> codes = calls.stream().map(Received::end).toList();
        channels.get(1).shutdownNow();
        proxies.stop(other);

        assertThat(codes).containsOnly(Status.Code.OK);
        Config stored = admin.describe(
                        StreamRequest.newBuilder().setStream("concurrent").build())
                .getConfig();
        assertThat(stored.getAllFields()).containsAllEntriesOf(wanted.getAllFields());
    }

    // ---- sizes and malformed requests

    @Test
    void fitsPagesIntoDefaultLimitAndAcceptsCompressedRequests() {
        create("pages");
        for (int i = 0; i < 2; i++) {
            data.withCompression("gzip").append(append("pages", 2_500, 1 << 10).build());
        }

        ReadResponse first = data.read(read("pages").setMinOffset(5_000).build());
        ReadRequest.Builder rest = read("pages").setFrom(Position.newBuilder().setOffset(first.getNext()));

        assertThat(first.getRecordsCount() + data.read(rest.build()).getRecordsCount())
                .isEqualTo(5_000);
        assertThat(data.read(read("pages").setUntil(3).build()).getNext()).isEqualTo(3);
    }

    @Test
    void rejectsOversizedRequestEvenIfCompressed() {
        AppendRequest huge = append("oversized", 9, 1 << 20).build();

        assertFails(Status.Code.RESOURCE_EXHAUSTED, "", () -> data.append(huge));
        assertFails(
                Status.Code.RESOURCE_EXHAUSTED,
                "",
                () -> data.withCompression("gzip").append(huge));
    }

    @Test
    void shortensLongErrorMessageToFitTrailers() {
        assertFails(
                Status.Code.INVALID_ARGUMENT,
                "codec must be one of",
                () -> create("long", Config.newBuilder().setCodec("\u20ac".repeat(20_000))));
    }

    @Test
    void rejectsValuesOutOfRange() {
        create("ranges");
        Map<String, ThrowingCallable> calls = Map.of(
                "place",
                        () -> data.read(read("ranges")
                                .setFrom(Position.newBuilder().setPlaceValue(7))
                                .build()),
                "reason", () -> data.read(read("ranges").addSkipValue(9).build()),
                "offset",
                        () -> data.read(read("ranges")
                                .setFrom(Position.newBuilder().setOffset(-1))
                                .build()),
                "time",
                        () -> data.read(read("ranges")
                                .setFrom(Position.newBuilder().setTime(-1))
                                .build()),
                "wait", () -> data.read(read("ranges").setWaitMs(-1).build()),
                "expected_offset",
                        () -> data.append(
                                append("ranges", 1, 1).setExpectedOffset(-1).build()),
                "producer",
                        () -> data.append(append("ranges", 1, 1)
                                .setProducer(Producer.newBuilder().setName("p").setSequence(-1))
                                .build()),
                "digest", () -> create("digest", Config.newBuilder().setDigest("SHA1")));

        calls.forEach((field, call) -> assertFails(Status.Code.INVALID_ARGUMENT, field, call));
        assertThat(hold("ranges", CursorRequest.newBuilder().setLease(1)).end())
                .isEqualTo(Status.Code.INVALID_ARGUMENT);
    }

    @Test
    void rejectsProducerWithoutNameOrNumber() {
        create("anonymous");
        AppendRequest.Builder append = append("anonymous", 1, 1);
        LastSequenceRequest.Builder last = LastSequenceRequest.newBuilder().setStream("anonymous");
        String message = "neither a name nor a number";

        for (Producer.Builder producer :
                List.of(Producer.newBuilder(), Producer.newBuilder().setName(""))) {
            assertFails(
                    Status.Code.INVALID_ARGUMENT,
                    message,
                    () -> data.append(append.setProducer(producer).build()));
        }
        assertFails(
                Status.Code.INVALID_ARGUMENT,
                message,
                () -> data.lastSequence(last.clone().setProducerName("").build()));

        assertThat(data.append(append.setProducer(Producer.newBuilder().setNumber(0))
                                .build())
                        .getFirstOffset())
                .isZero();
        assertThat(data.lastSequence(last.setProducer(0).build()).getSequence()).isZero();
    }

    @Test
    void rejectsTruncateAndConfigureWithoutArgument() {
        create("unchanged");
        TruncateRequest.Builder truncate = TruncateRequest.newBuilder().setStream("unchanged");

        assertFails(Status.Code.INVALID_ARGUMENT, "before is required", () -> admin.truncate(truncate.build()));
        assertFails(
                Status.Code.INVALID_ARGUMENT,
                "before is required",
                () -> admin.truncate(
                        truncate.setBefore(Position.getDefaultInstance()).build()));
        assertFails(
                Status.Code.INVALID_ARGUMENT,
                "after is required",
                () -> admin.configure(
                        ConfigureRequest.newBuilder().setStream("unchanged").build()));
        admin.truncate(truncate.setBefore(Position.newBuilder().setPlace(Position.Place.HEAD))
                .build());
    }

    @Test
    void suggestsBatchSizeWhenRecordSizeDoesNotFit() {
        Config.Builder config = Config.newBuilder().setRecordSizeMax(4 << 20);

        assertFails(
                Status.Code.INVALID_ARGUMENT,
                "set the batch size to at least 4160KiB",
                () -> create("large-records", config));
        create("large-records", config.setBatchSizeMax(4160 << 10));
    }

    @Test
    void findsLastSequenceByProducerName() {
        create("producer");
        data.append(append("producer", 1, 1)
                .setProducer(Producer.newBuilder().setName("p"))
                .build());
        LastSequenceRequest.Builder request = LastSequenceRequest.newBuilder().setStream("producer");

        assertThat(data.lastSequence(request.setProducerName("p").build()).getSequence())
                .isZero();
        assertThat(data.lastSequence(request.setProducerName("q").build()).getSequence())
                .isEqualTo(-1);
    }

    // ---- cancellation and flow control

    @Test
    void toleratesManyCancelledCallsWithoutLoggingErrors() throws Exception {
        create("cancelled");
        PrintStream log = System.err;
        ByteArrayOutputStream logged = new ByteArrayOutputStream();
        System.setErr(new PrintStream(logged, true, StandardCharsets.UTF_8));
        try {
            Received<ReadRequest, ReadResponse> kept = follow(channel, "cancelled");
            kept.next();
            List<Received<ReadRequest, ReadResponse>> sessions = IntStream.range(0, 450)
                    .mapToObj(i -> follow(channel, "cancelled"))
                    .toList();
            for (Received<ReadRequest, ReadResponse> session : sessions) {
                session.next();
                session.call.cancel("done", null);
            }

            data.append(append("cancelled", 1, 1).build());
            while (kept.next().getRecordsCount() == 0) {
                assertThat(kept.status).isNotDone();
            }
            kept.call.cancel("done", null);
            awaitOpenReaders(0);
        } finally {
            System.setErr(log);
        }
        assertThat(logged.toString(StandardCharsets.UTF_8)).doesNotContain("ERROR");
    }

    @Test
    void closesReaderOfCancelledLongPoll() {
        create("poll");
        for (long minOffset : new long[] {0, 5}) {
            awaitOpenReaders(0);
            Received<ReadRequest, ReadResponse> poll = new Received<>();
            Position from = Position.newBuilder().setOffset(minOffset).build();
            DataGrpc.newStub(channel)
                    .read(
                            read("poll")
                                    .setFrom(from)
                                    .setMinOffset(minOffset)
                                    .setWaitMs(300_000)
                                    .build(),
                            poll);
            awaitOpenReaders(1);

            poll.call.cancel("done", null);
        }
        awaitOpenReaders(0);
    }

    /**
     * A gRPC library would report the expired deadline itself, so this test uses plain HTTP/2 to see the proxy's
     * response.
     */
    @Test
    void reportsTimeoutAsDeadlineExceeded() {
        create("expired");
        byte[] poll = read("expired").setWaitMs(300_000).build().toByteArray();
        byte[] frame = ByteBuffer.allocate(5 + poll.length)
                .put((byte) 0)
                .putInt(poll.length)
                .put(poll)
                .array();
        RequestHeaders headers = RequestHeaders.builder(HttpMethod.POST, "/daybook.v1.Data/Read")
                .add("content-type", "application/grpc")
                .add("grpc-timeout", "100m")
                .build();

        for (HttpRequest request :
                List.of(HttpRequest.of(headers, HttpData.wrap(frame)), HttpRequest.streaming(headers))) {
            AggregatedHttpResponse response = Awaiting.real(
                    WebClient.of(url.replace("http:", "h2c:")).execute(request).aggregate());

            assertThat(response.headers().getInt("grpc-status")).isEqualTo(Status.Code.DEADLINE_EXCEEDED.value());
        }
    }

    /** The proxy stops reading commits while they wait for a cursor that another call holds. */
    @Test
    void keepsConnectionUsableWhileSessionIsStalled() throws Exception {
        create("stalled");
        Received<CursorRequest, CursorResponse> holder = hold("stalled", CursorRequest.newBuilder());
        holder.next();
        Received<CursorRequest, CursorResponse> stalled = hold("stalled", CursorRequest.newBuilder());
        CursorRequest padded = CursorRequest.newBuilder()
                .setStart(Position.newBuilder().setToken("x".repeat(256 << 10)))
                .build();
        for (int i = 0; i < 48; i++) {
            stalled.call.onNext(padded);
        }

        // Both calls share the connection evenly, so the session has stalled before these are all sent.
        for (int i = 0; i < 4; i++) {
            data.withDeadlineAfter(30, TimeUnit.SECONDS)
                    .append(append("stalled", 3, 1 << 20).build());
        }

        assertThat(stalled.status).isNotDone();
        stalled.call.cancel("done", null);
        holder.call.cancel("done", null);
    }

    // ---- cursors

    @Test
    void combinesWritesOfPipelinedCommits() throws Exception {
        create("commits");
        data.append(Messages.append(Collections.nCopies(500, LogRecord.of("r")), AppendOptions.DEFAULT)
                .setStream("commits")
                .build());
        long writes = proxies.metric(url, "daybook.metadata.seconds", "write");
        Received<CursorRequest, CursorResponse> session = hold("commits", CursorRequest.newBuilder());
        for (int offset = 1; offset <= 500; offset++) {
            session.call.onNext(CursorRequest.newBuilder().setOffset(offset).build());
        }
        session.call.onCompleted();

        for (int offset = 0; offset <= 500; offset++) {
            assertThat(session.next().getOffset()).isEqualTo(offset);
        }
        assertThat(session.end()).isEqualTo(Status.Code.OK);
        Cursor stored = CursorsGrpc.newBlockingStub(channel)
                .list(StreamRequest.newBuilder()
                        .setStream("commits")
                        .setWithLag(true)
                        .build())
                .getCursors(0);
        assertThat(stored.getOffset()).isEqualTo(500);
        assertThat(stored.getHolder()).isEmpty();
        assertThat(stored.hasLag()).isTrue();
        assertThat(proxies.metric(url, "daybook.metadata.seconds", "write") - writes)
                .isBetween(1L, 250L);
    }

    @Test
    void notifiesIdleHolderOfCursorTakeover() throws Exception {
        create("taken");
        Received<CursorRequest, CursorResponse> first = hold("taken", CursorRequest.newBuilder());
        long epoch = first.next().getLeaseEpoch();

        Received<CursorRequest, CursorResponse> second =
                hold("taken", CursorRequest.newBuilder().setTakeOver(true));

        assertThat(first.end()).isEqualTo(Status.Code.FAILED_PRECONDITION);
        assertThat(first.failure).isInstanceOf(StreamException.CursorFenced.class);
        assertThat(hold("taken", CursorRequest.newBuilder().setResumeEpoch(epoch))
                        .end())
                .isEqualTo(Status.Code.FAILED_PRECONDITION);
        second.call.cancel("done", null);
    }

    @Test
    void refusesLateCopiesOfConditionalTakeovers() throws Exception {
        create("late");
        assertThat(cursorEpoch("late")).isZero();
        Received<CursorRequest, CursorResponse> first = hold("late", takeOverAt(0));
        long epoch = first.next().getLeaseEpoch();
        assertThat(cursorEpoch("late")).isEqualTo(epoch);
        Received<CursorRequest, CursorResponse> second = hold("late", takeOverAt(epoch));
        second.next();
        assertThat(first.end()).isEqualTo(Status.Code.FAILED_PRECONDITION);

        for (long outdated : new long[] {0, epoch}) {
            Received<CursorRequest, CursorResponse> late = hold("late", takeOverAt(outdated));
            late.call.onCompleted();
            assertThat(late.end()).isEqualTo(Status.Code.FAILED_PRECONDITION);
            assertThat(late.failure).isInstanceOf(StreamException.CursorFenced.class);
        }

        second.call.onCompleted();
        assertThat(second.end()).isEqualTo(Status.Code.OK);
    }

    @Test
    void createsNoCursorForRefusedTakeover() throws Exception {
        create("no-cursor");

        assertThat(hold("no-cursor", takeOverAt(7)).end()).isEqualTo(Status.Code.FAILED_PRECONDITION);
        assertThat(hold("no-cursor", takeOverAt(0).setTakeOver(false)).end()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        assertThat(hold("no-cursor", takeOverAt(0).setResumeEpoch(7)).end()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        assertThat(cursorEpoch("no-cursor")).isZero();
    }

    @Test
    void electsLeaderWhoseRequestsNeedTheStreamId() {
        create("elected");
        LeadRequest.Builder lead =
                LeadRequest.newBuilder().setStream("elected").setWaitMs(0).setLeaseMs(3_600_000);
        LeadResponse leader = data.lead(lead.build());
        AppendRequest.Builder append = AppendRequest.newBuilder()
                .setStream("elected")
                .setProducer(Producer.newBuilder().setName("p").setSequence(0));
        append.getGroupBuilder()
                .setLeaderEpoch(leader.getEpoch())
                .addRecordsBuilder()
                .setValue(ByteString.EMPTY);
        CommandRequest.Builder resign = CommandRequest.newBuilder()
                .setStream("elected")
                .setKind(CommandRequest.Kind.RESIGN)
                .setLeaderEpoch(leader.getEpoch());
        RenewRequest.Builder renew =
                RenewRequest.newBuilder().setStream("elected").setLeaderEpoch(leader.getEpoch());

        assertFails(Status.Code.INVALID_ARGUMENT, "needs the stream's id", () -> data.append(append.build()));
        assertFails(Status.Code.INVALID_ARGUMENT, "needs the stream's id", () -> data.command(resign.build()));
        assertFails(
                Status.Code.INVALID_ARGUMENT,
                "needs the stream's id",
                () -> data.command(
                        resign.clone().setKind(CommandRequest.Kind.BARRIER).build()));
        assertFails(Status.Code.INVALID_ARGUMENT, "id or leader_epoch is missing", () -> data.renew(renew.build()));
        assertFails(Status.Code.FAILED_PRECONDITION, "has another leader", () -> data.lead(lead.build()));

        data.renew(renew.setId(leader.getId()).build());
        assertThat(data.append(append.setId(leader.getId()).build()).getFirstOffset())
                .isZero();
        // Without the id, the same sequence number might come from the leader of an earlier stream with this name.
        assertFails(
                Status.Code.INVALID_ARGUMENT,
                "needs the stream's id",
                () -> data.append(append.clearId().build()));
        data.command(resign.setId(leader.getId()).build());
        assertThat(data.lead(lead.build()).getTail()).isEqualTo(1);
    }

    private static CursorRequest.Builder takeOverAt(long epoch) {
        return CursorRequest.newBuilder().setTakeOver(true).setExpectedEpoch(epoch);
    }

    private static long cursorEpoch(String stream) {
        return CursorsGrpc.newBlockingStub(channel)
                .epoch(CursorEpochRequest.newBuilder()
                        .setStream(stream)
                        .setCursor("c")
                        .build())
                .getLeaseEpoch();
    }

    // ---- standard services and shutdown

    @Test
    void reportsHealthOfEveryService() {
        for (String service : List.of(
                "",
                DataGrpc.SERVICE_NAME,
                AdminGrpc.SERVICE_NAME,
                CursorsGrpc.SERVICE_NAME,
                ProxiesGrpc.SERVICE_NAME)) {
            assertThat(HealthGrpc.newBlockingStub(channel)
                            .check(HealthCheckRequest.newBuilder()
                                    .setService(service)
                                    .build())
                            .getStatus())
                    .isEqualTo(ServingStatus.SERVING);
        }
    }

    @Test
    void servesReflectionAsV1AndV1alpha() {
        for (String version : List.of("v1", "v1alpha")) {
            MethodDescriptor<ServerReflectionRequest, ServerReflectionResponse> method =
                    ServerReflectionGrpc.getServerReflectionInfoMethod().toBuilder()
                            .setFullMethodName(
                                    "grpc.reflection.%s.ServerReflection/ServerReflectionInfo".formatted(version))
                            .build();
            ServerReflectionRequest request = ServerReflectionRequest.newBuilder()
                    .setFileContainingSymbol(DataGrpc.SERVICE_NAME)
                    .build();

            assertThat(ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, request)
                            .hasFileDescriptorResponse())
                    .isTrue();
        }
    }

    @Test
    void endsCallsWithRetriableStatusOnShutdown() throws Exception {
        create("stopping");
        String other = proxies.start(ProxyConfig.DEFAULT);
        ManagedChannel stopping = connect(other);
        try {
            Received<ReadRequest, ReadResponse> poll = new Received<>();
            DataGrpc.newStub(stopping).read(read("stopping").setWaitMs(300_000).build(), poll);
            Received<WatchRequest, WatchResponse> watch = new Received<>();
            AdminGrpc.newStub(stopping).watch(WatchRequest.getDefaultInstance(), watch);
            Received<ReadRequest, ReadResponse> session = follow(stopping, "stopping");
            session.next();
            watch.next();

            proxies.stop(other);

            for (Received<?, ?> call : List.of(poll, watch, session)) {
                assertThat(call.end()).isEqualTo(Status.Code.UNAVAILABLE);
                // The status must come from the proxy itself, not from a lost connection.
                assertThat(call.failure).hasMessageMatching("this proxy is (shutting down|stopping);.*");
            }
        } finally {
            stopping.shutdownNow();
        }
    }

    @Test
    void refusesTruncationAndSealWithOldFence() {
        admin.create(CreateRequest.newBuilder().setStream("old-fence").build());
        data.append(Messages.append(List.of(LogRecord.of("a")), AppendOptions.DEFAULT.withFence(2))
                .setStream("old-fence")
                .build());
        TruncateRequest.Builder truncate = TruncateRequest.newBuilder()
                .setStream("old-fence")
                .setBefore(Position.newBuilder().setOffset(1));
        StreamRequest.Builder seal = StreamRequest.newBuilder().setStream("old-fence");

        assertThat(Failures.from(
                        catchThrowable(() -> admin.truncate(truncate.setFence(1).build()))))
                .isInstanceOf(StreamException.FenceRejected.class);
        assertThat(Failures.from(
                        catchThrowable(() -> admin.seal(seal.setFence(1).build()))))
                .isInstanceOf(StreamException.FenceRejected.class);

        assertThat(admin.truncate(truncate.setFence(2).build()).getHead()).isEqualTo(1);
        assertThat(admin.seal(seal.setFence(2).build()).getSealed()).isTrue();
    }
}
