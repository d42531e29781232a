package io.daybook.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreContract;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class SimObjectStoreTest extends ObjectStoreContract {
    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("n1").loop("loop-0");
    private final SimObjectStore objects = new SimObjectStore(world);

    @Override
    protected ObjectStore open() {
        return objects.open("/archive", null);
    }

    @Override
    protected ObjectStore openMissing() {
        objects.unavailable(true);
        return open();
    }

    @Override
    protected Loop loop() {
        return loop;
    }

    @Override
    protected <T> T await(CompletionStage<T> stage) {
        return world.await(stage);
    }

    @Test
    void refusalsLeaveObjectsUnchanged() {
        put("a/b", "x");
        objects.denied(true);
        assertAllFail(Kind.DENIED, store);
        objects.heal();
        objects.wrong(true);
        assertThat(keys("")).isEmpty();
        put("a/b", "y");
        objects.heal();
        objects.full(true);
        assertFails(Kind.UNAVAILABLE, store.put("a/b", List.of(), loop));
        assertThat(get("a/b", 0, 1)).isEqualTo("x");
        assertThat(objects.requests(SimObjectStore.Operation.PUT)).isEqualTo(4);
    }

    @Test
    void failedPutsMayBeApplied() {
        objects.lostResponses(SimObjectStore.ALWAYS);
        assertFails(Kind.UNAVAILABLE, store.put("lost", List.of(), loop));
        objects.latePuts(SimObjectStore.ALWAYS, Duration.ofMinutes(1));
        assertFails(Kind.UNAVAILABLE, store.put("late", List.of(), loop));
        assertThat(objects.keys("")).containsExactly("lost");
        world.runFor(Duration.ofMinutes(1));
        assertThat(objects.keys("")).containsExactly("late", "lost");
    }

    @Test
    void onlyDamageOfPutsIsPermanent() {
        put("a", "x");
        objects.damagedGets(SimObjectStore.ALWAYS);
        objects.damagedPuts(SimObjectStore.ALWAYS);
        put("b", "x");
        assertThat(get("a", 0, 1)).isNotEqualTo("x");
        objects.heal();
        assertThat(get("a", 0, 1)).isEqualTo("x");
        assertThat(get("b", 0, 1)).isNotEqualTo("x");
    }

    @Test
    void appliesThePutOfADeadProcessWithoutResponding() {
        Promise<Void> put = store.put("a", List.of(), loop);
        loop.node().kill();
        world.runUntilIdle();
        assertThat(objects.contains("a")).isTrue();
        assertThat(put.isDone()).isFalse();
    }
}
