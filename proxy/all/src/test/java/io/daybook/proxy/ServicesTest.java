package io.daybook.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.client.grpc.GrpcClients;
import io.daybook.base.seam.HostPort;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.proto.AdminGrpc;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.proto.Attempt;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.ConfigureRequest;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.Encoded;
import io.daybook.proxy.proto.Failure;
import io.daybook.proxy.proto.Position;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.proto.Record;
import io.daybook.proxy.proto.ResolveRequest;
import io.daybook.proxy.proto.ResolveResponse;
import io.daybook.proxy.proto.TailRequest;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordBatch;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tests the advanced features of the gRPC API: encoded records, forwarded and independent sessions, and resolving
 * positions.
 */
class ServicesTest {
    private static RunningProxies proxies;
    private static String first;
    private static String second;
    private static Daybook daybook;
    private static DataGrpc.DataBlockingStub data;

    @BeforeAll
    static void start() {
        proxies = new RunningProxies();
        first = proxies.start(ProxyConfig.DEFAULT);
        second = proxies.start(ProxyConfig.DEFAULT);
        daybook = Daybook.connect(first.replace("http:", "daybook:"));
        data = GrpcClients.newClient(first, DataGrpc.DataBlockingStub.class);
    }

    @AfterAll
    static void stop() throws Exception {
        daybook.close();
        proxies.close();
    }

