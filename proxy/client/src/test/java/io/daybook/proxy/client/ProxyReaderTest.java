package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.proto.Record;
import io.daybook.proxy.proto.TailRequest;
import io.daybook.proxy.proto.TailResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.memory.ClientMemory;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ProxyReaderTest {
    private final Queue<Consumer<StreamObserver<ReadResponse>>> sessions = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<StreamObserver<TailResponse>> tailQuery = new CompletableFuture<>();

    /** A proxy that first runs the scripted sessions. Every later session delivers one record. */
    private final ScriptedProxy proxy = new ScriptedProxy(new DataGrpc.DataImplBase() {
        @Override
        public void tail(TailRequest request, StreamObserver<TailResponse> client) {
            tailQuery.complete(client);
        }

        @Override
        public void readSession(ReadRequest request, StreamObserver<ReadResponse> client) {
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
        StreamCalls stream = new StreamCalls(proxy.pool(), new StreamId(7), "s");
        return proxy.call(() -> new ProxyReader(
                        proxy.pool(),
                        stream,
                        StartPosition.head(),
                        ReaderOptions.DEFAULT,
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
