package io.daybook.proxy.kafka.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class RefreshingValueTest {
    private static final Duration REFRESH_AGE = Duration.ofMillis(750);
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    private final SimWorld world = new SimWorld(1);
    private final List<CompletableFuture<String>> reads = new ArrayList<>();
    private int reminders;
    private final RefreshingValue<String> cached = new RefreshingValue<>(
            this::startRead, () -> reminders++, world.node("proxy").loop("main"));

    private CompletableFuture<String> startRead() {
        CompletableFuture<String> read = new CompletableFuture<>();
        reads.add(read);
        return read;
    }

    private CompletableFuture<String> get() {
        CompletableFuture<String> result = cached.get(MAX_AGE, 0);
        world.runFor(Duration.ofMillis(10));
        return result;
    }

    private void respond(int read, String value) {
        reads.get(read).complete(value);
        world.runFor(Duration.ofMillis(10));
    }

    private void load(String value) {
        CompletableFuture<String> result = get();
        respond(reads.size() - 1, value);
        assertThat(result).isCompletedWithValue(value);
    }

    @Test
    void sharesOneReadAmongCallersThatCannotCancelIt() {
        get().cancel(false);
        load("a");

        assertThat(get()).isCompletedWithValue("a");
        assertThat(reads).hasSize(1);
    }

    @Test
    void refreshesInTheBackgroundBeforeTheValueExpires() {
        load("a");
        world.runFor(REFRESH_AGE);

        assertThat(get()).isCompletedWithValue("a");
        respond(1, "b");
        assertThat(get()).isCompletedWithValue("b");
    }

    @Test
    void waitsForTheReadAfterTheValueHasExpired() {
        load("a");
        world.runFor(MAX_AGE);

        load("b");
    }

    @Test
    void remindsTheCallersThatGotAnOldValue() {
        load("old");
        cached.invalidate();
        CompletableFuture<String> slow = get();
        world.runFor(RefreshingValue.READ_TIMEOUT);
        assertThat(slow).isCompletedWithValue("old");
        assertThat(reminders).isZero();

        respond(1, "new");

        assertThat(reminders).isOne();
        assertThat(cached.peek()).isEqualTo("new");
    }

    @Test
    void remindsTheCallersThatSharedAReadFromBeforeAChange() {
        load("old");
        world.runFor(MAX_AGE);
        assertThat(get()).isNotDone();
        world.runFor(RefreshingValue.READ_TIMEOUT);
        cached.invalidate();
        assertThat(get()).isCompletedWithValue("old");
        assertThat(get()).isCompletedWithValue("old");

        respond(1, "new");

        assertThat(reminders).isOne();
    }

    @Test
    void ignoresAReadThatStartedBeforeAnInvalidation() {
        get();
        cached.invalidate();
        load("new");
        respond(0, "old");

        assertThat(get()).isCompletedWithValue("new");
    }

    @Test
    void servesTheLastValueDuringAnOutageWithoutPilingUpReads() {
        load("a");
        world.runFor(MAX_AGE);

        assertThat(world.await(get())).isEqualTo("a");
        assertThat(get()).isCompletedWithValue("a");
        world.runFor(RefreshingValue.READ_TIMEOUT);
        cached.invalidate();
        assertThat(get()).isCompletedWithValue("a");
        assertThat(reads).hasSize(2);

        respond(1, "b");
        load("c");
    }

    @Test
    void failsAsUnavailableDuringAnOutageIfNothingIsCached() {
        assertThatThrownBy(() -> world.await(get())).isInstanceOf(StreamException.Unavailable.class);
    }

    @Test
    void forgetsAValueThatNoLongerExists() {
        load("a");
        cached.invalidate();
        CompletableFuture<String> result = get();
        reads.get(1).completeExceptionally(new StreamException.NotFound("deleted"));

        assertThatThrownBy(() -> world.await(result)).isInstanceOf(StreamException.NotFound.class);
        assertThat(cached.peek()).isNull();
    }
}
