package io.daybook.base.seam;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.ObjectStoreException.Kind;
import io.daybook.base.time.SystemClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The behaviour of every {@link ObjectStore}. */
public abstract class ObjectStoreContract {
    protected ObjectStore store;
    private ThreadLoop threadLoop;

    /** Opens an empty store. */
    protected abstract ObjectStore open() throws Exception;

    /** Opens a store whose bucket or directory does not exist. */
    protected abstract ObjectStore openMissing() throws Exception;

    protected Loop loop() {
        if (threadLoop == null) {
            threadLoop = ThreadLoop.start("objects-test", SystemClock.INSTANCE);
        }
        return threadLoop;
    }

    protected <T> T await(CompletionStage<T> stage) {
        return Awaiting.real(stage);
    }

    @BeforeEach
    protected void openStore() throws Exception {
        store = open();
    }

    @AfterEach
    protected void closeStore() {
        store.close();
        if (threadLoop != null) {
            threadLoop.close();
        }
    }

    @Test
    protected void concatenatesPartsAndReplacesObjects() {
        byte[] large = new byte[300_001];
        new Random(1).nextBytes(large);
        await(store.put("a/b", List.of(new byte[] {1, 2}, new byte[0], large), loop()));
        assertThat(await(store.get("a/b", 2, Integer.MAX_VALUE, loop()))).isEqualTo(large);
        put("a/b", "new");
        assertThat(get("a/b", 0, 100)).isEqualTo("new");
    }

    @Test
    protected void readsAreShortOnlyWhereTheObjectEnds() {
        put("a", "012345");
        await(store.put("empty", List.of(), loop()));
        assertThat(get("a", 1, 3)).isEqualTo("123");
        assertThat(get("a", 4, 9)).isEqualTo("45");
        assertThat(get("a", 6, 1)).isEmpty();
        assertThat(get("a", 1L << 40, 1)).isEmpty();
        assertThat(get("a", 1, 0)).isEmpty();
        assertThat(get("empty", 0, 1)).isEmpty();
    }

    @Test
    protected void deletionIsIdempotentAndLeavesTheKeyAbsent() {
        put("a/b/c", "x");
        await(store.delete("a/b/c", loop()));
        await(store.delete("a/b/c", loop()));
        assertFails(Kind.ABSENT, store.get("a/b/c", 0, 1, loop()));
        assertFails(Kind.ABSENT, store.get("a/b/c", 0, 0, loop()));
        assertThat(keys("")).isEmpty();
    }

    @Test
    protected void listsObjectsBelowAPrefixAtAnyDepth() {
        List<String> keys = List.of("a/1", "a/2", "a/b/c/3", "a/b-4", "a/5 +%", "a/6");
        keys.forEach(key -> put(key, "x"));
        put("ab/1", "xyz");
        assertThat(keys("a/")).containsExactlyInAnyOrderElementsOf(keys);
        assertThat(keys("")).hasSize(7);
        assertThat(keys("b/")).isEmpty();
        ObjectStore.Item item = await(store.list("ab/", null, loop())).items().get(0);
        assertThat(item.bytes()).isEqualTo(3);
        assertThat(item.modifiedMillis()).isPositive();
    }

    @Test
    protected void listsEachDirectoryBelowAPrefixOnce() {
        List.of("a/1/x", "a/1/y/z", "a/2/x", "a/3/x", "a/4/x", "a/5/x", "a/file", "ab/6/x")
                .forEach(key -> put(key, "x"));
        List<String> directories = new ArrayList<>();
        String token = null;
        do {
            ObjectStore.Page page = await(store.listDirectories("a/", token, loop()));
            page.items().forEach(item -> directories.add(item.key()));
            token = page.next();
        } while (token != null);

        assertThat(directories).containsExactlyInAnyOrder("a/1/", "a/2/", "a/3/", "a/4/", "a/5/");
        assertThat(await(store.listDirectories("b/", null, loop())).items()).isEmpty();
    }

    @Test
    protected void completesOnTheCallersLoop() {
        Loop loop = loop();
        Promise<Boolean> onLoop = loop.promise();
        loop.execute(() -> onLoop.follow(store.delete("a", loop).thenApply(done -> loop.inLoop())));
        assertThat(await(onLoop)).isTrue();
    }

    @Test
    protected void rejectsKeysThatLeaveTheStore() {
        for (String key : List.of("", "/a", "../a", "a//b", "a/")) {
            assertThatThrownBy(() -> store.get(key, 0, 1, loop())).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    protected void aMissingStoreIsUnavailable() throws Exception {
        try (ObjectStore missing = openMissing()) {
            assertAllFail(Kind.UNAVAILABLE, missing);
        }
    }

    @Test
    protected void aClosedStoreIsUnavailable() {
        store.close();
        assertAllFail(Kind.UNAVAILABLE, store);
    }

    protected final void assertAllFail(Kind kind, ObjectStore failing) {
        assertFails(kind, failing.get("a/b", 0, 1, loop()));
        assertFails(kind, failing.list("a/", null, loop()));
        assertFails(kind, failing.listDirectories("a/", null, loop()));
        assertFails(kind, failing.delete("a/b", loop()));
        assertFails(kind, failing.put("a/b", List.of(new byte[1]), loop()));
    }

    protected final ObjectStoreException assertFails(Kind kind, CompletionStage<?> request) {
        ObjectStoreException failure = assertThrows(ObjectStoreException.class, () -> await(request));
        assertThat(failure.kind()).as(failure.getMessage()).isEqualTo(kind);
        return failure;
    }

    protected final void put(String key, String text) {
        await(store.put(key, List.of(text.getBytes(UTF_8)), loop()));
    }

    protected final String get(String key, long position, int lengthMax) {
        return new String(await(store.get(key, position, lengthMax, loop())), UTF_8);
    }

    protected final List<String> keys(String prefix) {
        List<String> keys = new ArrayList<>();
        String token = null;
        do {
            ObjectStore.Page page = await(store.list(prefix, token, loop()));
            page.items().forEach(item -> keys.add(item.key()));
            token = page.next();
        } while (token != null);
        return keys;
    }
}
