package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.StreamRequests;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a proxy that owns a stream while other processes reuse its name, and that receives late duplicates of requests.
 */
class ReusedNamesTest {
    private static final String PROXY = "http://proxy";
    private static final AppendOptions FIRST_OF_PRODUCER =
            AppendOptions.DEFAULT.withProducer(new ProducerSequence(7, 0, 0));

    private final StreamWorld world = new StreamWorld(9);
    private final Namespace otherProcess = world.process("others");
    private final Namespace namespace = withoutNotifications(world.process(PROXY));
    private final OwnedStreams owned = new OwnedStreams(
            namespace,
            Limits.idle(Duration.ofMinutes(1)),
            PROXY,
            new SimProxyLinks(world.sim, world.sim.random("links"), PROXY, address -> null, () -> true),
            world.sim.node(PROXY).loop("proxy"));
    private final StreamRequests requests = new StreamRequests(namespace);
    private long id;

    @BeforeEach
    void own() {
        id = world.await(otherProcess.create("s")).id().value();
        append(Target.named("s"), "old", FIRST_OF_PRODUCER);
    }

    @Test
    void doesNotDeduplicateAgainstDeletedStreamOfSameName() {
        recreate();

        assertThat(world.await(owned.lastSequence(Target.named("s"), 7))).isEqualTo(-1);
        assertThat(append(Target.named("s"), "new", FIRST_OF_PRODUCER).duplicate())
                .isFalse();
        assertThat(texts("s")).containsExactly("new");
    }

    @Test
    void checksClientClockNotProxyClockForTruncationByTime() {
        long now = world.sim.node("client").clock().millis();
        long ahead = now + Duration.ofDays(8).toMillis();
        StartPosition soon = StartPosition.time(Instant.ofEpochMilli(now + 1_000));

        assertThatThrownBy(() -> world.await(requests.truncate("s", id, soon, true, OptionalLong.of(ahead))))
                .isInstanceOf(StreamException.Invalid.class)
                .hasMessageContaining("ahead");
        assertThat(texts("s")).containsExactly("old");

        world.sim.node(PROXY).clock().step(Duration.ofDays(8));
        assertThat(world.await(requests.truncate("s", id, soon, false, OptionalLong.of(now)))
                        .head())
                .isEqualTo(1);
    }

    @Test
    void doesNotRouteOldNameToRenamedStream() {
        world.await(otherProcess.rename("s", "t"));

        assertThatThrownBy(() -> append(Target.named("s"), "new", AppendOptions.DEFAULT))
                .isInstanceOf(StreamException.NotFound.class);
    }

    @Test
    void routesNewSessionToRecreatedStreamInOrder() {
        recreate();
        Appends session = owned.openSession(Target.named("s"), 0);

        List.of("a", "b", "c").stream()
                .map(text -> session.append(List.of(LogRecord.of(text)), AppendOptions.DEFAULT))
                .toList()
                .forEach(world::await);

        assertThat(texts("s")).containsExactly("a", "b", "c");
    }

    @Test
    void readsNoMetadataInOpenSession() {
        Appends session = owned.openSession(Target.named("s"), 0);
        world.await(session.append(List.of(LogRecord.of("a")), AppendOptions.DEFAULT));
        int before = world.metadataReads;

        world.await(session.append(List.of(LogRecord.of("b")), AppendOptions.DEFAULT));

        assertThat(world.metadataReads).isEqualTo(before);
    }

    @Test
    void rejectsAppendByNameWhileNamesAreUnreadable() {
        world.await(otherProcess.create("unowned/s"));
        world.unreadable = "s";

        assertThatThrownBy(() -> append(Target.named("unowned/s"), "a", AppendOptions.DEFAULT))
                .isInstanceOfSatisfying(
                        StreamException.Unavailable.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(StreamException.Outcome.NOT_APPLIED));
        assertThat(append(Target.named("s"), "a", AppendOptions.DEFAULT).firstOffset())
                .isEqualTo(1);
        assertThat(append(new Target("s", id, ""), "b", AppendOptions.DEFAULT).firstOffset())
                .isEqualTo(2);
    }

