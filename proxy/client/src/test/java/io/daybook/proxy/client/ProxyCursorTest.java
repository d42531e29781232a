package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.proto.CursorEpochRequest;
import io.daybook.proxy.proto.CursorEpochResponse;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.CursorResponse;
import io.daybook.proxy.proto.CursorsGrpc;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests cursors against a scripted proxy. By default it reports no lease epoch, as proxies of earlier releases do. */
class ProxyCursorTest {
    private static final StreamException STOPPING =
            new StreamException.Unavailable(Outcome.NOT_APPLIED, "stopping", null);

    private final List<CursorRequest> requests = new CopyOnWriteArrayList<>();
    private final AtomicBoolean failNextRequest = new AtomicBoolean();
    private final Map<Integer, StreamException> failuresByRequest = new ConcurrentHashMap<>();

    /** The results of the next epoch queries. Without one, the proxy does not implement the call. */
    private final Queue<CompletableFuture<Long>> epochs = new ConcurrentLinkedQueue<>();

    private volatile long leaseEpoch;

    private final CursorsGrpc.CursorsImplBase service = new CursorsGrpc.CursorsImplBase() {
        @Override
        public void epoch(CursorEpochRequest request, StreamObserver<CursorEpochResponse> client) {
            CompletableFuture<Long> result = epochs.poll();
            if (result == null) {
                super.epoch(request, client);
                return;
            }
            result.whenComplete((epoch, failure) -> {
                if (failure == null) {
                    client.onNext(CursorEpochResponse.newBuilder()
                            .setLeaseEpoch(epoch)
                            .build());
                    client.onCompleted();
                } else {
                    client.onError(Failures.of(failure));
                }
            });
        }

        @Override
        public StreamObserver<CursorRequest> hold(StreamObserver<CursorResponse> client) {
            return new StreamObserver<>() {
                @Override
                public void onNext(CursorRequest request) {
                    requests.add(request);
                    StreamException failure = failuresByRequest.get(requests.size());
                    if (failure != null) {
                        client.onError(Failures.of(failure));
                    } else if (failNextRequest.getAndSet(false)) {
                        client.onError(Failures.of(STOPPING));
                    } else {
                        client.onNext(CursorResponse.newBuilder()
                                .setOffset(request.getOffset())
                                .setLeaseEpoch(leaseEpoch)
                                .build());
                    }
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {
                    client.onCompleted();
                }
            };
        }
    };
    private final ScriptedProxy proxy = new ScriptedProxy(service);

    @AfterEach
    void close() {
        proxy.close();
    }

    private StreamCursor open(CursorOptions options) {
        StreamCalls stream = new StreamCalls(proxy.pool(), new StreamId(7), "s");
        return proxy.call(() -> new ProxyCursor(proxy.pool(), stream, "billing", options).open());
    }

    @Test
    void retriesOpenWhileProxyIsUnavailable() {
        failNextRequest.set(true);

        assertThat(open(CursorOptions.DEFAULT).offset()).isZero();
        assertThat(requests).hasSize(2);
    }

    @Test
    void repeatsRefusedTakeoverWithFreshEpoch() {
        epochs.add(CompletableFuture.completedFuture(4L));
        epochs.add(CompletableFuture.failedFuture(STOPPING));
        epochs.add(CompletableFuture.completedFuture(5L));
        failuresByRequest.put(1, new StreamException.CursorFenced("another epoch"));

        open(CursorOptions.DEFAULT.withTakeOver(true));

        assertThat(requests).extracting(CursorRequest::getExpectedEpoch).containsExactly(4L, 5L);
    }

    @Test
    void takesOverUnconditionallyIfProxyHasNoEpochQuery() {
        open(CursorOptions.DEFAULT.withTakeOver(true));

        assertThat(requests).singleElement().matches(request -> request.getTakeOver() && !request.hasExpectedEpoch());
    }

    @Test
    void combinesQueuedCommitsIntoOneRequest() {
        StreamCursor cursor = open(CursorOptions.DEFAULT);
        requests.clear();

        proxy.call(() -> {
            List<CompletableFuture<Void>> commits = new ArrayList<>();
            for (int offset = 1; offset <= 100; offset++) {
                commits.add(cursor.commit(offset));
            }
            return CompletableFuture.allOf(commits.toArray(CompletableFuture<?>[]::new));
        });

        assertThat(requests).extracting(CursorRequest::getOffset).containsExactly(1L, 100L);
    }

    @Test
    void resumesCursorThatItsOwnLateRequestHasTaken() {
        Awaiting.real(commitFencedAfterResumeInDoubt());

        assertThat(requests).extracting(CursorRequest::getResumeEpoch).containsExactly(0L, 0L, 9L, 9L, 0L, 9L, 0L);
    }

    @Test
    void losesCursorToAnotherConsumerDespiteResumeInDoubt() {
        failuresByRequest.put(6, new StreamException.CursorFenced("another epoch"));

        assertThatThrownBy(() -> Awaiting.real(commitFencedAfterResumeInDoubt()))
                .hasMessage("another epoch");
    }

    private CompletableFuture<Void> commitFencedAfterResumeInDoubt() {
        leaseEpoch = 9;
        StreamException lost = new StreamException.Unavailable(Outcome.UNKNOWN, "lost", null);
        failuresByRequest.putAll(Map.of(2, lost, 3, lost, 5, new StreamException.CursorFenced("taken")));
        return open(CursorOptions.DEFAULT).commit(1);
    }

    @Test
    void learnsOfTakeoverFromAnotherProxyWhenCommitFails() {
        leaseEpoch = 9;
        failuresByRequest.put(2, new StreamException.Unavailable(Outcome.UNKNOWN, "no metadata", null));
        CursorsGrpc.CursorsImplBase fencing = new CursorsGrpc.CursorsImplBase() {
            @Override
            public StreamObserver<CursorRequest> hold(StreamObserver<CursorResponse> client) {
                failuresByRequest.put(3, new StreamException.CursorFenced("taken"));
                return service.hold(client);
            }
        };
        try (ScriptedProxy other = new ScriptedProxy(fencing);
                ScriptedProxy cutOff =
                        new ScriptedProxy(service, ProxyClientConfig.DEFAULT, own -> List.of(own, other.address()))) {
            StreamCalls stream = new StreamCalls(cutOff.pool(), new StreamId(7), "s");
            StreamCursor cursor =
                    cutOff.call(() -> new ProxyCursor(cutOff.pool(), stream, "billing", CursorOptions.DEFAULT).open());

            assertThatThrownBy(() -> Awaiting.real(cursor.commit(1))).isInstanceOf(StreamException.CursorFenced.class);
        }
    }

    @Test
    void retriesCommitBeyondTailOnlySoonAfterFailover() {
        leaseEpoch = 9;
        StreamException beyond = new StreamException.OffsetBeyondTail(0, "not recovered yet");
        failuresByRequest.putAll(Map.of(2, STOPPING, 5, beyond, 8, beyond));
        StreamCursor cursor = open(CursorOptions.DEFAULT);
        Awaiting.real(cursor.commit(1));

        proxy.advanceClock(Duration.ofSeconds(20));
        Awaiting.real(cursor.commit(2));

        proxy.advanceClock(Duration.ofSeconds(20));
        assertThatThrownBy(() -> Awaiting.real(cursor.commit(3))).isInstanceOf(StreamException.OffsetBeyondTail.class);
    }

    @Test
    void retriesCommitBeyondTailIfRecordsWereRead() {
        leaseEpoch = 9;
        StreamException beyond = new StreamException.OffsetBeyondTail(0, "not recovered yet");
        failuresByRequest.putAll(Map.of(2, beyond, 5, beyond));
        StreamCalls stream = new StreamCalls(proxy.pool(), new StreamId(7), "s");
        stream.onRecordsRead(1);
        StreamCursor cursor =
                proxy.call(() -> new ProxyCursor(proxy.pool(), stream, "billing", CursorOptions.DEFAULT).open());

        Awaiting.real(cursor.commit(1));
        assertThatThrownBy(() -> Awaiting.real(cursor.commit(2))).isInstanceOf(StreamException.OffsetBeyondTail.class);
    }

    @Test
    void treatsChangeAsInDoubtWhileAnAttemptIsOpen() {
        RetriedChange<String> change = new RetriedChange<>(proxy.pool(), failure -> false);
        proxy.call(() -> change.send((connection, response) -> response.onNext("applied")));
        assertThat(change.inDoubt()).isFalse();

        proxy.call(() -> {
            change.send((silent, response) -> {});
            return change.send((connection, response) -> response.onNext("already applied"));
        });
        assertThat(change.inDoubt()).isTrue();
    }

    @Test
    void failsIfProxyIgnoresStartPosition() {
        assertThatThrownBy(() -> open(CursorOptions.DEFAULT.withStart(StartPosition.tail())))
                .isInstanceOf(StreamException.Unsupported.class);
    }

    @Test
    void doesNotReacquireCursorThatCannotBeResumed() {
        StreamCursor cursor = open(CursorOptions.DEFAULT);
        failNextRequest.set(true);

        assertThatThrownBy(() -> Awaiting.real(cursor.commit(1))).isInstanceOf(StreamException.Unavailable.class);
        assertThatThrownBy(() -> Awaiting.real(cursor.commit(2)))
                .isInstanceOf(StreamException.Closed.class)
                .hasMessageEndingWith("take it again");
        assertThat(requests).hasSize(2);
    }
}
