package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Namespace;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.CursorOperations;
import io.daybook.proxy.service.CursorStatus;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the commits of clients that do not hold the cursor, such as HTTP clients. All times are simulated. */
class CursorMoveTest {
    private static final List<String> NAMES = List.of("http://p0", "http://p1");

    private final StreamWorld world = new StreamWorld(11);
    private final Namespace consumer = world.process("consumer");
    private final LogStream stream = world.await(consumer.create("s"));
    private final List<CursorOperations> services = new ArrayList<>();

    @BeforeEach
    void startProxies() {
        TestCursors.fill(world, consumer, 100).close();
        SimProxies proxies = new SimProxies(world, NAMES);
        proxies.beReliable();
        proxies.failureTimeout(Duration.ZERO);
        NAMES.forEach(proxies::restart);
        run(1_000);
        for (String name : NAMES) {
            services.add(world.await(
                    proxies.callOnce(name, (service, caller) -> CompletableFuture.completedFuture(service.cursors()))));
        }
    }

    @Test
    void doesNotWaitForProxyThatHangsAtAnyPointOfCommit() {
        boolean cancelled = true;
        for (long micros = 50, offset = 1; cancelled; micros += micros / 4, offset++) {
            CompletableFuture<CursorStatus> first = commit(0, offset, false);
            world.sim.runFor(Duration.ofNanos(micros * 1000));
            world.sim.node(NAMES.get(0)).pause(Duration.ofSeconds(1));
            cancelled = first.cancel(false);
            CompletableFuture<CursorStatus> retry = commit(1, offset, false);
            run(450);

            assertThat(retry).isCompleted();
            run(1_000);
            assertThat(stored().offset()).isEqualTo(offset);
        }
    }

    @Test
    void keepsRecordsForCursorWhoseFirstCommitWasAbandoned() {
        CompletableFuture<CursorStatus> first = commit(0, 1, false);
        while (world.sim.metadata().node(world.layout().cursors(stream.id()) + "/c") == null) {
            assertThat(first).isNotDone();
            world.sim.runFor(Duration.ofNanos(10_000));
        }
        first.cancel(false);
        run(1_000);
        world.await(commit(1, 1, false));

        assertThat(stored().kept()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"1, 900", "30, 1900"})
    void outlastsCrashedHolderWithRequestsShorterThanLease(int leaseSeconds, int timeoutMillis) {
        world.await(stream.openCursor("c", CursorOptions.DEFAULT.withLease(Duration.ofSeconds(leaseSeconds))));
        world.sim.node("consumer").kill();

        assertThat(commitWithRetries(timeoutMillis)).isTrue();
    }

    @Test
    void fencesLiveHolderOnlyOnRequest() {
        StreamCursor held = world.await(stream.openCursor("c", CursorOptions.DEFAULT.withKept(false)));
        assertThat(commitWithRetries(1_900)).isFalse();
        assertThatThrownBy(() -> world.await(commit(0, 1, false))).isInstanceOf(StreamException.CursorFenced.class);
        world.await(held.commit(2));

        world.await(commit(0, 3, true));
        run(1_000);
        assertThat(held.closed()).isCompletedExceptionally();
        assertThatThrownBy(() -> world.await(stream.resumeCursor("c", CursorOptions.DEFAULT, held.leaseEpoch())))
                .isInstanceOf(StreamException.CursorFenced.class);
        assertThat(stored().offset()).isEqualTo(3);
        assertThat(stored().kept()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitsDespiteLostResponse(boolean applied) {
        world.await(commit(0, 1, false));
        world.sim.metadata().loseNextReply(applied);
        world.await(commit(0, 2, false));

        assertThat(stored().offset()).isEqualTo(2);
    }

    @Test
    void reportsUnknownOutcomeIfLaterCommitHidesLostResponse() {
        world.await(commit(0, 1, false));
        world.sim.metadata().loseNextReply(true);
        CompletableFuture<CursorStatus> lost = commit(0, 2, false);
        while (stored().offset() < 2) {
            assertThat(lost).isNotDone();
        }
        world.sim.node(NAMES.get(0)).pause(Duration.ofSeconds(3));
        world.await(commit(1, 3, false));

        assertThatThrownBy(() -> world.await(lost)).isInstanceOf(StreamException.Unavailable.class);
        assertThat(stored().offset()).isEqualTo(3);
    }

    private boolean commitWithRetries(int timeoutMillis) {
        for (int attempt = 0; attempt < 40; attempt++) {
            CompletableFuture<CursorStatus> request = commit(attempt % NAMES.size(), 1, false);
            run(timeoutMillis);
            if (!request.cancel(false)) {
                world.await(request);
                return true;
            }
        }
        return false;
    }

    private CompletableFuture<CursorStatus> commit(int proxy, long offset, boolean takeOver) {
        return services.get(proxy)
                .commit(Caller.unrestricted("client"), StreamRef.named("s"), "c", offset, false, takeOver);
    }

    private CursorInfo stored() {
        return world.await(stream.findCursor("c")).orElseThrow();
    }

    private void run(long millis) {
        world.sim.runFor(Duration.ofMillis(millis));
    }
}
