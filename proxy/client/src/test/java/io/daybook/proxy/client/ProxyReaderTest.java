package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.proto.Record;
import io.daybook.proxy.proto.TailRequest;
import io.daybook.proxy.proto.TailResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.Codec;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.memory.ClientMemory;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.OpenBatch;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.SparseBatchBuilder;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProxyReaderTest {
    private final Queue<Consumer<StreamObserver<ReadResponse>>> sessions = new ConcurrentLinkedQueue<>();
    private final Queue<ReadRequest> requests = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<StreamObserver<TailResponse>> tailQuery = new CompletableFuture<>();

    /** A proxy that first runs the scripted sessions. Every later session delivers one record. */
    private final ScriptedProxy proxy = new ScriptedProxy(new DataGrpc.DataImplBase() {
        @Override
        public void tail(TailRequest request, StreamObserver<TailResponse> client) {
            tailQuery.complete(client);
        }

        @Override
        public void readSession(ReadRequest request, StreamObserver<ReadResponse> client) {
            requests.add(request);
            Consumer<StreamObserver<ReadResponse>> scripted = sessions.poll();
            if (scripted != null) {
                scripted.accept(client);
                return;
            }
            sendRecord(client);
        }
    });

    @AfterEach
    void close() {
        proxy.close();
    }

    private void sendTail(long tail) {
        StreamObserver<TailResponse> client = Awaiting.real(tailQuery);
        client.onNext(TailResponse.newBuilder().setTail(tail).build());
        client.onCompleted();
    }

    private static void sendRecord(StreamObserver<ReadResponse> client) {
        client.onNext(ReadResponse.getDefaultInstance());
        client.onNext(ReadResponse.newBuilder()
                .addRecords(Record.getDefaultInstance())
                .setNext(1)
                .build());
    }

    private StreamReader open() {
        return open(ReaderOptions.DEFAULT);
    }

    private StreamReader open(ReaderOptions options) {
        StreamCalls stream = new StreamCalls(proxy.pool(), new StreamId(7), "s");
        return proxy.call(() -> new ProxyReader(
                        proxy.pool(),
                        stream,
                        StartPosition.head(),
                        options,
                        ClientMemory.ofHeap().newReader(),
                        closed -> {})
                .open());
    }

    private void scriptFailureAfterOpen(StreamException failure) {
        sessions.add(client -> {
            client.onNext(ReadResponse.getDefaultInstance());
            client.onError(Failures.of(failure));
        });
    }

    private void scriptRejection(StreamException failure) {
        sessions.add(client -> client.onError(Failures.of(failure)));
    }

    /** Returns a response of a stream with the tail 40, with one batch that has only the {@code kept} offsets. */
    private static ReadResponse.Builder sparse(long from, long to, Long... kept) {
        SparseBatchBuilder builder = new SparseBatchBuilder(1, from, Codec.NONE, 1 << 20);
        builder.add(RecordCursor.of(dense(from, to)), record -> List.of(kept).contains(record.offset()));
        return response(builder.finish().get(0).stored());
    }

    private static StoredBatch dense(long from, long to) {
        OpenBatch open = new OpenBatch(UnpooledByteBufAllocator.DEFAULT, from, false, false, 0);
        for (long offset = from; offset < to; offset++) {
            open.add(LogRecord.of("value"));
        }
        try (RecordBatch dense = open.seal(new BatchStamp(7, 1, 1, 0, false, 1, 0, 0), Codec.NONE)) {
            return dense.stored();
        }
    }

    private static ReadResponse.Builder response(StoredBatch batch) {
        return ReadResponse.newBuilder()
                .addBatches(ByteString.copyFrom(batch.bytes()))
                .setNext(batch.endOffset())
                .setTail(40);
    }

    @Test
    void reportsOnlyHolesThatNoRecordFollows() {
        Gap lost = new Gap(30, 35, Gap.Reason.LOST);
        sessions.add(client -> {
            client.onNext(ReadResponse.getDefaultInstance());
            client.onNext(sparse(0, 10, 3L).build());
            client.onNext(sparse(10, 20).build());
            client.onNext(sparse(20, 30, 25L).build());
            client.onNext(
                    sparse(35, 40, 36L).addGaps(Messages.of(lost)).setEnd(true).build());
        });
        StreamReader reader = open(ReaderOptions.skipping(Gap.Reason.values()));

        for (long offset : new long[] {3, 25, 36}) {
            Records records = Awaiting.real(reader.next());
            assertThat(records).extracting(ReadRecord::offset).containsExactly(offset);
            assertThat(records.gaps())
                    .isEqualTo(offset == 36 ? List.of(new Gap(26, 30, Gap.Reason.REMOVED), lost) : List.of());
            assertThat(records.endOfStream()).isFalse();
            assertThat(reader.offset()).isEqualTo(offset + 1);
        }
        Records last = Awaiting.real(reader.next());
        assertThat(last.gaps()).containsExactly(new Gap(37, 40, Gap.Reason.REMOVED));
        assertThat(last.endOfStream()).isTrue();
        assertThat(reader.offset()).isEqualTo(40);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void repeatsNoStoredRecordsAfterBatchBoundariesHaveMoved(boolean originalIsBuffered) {
        sessions.add(client -> {
            client.onNext(ReadResponse.getDefaultInstance());
            client.onNext(sparse(0, 10, 3L).build());
            client.onCompleted();
        });
        sessions.add(client -> {
            client.onNext(ReadResponse.newBuilder().setNext(10).build());
            client.onNext((originalIsBuffered ? response(dense(0, 40)) : sparse(0, 40, 3L, 39L)).build());
        });
        StreamReader reader = open(ReaderOptions.skipping(Gap.Reason.REMOVED).withStored(true));
        Awaiting.real(reader.next());

        assertThat(Awaiting.real(reader.next()).batches().get(0).firstOffset()).isEqualTo(10);
    }

    @Test
    void keepsTheFirstStoredBatchWholeAfterAReconnect() {
        ReadResponse position = ReadResponse.newBuilder().setNext(10).build();
        sessions.add(client -> {
            client.onNext(position);
            client.onCompleted();
        });
        sessions.add(client -> {
            client.onNext(position);
            client.onNext(response(dense(0, 40)).build());
        });
        StreamReader reader = open(ReaderOptions.skipping(Gap.Reason.REMOVED).withStored(true));

        assertThat(Awaiting.real(reader.next()).batches().get(0).firstOffset()).isZero();
    }

    @Test
    void readsThroughProxyThatDoesNotKnowHoles() {
        scriptRejection(new StreamException.Invalid("the reason for a gap must be TRUNCATED, LOST or CORRUPT"));

        assertThat(Awaiting.real(
                        open(ReaderOptions.skipping(Gap.Reason.values())).next()))
                .hasSize(1);
        assertThat(requests)
                .extracting(request -> Messages.options(request).skipped().contains(Gap.Reason.REMOVED))
                .containsExactly(true, false);
    }

    @Test
    void retriesReadWhileTokenRenewalIsLate() {
        scriptFailureAfterOpen(new StreamException.Unavailable(Outcome.UNKNOWN, "the token has expired", null));
        scriptRejection(new StreamException.Unauthenticated(Outcome.NOT_APPLIED, "the token has expired"));

        assertThat(Awaiting.real(open().next()).size()).isEqualTo(1);
    }

    @Test
    void reportsNoFailureThatEndedBeforeTheNextRead() {
        CompletableFuture<Void> rejected = scriptExhaustedRetries(CompletableFuture.completedFuture(null));
        StreamReader idle = open();
        awaitDelivery(rejected);

        assertThat(Awaiting.real(idle.next()).size()).isEqualTo(1);
    }

    @Test
    void reportsALastingFailureToAnApplicationThatPollsRarely() {
        CompletableFuture<Void> rejected = scriptExhaustedRetries(CompletableFuture.completedFuture(null));
        StreamReader polling = open();
        awaitDelivery(rejected);

        CompletableFuture<Records> poll = new CompletableFuture<>();
        CompletableFuture<Void> rejectedAgain = scriptExhaustedRetries(poll);
        poll.complete(Awaiting.real(polling.next(1, 1, Duration.ZERO)));
        awaitDelivery(rejectedAgain);

        assertThatThrownBy(() -> Awaiting.real(polling.next())).isInstanceOf(StreamException.Unauthenticated.class);
    }

    @Test
    void reportsNoOutdatedFailureOfASecondOutage() {
        CompletableFuture<Void> rejected = scriptExhaustedRetries(CompletableFuture.completedFuture(null));
        StreamReader reader = open();
        awaitDelivery(rejected);
        CompletableFuture<StreamObserver<ReadResponse>> recovered = new CompletableFuture<>();
        sessions.add(client -> {
            sendRecord(client);
            recovered.complete(client);
        });
        Awaiting.real(reader.next());

        CompletableFuture<Void> rejectedAgain = scriptExhaustedRetries(CompletableFuture.completedFuture(null));
        Awaiting.real(recovered).onError(Status.UNAVAILABLE.asRuntimeException());
        awaitDelivery(rejectedAgain);

        assertThat(Awaiting.real(reader.next()).size()).isEqualTo(1);
    }

    @Test
    void reportsSessionsThatTheProxyKeepsFailingAfterItHasResponded() {
        CompletableFuture<Records> read = readDuringLateFailures(
                Failures.of(new StreamException.Unavailable(Outcome.UNKNOWN, "no metadata", null)), () -> {});

        assertThatThrownBy(() -> Awaiting.real(read)).hasMessageContaining("no metadata");
    }

    @Test
    void reportsSessionsThatAreAlwaysCutBeforeTheirRecordsArrive() {
        CompletableFuture<Records> read =
                readDuringLateFailures(Status.UNAVAILABLE.asRuntimeException(), () -> sendTail(1));

        assertThatThrownBy(() -> Awaiting.real(read)).isInstanceOf(StreamException.Unavailable.class);
    }

    @Test
    void retriesTokenThatExpiresDuringAFailover() {
        CompletableFuture<StreamObserver<ReadResponse>> first = scriptPosition();
        CompletableFuture<Records> read = open().next();
        sessions.add(client -> {
            proxy.advanceClock(Duration.ofSeconds(4));
            client.onError(
                    Failures.of(new StreamException.Unauthenticated(Outcome.NOT_APPLIED, "the token has expired")));
        });

        Awaiting.real(first).onError(Status.UNAVAILABLE.asRuntimeException());

        assertThat(Awaiting.real(read).size()).isEqualTo(1);
    }

    @Test
    void keepsFollowingIdleStreamWhoseSessionsAreCut() {
        CompletableFuture<Records> read =
                readDuringLateFailures(Status.UNAVAILABLE.asRuntimeException(), () -> sendTail(0));

        assertThat(Awaiting.real(read).size()).isEqualTo(1);
    }

    /** Starts a read at offset 0. Two sessions respond, and each fails a retry timeout later. */
    private CompletableFuture<Records> readDuringLateFailures(Throwable failure, Runnable afterFirstFailure) {
        CompletableFuture<StreamObserver<ReadResponse>> first = scriptPosition();
        CompletableFuture<Records> read = open().next();
        CompletableFuture<StreamObserver<ReadResponse>> second = scriptPosition();
        proxy.advanceClock(ProxyClientConfig.DEFAULT.retryTimeout());
        Awaiting.real(first).onError(failure);
        afterFirstFailure.run();

        awaitDelivery(second);
        proxy.advanceClock(ProxyClientConfig.DEFAULT.retryTimeout());
        Awaiting.real(second).onError(failure);
        return read;
    }

    private CompletableFuture<StreamObserver<ReadResponse>> scriptPosition() {
        CompletableFuture<StreamObserver<ReadResponse>> responded = new CompletableFuture<>();
        sessions.add(client -> {
            client.onNext(ReadResponse.getDefaultInstance());
            responded.complete(client);
        });
        return responded;
    }

    /** Scripts a session that fails after {@code start}, and a retry that is rejected too late for another one. */
    private CompletableFuture<Void> scriptExhaustedRetries(CompletableFuture<?> start) {
        CompletableFuture<Void> rejected = new CompletableFuture<>();
        sessions.add(client -> {
            client.onNext(ReadResponse.getDefaultInstance());
            start.thenRun(() -> client.onError(
                    Failures.of(new StreamException.Unavailable(Outcome.UNKNOWN, "the token has expired", null))));
        });
        sessions.add(client -> {
            proxy.advanceClock(Duration.ofMinutes(2));
            client.onError(
                    Failures.of(new StreamException.Unauthenticated(Outcome.NOT_APPLIED, "the token has expired")));
            rejected.complete(null);
        });
        return rejected;
    }

    /** The response to another call follows what was sent on the same connection. */
    private void awaitDelivery(CompletableFuture<?> sent) {
        Awaiting.real(sent);
        open().close();
    }

    @Test
    void retriesReadWhileNextProxySeesLowerTail() {
        scriptFailureAfterOpen(new StreamException.Unavailable(Outcome.UNKNOWN, "lost", null));
        sessions.add(client -> {
            proxy.advanceClock(Duration.ofSeconds(20));
            client.onError(Failures.of(new StreamException.OffsetBeyondTail(0, "not recovered yet")));
        });

        assertThat(Awaiting.real(open().next()).size()).isEqualTo(1);
    }

    @Test
    void retriesOpenWhileProxyIsOverloaded() {
        scriptRejection(new StreamException.Throttled("busy"));
        scriptRejection(new StreamException.Unavailable(Outcome.NOT_APPLIED, "busy", null));

        assertThat(Awaiting.real(open().next()).size()).isEqualTo(1);
    }

    @Test
    void reportsStalledReadAndReconnectsOnNextRead() {
        scriptFailureAfterOpen(new StreamException.ReadStalled("no bookie responds", null));
        StreamReader reader = open();

        assertThatThrownBy(() -> Awaiting.real(reader.next())).isInstanceOf(StreamException.ReadStalled.class);
        assertThat(Awaiting.real(reader.next()).size()).isEqualTo(1);
    }

    @Test
    void failsReadWithProxyAddressWhenProxyStaysUnreachable() {
        sessions.add(client -> client.onNext(ReadResponse.getDefaultInstance()));
        CompletableFuture<Records> next = open().next();
        String address = proxy.address().toString();
        proxy.stopServer();

        Awaiting.until("the read fails", () -> {
            proxy.advanceClock(Duration.ofMinutes(1));
            return next.isDone();
        });
        assertThatThrownBy(() -> Awaiting.real(next))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasMessageContaining(address);
    }
}
