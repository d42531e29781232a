package io.daybook.base.seam;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.base.seam.MetaStore.Session;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/**
 * The contract tests that every {@link MetaStore} implementation must pass. Each test creates its nodes under a fresh
 * {@link #root()}.
 */
public abstract class MetaStoreContract {

    /** Returns the connected store under test. */
    protected abstract MetaStore store();

    /** Returns a second client of the same metadata, with a separate session. */
    protected abstract MetaStore otherStore();

    /** Returns the loop on which requests complete. */
    protected abstract Loop loop();

    /** Returns a path that no other test uses. The test creates the node with {@code ensure}. */
    protected abstract String root();

    /** Expires the session of {@link #store()}, as if its heartbeats had timed out. */
    protected abstract void expireSession();

    /**
     * Waits, or runs the simulation, until {@code stage} completes. Returns its value or throws its unwrapped failure.
     */
    protected abstract <T> T await(CompletionStage<T> stage);

    @Test
    void readsBackWhatWasCreated() {
        String path = createNode("a", "one");

        Node node = await(store().getLinearizable(path, loop()));

        assertThat(node.data()).isEqualTo(bytes("one"));
        assertThat(node.version()).isZero();
        assertThat(node.ephemeralOwner()).isZero();
        assertThat(await(store().get(path, loop())).data()).isEqualTo(bytes("one"));
    }

    @Test
    void keepsEmptyData() {
        String path = createNode("a", "");

        assertThat(await(store().getLinearizable(path, loop())).data()).isEmpty();
    }

    @Test
    void returnsNullForAMissingNode() {
        String path = root() + "/absent";

        assertThat(await(store().get(path, loop()))).isNull();
        assertThat(await(store().getLinearizable(path, loop()))).isNull();
        assertThat(await(store().children(path, loop()))).isNull();
    }

    @Test
    void createsANodeOnlyOnce() {
        String path = createNode("a", "one");

        assertFailsWith(Kind.NODE_EXISTS, () -> await(store().create(path, bytes("two"), Mode.PERSISTENT, loop())));

        assertThat(await(store().getLinearizable(path, loop())).data()).isEqualTo(bytes("one"));
    }

    @Test
    void failsToCreateNodeWithoutParent() {
        assertFailsWith(
                Kind.NO_NODE, () -> await(store().create(root() + "/absent/a", bytes("x"), Mode.PERSISTENT, loop())));
    }

    @Test
    void ensureCreatesAPathWithoutChangingExistingNodes() {
        String path = createNode("a", "one");

        await(store().ensure(path + "/b/c", loop()));
        await(store().ensure(path + "/b/c", loop()));

        assertThat(await(store().getLinearizable(path, loop())).data()).isEqualTo(bytes("one"));
        assertThat(await(store().children(path + "/b", loop()))).containsExactly("c");
    }

    @Test
    void compareAndSetRequiresTheExpectedVersion() {
        String path = createNode("a", "one");

        assertThat(await(store().cas(path, bytes("two"), 0, loop()))).isEqualTo(1);
        assertFailsWith(Kind.BAD_VERSION, () -> await(store().cas(path, bytes("three"), 0, loop())));
        assertThat(await(store().cas(path, bytes("four"), MetaStore.ANY_VERSION, loop())))
                .isEqualTo(2);

        Node node = await(store().getLinearizable(path, loop()));
        assertThat(node.data()).isEqualTo(bytes("four"));
        assertThat(node.version()).isEqualTo(2);
    }

    @Test
    void compareAndSetFailsForAMissingNode() {
        assertFailsWith(Kind.NO_NODE, () -> await(store().cas(root() + "/absent", bytes("x"), 0, loop())));
    }

    @Test
    void deletesOnlyTheExpectedVersion() {
        String path = createNode("a", "one");

        assertFailsWith(Kind.BAD_VERSION, () -> await(store().delete(path, 5, loop())));
        await(store().delete(path, 0, loop()));

        assertThat(await(store().getLinearizable(path, loop()))).isNull();
        assertFailsWith(Kind.NO_NODE, () -> await(store().delete(path, 0, loop())));
    }

    @Test
    void failsToDeleteNodeWithChildren() {
        String path = createNode("a", "one");
        await(store().ensure(path + "/b", loop()));

        assertFailsWith(Kind.NOT_EMPTY, () -> await(store().delete(path, MetaStore.ANY_VERSION, loop())));
    }

    @Test
    void startsAgainAtVersionZeroAfterADelete() {
        String path = createNode("a", "one");
        await(store().cas(path, bytes("two"), 0, loop()));
        await(store().delete(path, 1, loop()));

        await(store().create(path, bytes("three"), Mode.PERSISTENT, loop()));

        assertThat(await(store().getLinearizable(path, loop())).version()).isZero();
    }