    @Test
    void doesNotApplyLateRequestsToRecreatedStream() {
        recreate();
        append(Target.named("s"), "new", AppendOptions.DEFAULT);

        world.await(requests.delete("s", id));
        List<CompletableFuture<?>> late = List.of(
                requests.truncate("s", id, StartPosition.offset(1), true, OptionalLong.empty()),
                requests.rename("s", id, "t", OptionalLong.empty()),
                requests.deleteCursor("s", id, "c", OptionalLong.empty()),
                owned.seal(new Target("s", id, "")));
        world.sim.runFor(Duration.ofSeconds(1));

        assertThat(late).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(texts("s")).containsExactly("new");
    }

    @Test
    void rejectsDuplicateCreateAfterDelete() {
        Runnable duplicate = sendOnce(version -> namespace.createAtVersion("t", StreamConfig.DEFAULT, version));
        world.await(otherProcess.delete("t"));

        assertThatThrownBy(duplicate::run).isInstanceOf(StreamException.ConditionFailed.class);
    }

    @Test
    void rejectsDuplicateRenameAfterRenameBack() {
        Runnable duplicate = sendOnce(version -> requests.rename("s", id, "t", version));
        world.await(otherProcess.rename("t", "s"));

        assertThatThrownBy(duplicate::run).isInstanceOf(StreamException.ConditionFailed.class);
    }

    @Test
    void rejectsDuplicateConfigureAfterRevert() {
        StreamConfig brief = StreamConfig.DEFAULT.withRetention(Retention.of(Duration.ofMinutes(1)));
        Runnable duplicate = sendOnce(
                version -> namespace.stream("s", new StreamId(id), version).configure(config -> brief));
        world.await(otherProcess.configure("s", config -> StreamConfig.DEFAULT));

        assertThatThrownBy(duplicate::run).isInstanceOf(StreamException.ConditionFailed.class);
    }

    @Test
    void rejectsDuplicateDeleteOfRecreatedCursor() {
        world.await(otherProcess.openCursor("s", "c", CursorOptions.DEFAULT));
        Runnable duplicate = sendOnce(version -> requests.deleteCursor("s", id, "c", version));
        world.await(otherProcess.openCursor("s", "c", CursorOptions.DEFAULT));

        assertThatThrownBy(duplicate::run).isInstanceOf(StreamException.ConditionFailed.class);
    }

    /**
     * Reads the name version and sends a request with it, as a client does. Returns an action that sends a duplicate.
     */
    private Runnable sendOnce(Function<OptionalLong, CompletableFuture<?>> request) {
        Throwable probe =
                world.await(request.apply(OptionalLong.of(-1)).handle((value, failure) -> Futures.cause(failure)));
        OptionalLong version = OptionalLong.of(((StreamException.ConditionFailed) probe).actual());
        Runnable send = () -> world.await(request.apply(version));
        send.run();
        return send;
    }

    private void recreate() {
        world.await(otherProcess.delete("s"));
        world.await(otherProcess.create("s"));
    }

    private AppendResult append(Target target, String text, AppendOptions options) {
        return world.await(owned.append(target, List.of(LogRecord.of(text)), options));
    }

    private List<String> texts(String stream) {
        return world.readAll(namespace, stream).stream().map(ReadRecord::text).toList();
    }

    /** Notifications of changed names can be arbitrarily late, so no result may depend on them. */
    private static Namespace withoutNotifications(Namespace namespace) {
        AutoCloseable none = () -> {};
        return (Namespace) java.lang.reflect.Proxy.newProxyInstance(
                Namespace.class.getClassLoader(),
                new Class<?>[] {Namespace.class},
                (proxy, method, arguments) ->
                        method.getName().equals("watch") ? none : method.invoke(namespace, arguments));
    }
}
