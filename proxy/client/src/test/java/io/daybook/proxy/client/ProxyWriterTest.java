package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Futures;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.Producer;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.WriterOptions;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the outcome of appends whose session fails before they receive a response. */
class ProxyWriterTest {
    private static final StreamInfo INFO =
            new StreamInfo("s", new StreamId(7), StreamConfig.DEFAULT, 0, 1, null, false, 0, 0, List.of());
    private static final StreamException LOST = new StreamException.Unavailable(Outcome.UNKNOWN, "lost", null);
    private static final SessionFailure FAILS_AT_ONCE = new SessionFailure(0, LOST, Duration.ZERO);

    /** This session would fail after its second append, so it never responds to the first. */
    private static final SessionFailure NO_RESPONSE = new SessionFailure(2, LOST, Duration.ZERO);

    private final OneStream stream = new OneStream();
    private final ScriptedProxy proxy = new ScriptedProxy(stream);
    private final IdleProducers idleProducers = new IdleProducers();
    private final ProxyWriter writer = new ProxyWriter(proxy.pool(), idleProducers, INFO, WriterOptions.DEFAULT);

    @AfterEach
    void close() {
        proxy.close();
    }

    /**
     * A scripted failure of one session.
     *
     * @param stored how many appends the session stores without responding
     * @param cause the error with which the session fails
     * @param delay how far the clock advances before the failure
     */
    private record SessionFailure(int stored, StreamException cause, Duration delay) {}

    /** Stores each sequence number once, and fails sessions as scripted. */
    private final class OneStream extends DataGrpc.DataImplBase {
        private final Queue<SessionFailure> sessionFailures = new ConcurrentLinkedQueue<>();
        private final Map<Producer, Long> offsets = new ConcurrentHashMap<>();
        private final List<String> records = new CopyOnWriteArrayList<>();
        private final List<String> avoidedUrls = new CopyOnWriteArrayList<>();

        /** The proxy whose clock the failures advance, or null for {@link #proxy}. */
        private volatile @Nullable ScriptedProxy clock;

        @Override
        public StreamObserver<AppendRequest> appendSession(StreamObserver<AppendResponse> caller) {
            return new StreamObserver<>() {
                private @Nullable SessionFailure sessionFailure;
                private boolean begun;
                private int stored;
                private boolean failed;

                @Override
                public void onNext(AppendRequest request) {
                    if (failed) {
                        return;
                    }
                    if (!begun) {
                        begun = true;
                        sessionFailure = sessionFailures.poll();
                        avoidedUrls.add(request.getAvoid());
                    }
                    if (sessionFailure == null || sessionFailure.stored() > 0) {
                        long offset = offsets.computeIfAbsent(request.getProducer(), number -> store(request));
                        if (sessionFailure == null) {
                            caller.onNext(AppendResponse.newBuilder()
                                    .setFirstOffset(offset)
                                    .setLastOffset(offset)
                                    .build());
                            return;
                        }
                        stored++;
                    }
                    if (stored == sessionFailure.stored()) {
                        failed = true;
                        Objects.requireNonNullElse(clock, proxy).advanceClock(sessionFailure.delay());
                        caller.onError(Failures.of(sessionFailure.cause()));
                    }
                }

                @Override
                public void onError(Throwable gone) {}

                @Override
                public void onCompleted() {
                    caller.onCompleted();
                }
            };
        }

        private long store(AppendRequest request) {
            records.add(request.getRecords(0).getValue().toStringUtf8());
            return records.size() - 1;
        }
    }

    private CompletableFuture<AppendResult> append(String text) {
        return writer.append(LogRecord.of(text));
    }

    private static StreamException failure(CompletableFuture<AppendResult> append) {
        return (StreamException)
                append.handle((result, failure) -> Futures.cause(failure)).join();
    }

    @Test
    void sendsABurstOfAppendsInOneRequest() {
        Awaiting.real(append("a"));

        proxy.call(() -> CompletableFuture.allOf(append("b"), append("c"), append("d")));

        assertThat(stream.records).as("the first record of each request").containsExactly("a", "b");
    }

    @Test
    void resendsToAnotherProxyIfOneDoesNotRespond() {
        stream.sessionFailures.add(NO_RESPONSE);
        try (ScriptedProxy two = new ScriptedProxy(stream, ProxyClientConfig.DEFAULT, 2)) {
            assertThat(Awaiting.real(appendUntilStall(two)).firstOffset()).isZero();
            assertThat(stream.records).containsExactly("a");
        }
    }