    @Test
    void numbersTransactionsInOrder() {
        String first = createNode("first", "");
        String second = createNode("second", "");
        await(store().cas(first, bytes("changed"), 0, loop()));
        await(store().create(second + "/child", bytes(""), Mode.PERSISTENT, loop()));

        MetaStore.Node changed = await(store().getLinearizable(first, loop()));
        MetaStore.Node parent = await(store().getLinearizable(second, loop()));
        assertThat(parent.createdTransaction())
                .isStrictlyBetween(changed.createdTransaction(), changed.modifiedTransaction())
                .isEqualTo(parent.modifiedTransaction());
    }

    @Test
    void listsChildrenInOrder() {
        String path = createNode("a", "");
        for (String name : List.of("c", "a", "b")) {
            await(store().create(path + "/" + name, bytes(name), Mode.PERSISTENT, loop()));
        }

        assertThat(await(store().children(path, loop()))).containsExactly("a", "b", "c");
        assertThat(await(store().children(path + "/a", loop()))).isEmpty();
        assertThat(await(store().getLinearizable(path, loop())).childrenVersion())
                .isEqualTo(3);
    }

    @Test
    void listsAllOfManyChildren() {
        String path = createNode("many", "");
        List<CompletionStage<String>> creations = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            creations.add(
                    store().create(path + "/child-with-a-name-%04d".formatted(i), bytes(""), Mode.PERSISTENT, loop()));
        }
        creations.forEach(this::await);