    private static List<LogRecord> records(int count) {
        List<LogRecord> records = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            records.add(LogRecord.of(i + " text".repeat(20)));
        }
        return records;
    }

    @Test
    void letsAClientThatDoesNotKnowEventTimesConfigureAStreamWithThem() {
        daybook.create("timed", StreamConfig.DEFAULT.withEventTimes(true));
        Config complete =
                Messages.of(StreamConfig.DEFAULT).toBuilder().clearEventTimes().build();

        Config changed = GrpcClients.newClient(first, AdminGrpc.AdminBlockingStub.class)
                .configure(ConfigureRequest.newBuilder()
                        .setStream("timed")
                        .setBefore(complete)
                        .setAfter(complete.toBuilder().setCodec("ZSTD"))
                        .build())
                .getConfig();

        assertThat(changed.getCodec()).isEqualTo("ZSTD");
        assertThat(changed.getEventTimes()).isTrue();
    }

    @Test
    void appendsAndReadsRecordsInStoredForm() {
        daybook.createIfMissing("encoded");
        AppendRequest request = Messages.append(EncodedRecords.encode(records(1_000), Codec.LZ4), AppendOptions.DEFAULT)
                .setStream("encoded")
                .build();
        assertThat(data.append(request).getLastOffset()).isEqualTo(999);

        Iterator<ReadResponse> session = data.readSession(ReadRequest.newBuilder()
                .setStream("encoded")
                .setFrom(Position.newBuilder().setOffset(990))
                .setStored(true)
                .build());
        ReadResponse page = session.next();
        while (page.getBatchesCount() == 0) {
            page = session.next();
        }
        byte[] stored = page.getBatches(0).toByteArray();
        assertThat(ByteString.copyFrom(stored).endsWith(request.getEncoded().getBody()))
                .as("byte for byte")
                .isTrue();
        try (RecordBatch batch = RecordBatch.parse(Unpooled.wrappedBuffer(stored))) {
            assertThat(batch.records(990))
                    .extracting(ReadRecord::offset)
                    .startsWith(990L)
                    .hasSize(10);
        }
    }

    @Test
    void rejectsUndecodableRecordsWithReason() {
        daybook.createIfMissing("refused");
        Encoded whole = Messages.append(EncodedRecords.encode(records(100), Codec.LZ4), AppendOptions.DEFAULT)
                .getEncoded();
        assertRefused(whole, message -> message.setChecksum(1), "checksum");
        assertRefused(whole, message -> message.setCount(99), "after the last record");
        assertRefused(whole, message -> message.setLength(2_000_000_000), "over the limit of 8388608");
        assertRefused(whole, message -> message.setCodec("GZIP"), "use NONE, LZ4 or ZSTD");
        assertRefused(whole, message -> message.setFirstTxid(7), "txids from 7 to 0");
        assertThatThrownBy(() -> data.append(AppendRequest.newBuilder()
                        .setStream("refused")
                        .setEncoded(whole)
                        .addRecords(Record.getDefaultInstance())
                        .build()))
                .hasMessageContaining("either records or encoded ones");
        assertThat(daybook.describe("refused").tail()).isZero();
    }

    private static void assertRefused(Encoded whole, UnaryOperator<Encoded.Builder> change, String sentence) {
        AppendRequest request = AppendRequest.newBuilder()
                .setStream("refused")
                .setEncoded(change.apply(whole.toBuilder()))
                .build();
        assertThatThrownBy(() -> data.append(request))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageStartingWith("INVALID_ARGUMENT")
                .hasMessageContaining(sentence);
    }

    /** Collects the responses of a session, followed by the reason why it ended. */
    private static final class SessionResponses implements StreamObserver<AppendResponse> {
        private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

        @Override
        public void onNext(AppendResponse response) {
            events.add("" + response.getFirstOffset());
        }

        @Override
        public void onError(Throwable thrown) {
            Failure failure = Status.trailersFromThrowable(thrown)
                    .get(Metadata.Key.of(
                            "daybook-failure-bin", ProtoUtils.metadataMarshaller(Failure.getDefaultInstance())));
            events.add(failure.getCode() + " " + failure.getOwner());
        }

        @Override
        public void onCompleted() {
            events.add("end");
        }

        String next() throws InterruptedException {
            return Objects.requireNonNull(events.poll(30, TimeUnit.SECONDS), "no answer");
        }
    }

    private static AppendRequest request(String stream, String text) {
        return AppendRequest.newBuilder()
                .setStream(stream)
                .addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8(text)))
                .build();
    }

    @Test
    void forwardsSessionIfClientCannotReachOwner() throws Exception {
        ProxyCalls calls = new ProxyCalls();
        // Listing the states makes the proxies discover each other.
        calls.states(first).join();
        calls.states(second).join();
        daybook.createIfMissing("elsewhere");
        calls.fetch(second, "elsewhere").join();
        DataGrpc.DataStub sessions = GrpcClients.newClient(first, DataGrpc.DataStub.class);

        SessionResponses redirected = new SessionResponses();
        sessions.appendSession(redirected).onNext(request("elsewhere", "a"));
        assertThat(redirected.next()).isEqualTo("OWNED " + second);

        SessionResponses responses = new SessionResponses();
        StreamObserver<AppendRequest> session = sessions.appendSession(responses);
        for (int i = 0; i < 40; i++) {
            session.onNext(request("elsewhere", "" + i).toBuilder()
                    .setAvoid(i == 0 ? second : "")
                    .build());
        }
        for (int i = 0; i < 40; i++) {
            assertThat(responses.next()).isEqualTo("" + i);
        }
        assertThat(daybook.describe("elsewhere").owner()).isEqualTo(new StreamOwner("", second, 0));

        // No append after a rejected one is stored.
        session.onNext(
                request("elsewhere", "refused").toBuilder().setExpectedOffset(7).build());
        session.onNext(request("elsewhere", "behind"));
        assertThat(responses.next()).startsWith("CONDITION_FAILED");
        assertThat(data.tail(TailRequest.newBuilder().setStream("elsewhere").build())
                        .getTail())
                .as("what only the owner knows, from another proxy")
                .isEqualTo(40);
    }

    @Test
    void keepsServingIfOwnerAddressIsUnreachable() throws Exception {
        HostPort anyPort = new HostPort("127.0.0.1", 0);
        String nowhere = proxies.start(new ProxyConfig(anyPort, "127.0.0.1:1", Limits.idle(Duration.ofMinutes(10))));
        daybook.createIfMissing("nowhere");
        new ProxyCalls()
                .fetch("http://127.0.0.1" + nowhere.substring(nowhere.lastIndexOf(':')), "nowhere")
                .join();

        SessionResponses redirected = new SessionResponses();
        DataGrpc.DataStub sessions = GrpcClients.newClient(first, DataGrpc.DataStub.class);
        sessions.appendSession(redirected).onNext(request("nowhere", "a"));
        assertThat(redirected.next()).isEqualTo("OWNED " + nowhere);
        SessionResponses responses = new SessionResponses();
        sessions.appendSession(responses)
                .onNext(request("nowhere", "a").toBuilder().setAvoid(nowhere).build());
        proxies.stop(nowhere);

        // After this response, the stream has no owner or is owned by another proxy.
        responses.next();
        try (LogWriter writer = daybook.openWriter("nowhere")) {
            writer.append("b");
        }
    }

    @Test
    void failsOnlyTheInvalidRequestOfAnIndependentSession() throws Exception {
        daybook.createIfMissing("independent");
        BlockingQueue<AppendResponse> responses = new LinkedBlockingQueue<>();
        StreamObserver<AppendRequest> session = GrpcClients.newClient(second, DataGrpc.DataStub.class)
                .appendSession(new StreamObserver<>() {
                    @Override
                    public void onNext(AppendResponse response) {
                        responses.add(response);
                    }

                    @Override
                    public void onError(Throwable thrown) {
                        responses.add(AppendResponse.getDefaultInstance());
                    }

                    @Override
                    public void onCompleted() {}
                });
        session.onNext(
                request("independent", "a").toBuilder().setIndependent(true).build());
        session.onNext(request("", "b").toBuilder().setExpectedOffset(9).build());
        session.onNext(AppendRequest.getDefaultInstance());
        session.onNext(request("", "c"));

        assertThat(responses.poll(30, TimeUnit.SECONDS).hasFailure()).isFalse();
        Failure refused = responses.poll(30, TimeUnit.SECONDS).getFailure();
        assertThat(refused.getCode()).isEqualTo("CONDITION_FAILED");
        assertThat(refused.getMessage()).contains("expected offset 9");
        assertThat(responses.poll(30, TimeUnit.SECONDS).getFailure().getCode()).isEqualTo("INVALID");
        assertThat(responses.poll(30, TimeUnit.SECONDS).hasFailure()).isFalse();
        session.onCompleted();
        assertThat(daybook.describe("independent").tail()).isEqualTo(2);
    }

    @Test
    void readsUpToRecordsJustStoredByAnotherProxy() {
        daybook.createIfMissing("fresh");
        DataGrpc.DataBlockingStub elsewhere = GrpcClients.newClient(second, DataGrpc.DataBlockingStub.class);
        for (int i = 0; i < 10; i++) {
            long next = data.append(request("fresh", "" + i)).getFirstOffset() + 1;
            ReadRequest.Builder read = ReadRequest.newBuilder()
                    .setStream("fresh")
                    .setFrom(Position.newBuilder().setOffset(i));
            ReadResponse seen = elsewhere.read(read.setMinOffset(next).build());
            assertThat(seen.getRecordsCount()).isEqualTo(1);
            assertThat(seen.getTail()).isEqualTo(next);
            assertThat(data.read(read.setFrom(Position.newBuilder().setOffset(next))
                                    .build())
                            .getRecordsCount())
                    .isZero();
        }

        ReadRequest.Builder all = ReadRequest.newBuilder().setStream("fresh");
        assertThat(count(elsewhere.readSession(all.setToTail(true).build()))).isEqualTo(10);
        assertThat(count(elsewhere.readSession(
                        all.setToTail(false).setUntil(7).setLimit(5).build())))
                .isEqualTo(7);
    }

    private static int count(Iterator<ReadResponse> session) {
        int records = 0;
        while (session.hasNext()) {
            ReadResponse page = session.next();
            records += page.getRecordsCount();
            assertThat(page.getTail()).isGreaterThanOrEqualTo(page.getNext());
        }
        return records;
    }

    @Test
    void resolvesPositionsUnknownAppendsAndTheTailOfASealedStream() {
        daybook.createIfMissing("resolved");
        data.append(request("resolved", "a"));
        data.append(request("resolved", "b"));
        ResolveRequest.Builder question = ResolveRequest.newBuilder().setStream("resolved");
        ResolveResponse last = data.resolve(
                question.setPosition(Position.newBuilder().setLast(1)).build());
        assertThat(last.getOffset()).isEqualTo(1);
        assertThat(data.resolve(question.setPosition(Position.newBuilder().setToken(last.getToken()))
                        .build()))
                .isEqualTo(last);

        StreamInfo info = daybook.describe("resolved");
        Attempt attempt = Attempt.newBuilder()
                .setStream(info.id().value())
                .setEpoch(info.epoch())
                .setFirstOffset(1)
                .setCount(1)
                .build();
        assertThat(data.resolve(question.setAppend(attempt).build()).getOffset())
                .isEqualTo(1);
        assertThat(data.resolve(question.setAppend(attempt.toBuilder().setEpoch(0))
                                .build())
                        .getMissing())
                .as("of an owner who never was")
                .isTrue();

        TailRequest.Builder tail = TailRequest.newBuilder().setStream("resolved");
        assertThat(data.tail(tail.setCommitted(true).build()).getTail()).isEqualTo(2);
        daybook.seal("resolved");
        assertThat(data.tail(tail.setCommitted(false).build()))
                .matches(end -> end.getSealed() && end.getTail() == 2 && end.getHead() == 0);
    }

    /** The client cannot tell whether a proxy rejects the records themselves or does not support their encoding. */
    @Test
    void retriesRejectedEncodedAppendAsPlainRecords() {
        daybook.create("fenced", StreamConfig.DEFAULT.withFenceRequired(true));
        StreamWriter writer = daybook.async().openWriter("fenced").join();
        assertThatThrownBy(
                        () -> writer.append(records(100), AppendOptions.DEFAULT).join())
                .hasCauseInstanceOf(StreamException.Invalid.class);
        assertThat(writer.append(records(100), AppendOptions.DEFAULT.withFence(1))
                        .join()
                        .lastOffset())
                .isEqualTo(99);
        writer.close().join();
    }
}