    @Test
    void doesNotReturnToStalledProxyAfterBriefFailureOfAnother() {
        stream.sessionFailures.add(NO_RESPONSE);
        OneStream healthy = new OneStream();
        healthy.sessionFailures.add(FAILS_AT_ONCE);
        try (ScriptedProxy second =
                new ScriptedProxy(healthy, ProxyClientConfig.DEFAULT, own -> List.of(proxy.address(), own))) {
            assertThat(Awaiting.real(appendUntilStall(second)).firstOffset()).isZero();
            assertThat(healthy.records).containsExactly("a");
            assertThat(second.call(() -> CompletableFuture.completedFuture(
                            second.pool().preferredProxy().url())))
                    .as("the skip does not change the preference that other calls share")
                    .endsWith(proxy.address().toString());
            assertThat(healthy.avoidedUrls)
                    .as("each session reports the proxy that failed last")
                    .containsExactly("http://" + proxy.address(), "http://" + second.address());
        }
    }

    @Test
    void skipsProxyToWhichStalledSessionMayHaveBeenForwarded() {
        OneStream owner = new OneStream();
        owner.sessionFailures.add(FAILS_AT_ONCE);
        OneStream healthy = new OneStream();
        healthy.sessionFailures.add(FAILS_AT_ONCE);
        stream.sessionFailures.add(NO_RESPONSE);
        try (ScriptedProxy first = new ScriptedProxy(owner);
                ScriptedProxy third = new ScriptedProxy(
                        healthy, ProxyClientConfig.DEFAULT, own -> List.of(first.address(), proxy.address(), own))) {
            assertThat(Awaiting.real(appendUntilStall(third)).firstOffset()).isZero();
            assertThat(owner.records).isEmpty();
            assertThat(healthy.records).containsExactly("a");
        }
    }

    @Test
    void followsRedirectToSuspect() {
        OneStream owner = new OneStream();
        owner.sessionFailures.add(FAILS_AT_ONCE);
        stream.sessionFailures.add(NO_RESPONSE);
        OneStream redirecting = new OneStream();
        try (ScriptedProxy first = new ScriptedProxy(owner);
                ScriptedProxy third = new ScriptedProxy(
                        redirecting,
                        ProxyClientConfig.DEFAULT,
                        own -> List.of(first.address(), proxy.address(), own))) {
            StreamException owned =
                    new StreamException.Owned(new StreamOwner("", "http://" + first.address(), 0), "owned");
            redirecting.sessionFailures.add(new SessionFailure(0, owned, Duration.ZERO));

            assertThat(Awaiting.real(appendUntilStall(third)).firstOffset()).isZero();
            assertThat(owner.records).containsExactly("a");
        }
    }

    @Test
    void returnsToStalledProxyWithinShortRetryTimeoutIfOtherIsDown() {
        stream.sessionFailures.add(NO_RESPONSE);
        OneStream failing = new OneStream();
        ProxyClientConfig config = ProxyClientConfig.DEFAULT.toBuilder()
                .retryTimeout(Duration.ofSeconds(4))
                .build();
        // The fourth failure would end the retries.
        failing.sessionFailures.addAll(Collections.nCopies(4, new SessionFailure(0, LOST, Duration.ofSeconds(1))));
        try (ScriptedProxy second = new ScriptedProxy(failing, config, own -> List.of(proxy.address(), own))) {
            failing.clock = second;

            assertThat(Awaiting.real(appendUntilStall(second)).firstOffset()).isZero();
            assertThat(failing.sessionFailures).hasSize(2);
        }
    }

    /** Appends through the pool of {@code client}, and lets the session at {@link #stream} stall. */
    private CompletableFuture<AppendResult> appendUntilStall(ScriptedProxy client) {
        CompletableFuture<AppendResult> append =
                new ProxyWriter(client.pool(), idleProducers, INFO, WriterOptions.DEFAULT).append(LogRecord.of("a"));
        Awaiting.until("the append has arrived", () -> !stream.records.isEmpty());
        client.call(() -> CompletableFuture.completedFuture(null));
        client.advanceClock(Duration.ofSeconds(18));
        return append;
    }

    @Test
    void retriesAppendWhileTokenRenewalIsLate() {
        stream.sessionFailures.add(new SessionFailure(2, LOST, Duration.ZERO));
        stream.sessionFailures.add(new SessionFailure(
                0, new StreamException.Unauthenticated(Outcome.NOT_APPLIED, "ended"), Duration.ZERO));
        CompletableFuture<AppendResult> first = append("a");
        CompletableFuture<AppendResult> second = append("b");

        assertThat(first.join().firstOffset()).isZero();
        assertThat(second.join().firstOffset()).isEqualTo(1);
        assertThat(append("c").join().firstOffset()).isEqualTo(2);
        assertThat(stream.records).containsExactly("a", "b", "c");
    }