        assertThat(await(store().children(path, loop()))).hasSize(500).isSorted();
    }

    @Test
    void multiIsAtomic() {
        String path = createNode("a", "one");

        assertFailsWith(
                Kind.BAD_VERSION,
                () -> await(store().multi(
                                List.of(
                                        new Op.Create(path + "/new", bytes("x"), Mode.PERSISTENT),
                                        new Op.Set(path, bytes("two"), 7)),
                                loop())));
        assertThat(await(store().children(path, loop()))).isEmpty();
        assertThat(await(store().getLinearizable(path, loop())).data()).isEqualTo(bytes("one"));

        await(store().multi(
                        List.of(
                                new Op.CheckVersion(path, 0),
                                new Op.Create(path + "/new", bytes("x"), Mode.PERSISTENT),
                                new Op.Set(path, bytes("two"), 0)),
                        loop()));
        assertThat(await(store().children(path, loop()))).containsExactly("new");
        assertThat(await(store().getLinearizable(path, loop())).data()).isEqualTo(bytes("two"));

        await(store().multi(List.of(new Op.Delete(path + "/new", 0), new Op.Delete(path, 1)), loop()));
        assertThat(await(store().getLinearizable(path, loop()))).isNull();
    }

    @Test
    void multiReportsTheFirstFailingOperation() {
        String path = createNode("a", "one");

        assertFailsWith(
                Kind.NODE_EXISTS,
                () -> await(store().multi(
                                List.of(
                                        new Op.CheckVersion(path, 0),
                                        new Op.Create(path, bytes("x"), Mode.PERSISTENT),
                                        new Op.Delete(root() + "/absent", 0)),
                                loop())));
        assertFailsWith(
                Kind.NO_NODE, () -> await(store().multi(List.of(new Op.CheckVersion(root() + "/absent", 0)), loop())));
    }

    @Test
    void numbersSequentialNodes() {
        String path = createNode("a", "");

        String first = await(store().create(path + "/n-", bytes("1"), Mode.EPHEMERAL_SEQUENTIAL, loop()));
        String second = await(store().create(path + "/n-", bytes("2"), Mode.EPHEMERAL_SEQUENTIAL, loop()));

        assertThat(first).matches(path + "/n-\\d{10}");
        assertThat(second).matches(path + "/n-\\d{10}").isGreaterThan(first);
        assertThat(await(store().getLinearizable(second, loop())).data()).isEqualTo(bytes("2"));
    }

    @Test
    void removesEphemeralNodesWithTheirSession() {
        String path = createNode("a", "");
        await(otherStore().create(path + "/e", bytes(""), Mode.EPHEMERAL, loop()));
        Node node = await(store().getLinearizable(path + "/e", loop()));
        assertThat(node.ephemeralOwner()).isNotZero().isEqualTo(otherStore().sessionId());
        CompletableFuture<Void> gone = new CompletableFuture<>();
        MetaStore.Watch watch = store().watch(
                        path,
                        () -> store().children(path, loop()).thenAccept(names -> {
                            if (names.isEmpty()) {
                                gone.complete(null);
                            }
                        }),
                        loop());

        otherStore().close();

        await(gone);
        watch.close();
    }

    @Test
    void reportsEveryChangeInATreeAndResumesInTheNextSession() {
        await(store().ensure(root(), loop()));
        String path = root() + "/a/b";
        Changes resumptions = new Changes();
        Changes changes = new Changes();
        MetaStore.Watch watch = store().watchTree(
                        root(),
                        new MetaStore.TreeListener() {
                            @Override
                            public void onChanged(String changed) {
                                if (changed.equals(path)) {
                                    changes.increment();
                                }
                            }

                            @Override
                            public void onResumed() {
                                resumptions.increment();
                            }
                        },
                        loop());
        await(resumptions.moreThan(0));
        long epoch = store().eventEpoch(path);

        await(otherStore().ensure(path, loop()));
        await(changes.moreThan(0));
        await(otherStore().cas(path, bytes("two"), 0, loop()));
        await(changes.moreThan(1));
        assertThat(store().eventEpoch(path)).isPositive().isEqualTo(epoch);

        expireSession();
        await(resumptions.moreThan(1));
        assertThat(store().eventEpoch(path)).as("events may have been missed").isNotEqualTo(epoch);
        await(otherStore().delete(path, 1, loop()));
        await(changes.moreThan(2));

        watch.close();
        assertThat(store().eventEpoch(path)).isEqualTo(MetaStore.NO_EVENTS);
    }

    @Test
    void sendsNoRequestOfASessionInTheNextOne() {
        String path = createNode("a", "one");
        long session = store().sessionId();
        MetaStore view = store().inSession(session);
        assertThat(await(view.get(path, loop()))).isNotNull();
        Changes renewals = new Changes();
        MetaStore.Watch watch = store().watchSession(
                        state -> {
                            if (store().sessionId() != session) {
                                renewals.increment();
                            }
                        },
                        loop());

        expireSession();
        await(renewals.moreThan(0));

        assertFailsWith(Kind.UNAVAILABLE, () -> await(view.delete(path, 0, loop())));
        watch.close();
    }

    @Test
    void notifiesWatchersOfCreationChangeAndDeletion() {
        await(store().ensure(root(), loop()));
        String path = root() + "/watched";
        Changes changes = new Changes();
        MetaStore.Watch watch = store().watch(path, changes::increment, loop());

        // Once this read completes, the watch is registered.
        await(store().getLinearizable(path, loop()));
        long before = changes.count();
        await(otherStore().create(path, bytes("one"), Mode.PERSISTENT, loop()));
        await(changes.moreThan(before));
        before = changes.count();
        await(otherStore().cas(path, bytes("two"), 0, loop()));
        await(changes.moreThan(before));
        before = changes.count();
        await(otherStore().delete(path, 1, loop()));
        await(changes.moreThan(before));

        watch.close();
    }

    /**
     * A watch must also report a change that another client makes between the call of {@code watch} and the
     * registration on the server.
     */
    @Test
    void reportsAChangeImmediatelyAfterTheWatchIsSet() {
        await(store().ensure(root(), loop()));
        for (int i = 0; i < 100; i++) {
            String path = root() + "/soon" + i;
            await(store().create(path, bytes("one"), Mode.PERSISTENT, loop()));
            Changes changes = new Changes();

            MetaStore.Watch watch = store().watch(path, changes::increment, loop());
            await(otherStore().cas(path, bytes("two"), 0, loop()));

            await(changes.moreThan(0));
            watch.close();
        }
    }

    /**
     * An implementation with one-shot watches registers the watch again after each change. It must not miss a change
     * that happens in between.
     */
    @Test
    void notifiesWatchersOfTheLastOfManyChanges() {
        String path = createNode("a", "");
        int changes = 200;
        CompletableFuture<Void> last = new CompletableFuture<>();
        MetaStore.Watch watch = store().watch(
                        path,
                        () -> store().getLinearizable(path, loop()).thenAccept(node -> {
                            if (node.version() == changes) {
                                last.complete(null);
                            }
                        }),
                        loop());

        List<CompletionStage<Integer>> writing = new ArrayList<>();
        for (int i = 0; i < changes; i++) {
            writing.add(otherStore().cas(path, bytes("v" + i), MetaStore.ANY_VERSION, loop()));
        }
        writing.forEach(this::await);

        await(last);
        watch.close();
    }

    @Test
    void notifiesWatchersOfChangedChildren() {
        String path = createNode("a", "");
        Changes changes = new Changes();
        MetaStore.Watch watch = store().watch(path, changes::increment, loop());

        // Once this read completes, the watch is registered.
        await(store().getLinearizable(path, loop()));
        long before = changes.count();
        await(otherStore().create(path + "/b", bytes(""), Mode.PERSISTENT, loop()));
        await(changes.moreThan(before));
        before = changes.count();
        await(otherStore().delete(path + "/b", 0, loop()));
        await(changes.moreThan(before));

        watch.close();
    }

    @Test
    void completesAndNotifiesOnTheCallersLoop() {
        String path = createNode("a", "");
        CompletableFuture<Boolean> completed = new CompletableFuture<>();
        CompletableFuture<Boolean> notified = new CompletableFuture<>();
        MetaStore.Watch watch = store().watch(path, () -> notified.complete(loop().inLoop()), loop());
        loop().execute(() -> store().cas(path, bytes("x"), 0, loop())
                .whenComplete((version, failure) -> completed.complete(loop().inLoop())));

        assertThat(await(completed)).isTrue();
        assertThat(await(notified)).isTrue();
        watch.close();
    }

    @Test
    void appliesExactlyOneOfManyCompetingWrites() {
        String path = createNode("a", "");
        List<CompletableFuture<Boolean>> outcomes = new ArrayList<>();

        for (int i = 0; i < 10; i++) {
            MetaStore store = i % 2 == 0 ? store() : otherStore();
            CompletableFuture<Boolean> outcome = new CompletableFuture<>();
            store.cas(path, bytes("w" + i), 0, loop())
                    .whenComplete((version, failure) -> outcome.complete(failure == null));
            outcomes.add(outcome);
        }

        assertThat(outcomes.stream().filter(this::await).count()).isOne();
        assertThat(await(store().getLinearizable(path, loop())).version()).isOne();
    }

    @Test
    void returnsOtherClientsWriteFromLinearizableRead() {
        String path = createNode("a", "");

        for (int i = 0; i < 20; i++) {
            await(otherStore().cas(path, bytes("v" + i), i, loop()));
            assertThat(await(store().getLinearizable(path, loop())).data()).isEqualTo(bytes("v" + i));
        }
    }

    @Test
    void startsANewSessionWhenTheOldOneExpires() {
        String path = createNode("a", "");
        long before = store().sessionId();
        await(store().create(path + "/e", bytes(""), Mode.EPHEMERAL, loop()));
        CompletableFuture<Void> renewed = new CompletableFuture<>();
        Changes changes = new Changes();
        store().watchSession(
                        state -> {
                            if (state == Session.RENEWED) {
                                renewed.complete(null);
                            }
                        },
                        loop());
        store().watch(path, changes::increment, loop());

        expireSession();
        await(renewed);
        await(changes.moreThan(0));

        assertThat(store().sessionId()).isNotEqualTo(before);
        assertThat(await(store().getLinearizable(path + "/e", loop()))).isNull();
        await(store().create(path + "/e", bytes(""), Mode.EPHEMERAL, loop()));
        long countBefore = changes.count();
        await(otherStore().cas(path, bytes("watches outlive sessions"), 0, loop()));
        await(changes.moreThan(countBefore));
    }

    @Test
    void notifiesSessionWatchersOfAClose() {
        List<Session> states = Collections.synchronizedList(new ArrayList<>());
        CompletableFuture<Void> closed = new CompletableFuture<>();
        otherStore()
                .watchSession(
                        state -> {
                            states.add(state);
                            if (state == Session.CLOSED) {
                                closed.complete(null);
                            }
                        },
                        loop());

        otherStore().close();
        await(closed);

        assertThat(states).endsWith(Session.CLOSED);
        assertThatThrownBy(() -> await(otherStore().get(root(), loop()))).isInstanceOf(MetaException.class);
    }

    // ---- helpers

    private String createNode(String name, String data) {
        await(store().ensure(root(), loop()));
        return await(store().create(root() + "/" + name, bytes(data), Mode.PERSISTENT, loop()));
    }

    private static void assertFailsWith(Kind kind, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        MetaException.class,
                        refused -> assertThat(refused.kind())
                                .as(refused.getMessage())
                                .isEqualTo(kind));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Counts watch notifications, and lets a test wait until the count exceeds a value. */
    private static final class Changes {
        private long count;
        private final List<Waiting> waiting = new ArrayList<>();

        private record Waiting(long above, CompletableFuture<Void> done) {}

        void increment() {
            List<Waiting> reached = new ArrayList<>();
            synchronized (this) {
                count++;
                waiting.removeIf(each -> count > each.above && reached.add(each));
            }
            reached.forEach(each -> each.done.complete(null));
        }

        synchronized long count() {
            return count;
        }

        synchronized CompletionStage<Void> moreThan(long above) {
            CompletableFuture<Void> done = new CompletableFuture<>();
            if (count > above) {
                done.complete(null);
            } else {
                waiting.add(new Waiting(above, done));
            }
            return done;
        }
    }
}