    @Test
    void doesNotReuseSequenceNumbersOfAppendsInDoubt() {
        stream.sessionFailures.add(new SessionFailure(2, LOST, Duration.ZERO));
        stream.sessionFailures.add(
                new SessionFailure(0, new StreamException.Denied(Outcome.NOT_APPLIED, "denied"), Duration.ZERO));
        CompletableFuture<AppendResult> first = append("a");
        CompletableFuture<AppendResult> second = append("b");

        assertThat(failure(first).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(failure(second)).hasMessageContaining("denied").hasRootCauseMessage("denied");
        assertThat(append("c").join().firstOffset()).isEqualTo(2);
        assertThat(append("d").join().firstOffset()).isEqualTo(3);
        assertThat(stream.records).containsExactly("a", "b", "c", "d");
    }

    @Test
    void freesQueueSpaceOfRejectedAppends() {
        for (int i = 0; i < 40; i++) {
            stream.sessionFailures.add(
                    new SessionFailure(0, new StreamException.Denied(Outcome.NOT_APPLIED, "denied"), Duration.ZERO));
        }
        List<CompletableFuture<AppendResult>> appends = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            appends.add(writer.append(LogRecord.of(new byte[1_000_000])));
        }
        CompletableFuture<Void> writable = writer.writable();

        assertThat(appends).allMatch(append -> failure(append) instanceof StreamException.Denied);
        writable.join();
    }

    @Test
    void reportsUnknownOutcomeForAppendInDoubtAfterRetryTimeout() {
        stream.sessionFailures.add(new SessionFailure(2, LOST, Duration.ZERO));
        stream.sessionFailures.add(new SessionFailure(
                0,
                new StreamException.Unavailable(Outcome.NOT_APPLIED, "the stream has no owner", null),
                Duration.ofMinutes(2)));
        CompletableFuture<AppendResult> first = append("a");
        CompletableFuture<AppendResult> second = append("b");

        assertThat(failure(first).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(failure(second).outcome()).isEqualTo(Outcome.UNKNOWN);
        // The proxies are reachable again.
        assertThat(append("c").join().firstOffset()).isEqualTo(2);
        assertThat(stream.records).containsExactly("a", "b", "c");
    }

    @Test
    void retriesWhileProxyIsOverloaded() {
        stream.sessionFailures.add(new SessionFailure(0, new StreamException.Throttled("busy"), Duration.ZERO));
        stream.sessionFailures.add(new SessionFailure(
                0, new StreamException.Unavailable(Outcome.NOT_APPLIED, "busy", null), Duration.ZERO));

        assertThat(append("a").join().firstOffset()).isZero();
    }

    @Test
    void reportsNotAppliedWithAddressIfNoProxyWasReached() {
        String address = proxy.address().toString();
        proxy.stopServer();
        CompletableFuture<AppendResult> append = append("a");

        Awaiting.until("the append fails", () -> {
            proxy.advanceClock(Duration.ofMinutes(1));
            return append.isDone();
        });
        assertThat(failure(append).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(failure(append))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasMessageContaining(address);
    }

    @Test
    void doesNotResendAppendInDoubtAfterResendWindow() {
        stream.sessionFailures.add(new SessionFailure(1, LOST, Duration.ofMinutes(5)));

        assertThat(failure(append("a")).outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void reusesProducerIdOfClosedWriter() {
        for (int i = 0; i < 5; i++) {
            ProxyWriter next = new ProxyWriter(proxy.pool(), idleProducers, INFO, WriterOptions.DEFAULT);
            assertThat(next.append(LogRecord.of("a")).join().firstOffset()).isEqualTo(i);
            next.close().join();
        }

        assertThat(stream.offsets.keySet().stream().map(Producer::getNumber).distinct())
                .hasSize(1);
    }

    @Test
    void doesNotReuseProducerIdOfAbortedWriter() {
        append("a").join();
        writer.abort();
        new ProxyWriter(proxy.pool(), idleProducers, INFO, WriterOptions.DEFAULT)
                .append(LogRecord.of("b"))
                .join();

        assertThat(stream.offsets.keySet()).extracting(Producer::getSequence).containsExactly(0L, 0L);
    }

    @Test
    void replacesReusedProducerIdIfStreamHasLostIt() {
        append("a").join();
        writer.close().join();
        stream.sessionFailures.add(
                new SessionFailure(0, new StreamException.SequenceGap(0, "restored"), Duration.ZERO));
        new ProxyWriter(proxy.pool(), idleProducers, INFO, WriterOptions.DEFAULT)
                .append(LogRecord.of("b"))
                .join();

        assertThat(stream.offsets.keySet()).extracting(Producer::getSequence).containsExactly(0L, 0L);
    }
}
