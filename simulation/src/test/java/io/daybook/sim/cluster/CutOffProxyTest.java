package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.daybook.base.exec.Futures;
import io.daybook.ledger.Replication;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.owned.ProxyRanking;
import io.daybook.proxy.service.Appended;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.CursorOperations;
import io.daybook.proxy.service.FollowQuery;
import io.daybook.proxy.service.LiveReader;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two proxies and real bookies. The first proxy owns a stream and loses the bookies. All durations are simulated time. */
class CutOffProxyTest {
    private static final Caller CALLER = Caller.unrestricted("client");
    private static final Duration FAILOVER = Duration.ofSeconds(20);

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world, 2, true);
    private final Namespace client =
            world.await(cluster.connect(cluster.newNode("application"))).namespace();
    private final ClusterProxy owner = cluster.proxies().get(0);
    private final ClusterProxy other = cluster.proxies().get(1);
    private long producers;

    @BeforeEach
    void ownAStream() {
        cluster.proxies().forEach(proxy -> proxy.restartWithFailureTimeout(Duration.ofSeconds(2)));
        world.runFor(Duration.ofSeconds(3));
        world.await(client.create("s"));
        world.await(owner.streams().transfers().fetch("s"));
        world.await(append(owner, "s"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void continuesAppendsAtTheOtherProxy(int reachableBookies) {
        cut(owner, reachableBookies);

        assertThat(afterFailover(append(other, "s")).result().firstOffset()).isOne();
        assertThat(afterFailover(append(owner, "s")).result().firstOffset()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void givesUpAStreamThatItGetsAfterTheCut(boolean needsRecovery) {
        String name = preferredStream();
        world.await(client.create(name));
        if (needsRecovery) {
            StreamWriter writer = world.await(client.openWriter(name));
            world.await(writer.append(LogRecord.of("first")));
            writer.abort();
        }
        cut(owner, 0);

        afterFailover(append(other, name));
    }

    @Test
    void sendsReadersAwayUntilTheBookiesRespond() {
        world.await(other.streams().transfers().fetch("s"));
        LiveReader reader = world.await(follow());
        world.await(reader.next());
        cut(owner, 0);
        world.await(append(other, "s"));

        for (CompletableFuture<?> read :
                List.of(awaitRecord(reader), follow().thenCompose(CutOffProxyTest::awaitRecord))) {
            assertThatThrownBy(() -> afterFailover(read)).isInstanceOf(StreamException.Unavailable.class);
        }
        assertThat(follow()).isCompletedExceptionally();

        world.network().healAll();
        world.runFor(FAILOVER);
        afterFailover(follow().thenCompose(CutOffProxyTest::awaitRecord));
        world.await(owner.streams().transfers().fetch("s"));
        afterFailover(append(owner, "s"));
    }

    @Test
    void sendsCommitsAwayTogetherWithTheReaders() {
        world.await(other.streams().transfers().fetch("s"));
        CursorOperations cursors = owner.service().cursors();
        StreamRef stream = StreamRef.named("s");
        StreamCursor held = world.await(cursors.hold(CALLER, stream, "held", CursorOptions.DEFAULT));
        cut(owner, 0);
        world.await(append(other, "s"));

        for (CompletableFuture<?> commit :
                List.of(held.commit(2), cursors.commit(CALLER, stream, "c", 2, false, false))) {
            assertThatThrownBy(() -> afterFailover(commit)).hasMessageContaining("use another proxy");
        }
    }

    @Test
    void keepsACursorAfterARenameAndACommitBeyondTheTail() {
        StreamCursor held = world.await(
                other.service().cursors().hold(CALLER, StreamRef.named("s"), "held", CursorOptions.DEFAULT));
        world.await(client.rename("s", "renamed"));

        assertThatThrownBy(() -> world.await(held.commit(2))).isInstanceOf(StreamException.OffsetBeyondTail.class);
        world.await(held.commit(1));
    }

    /** The owner has acknowledged a record and failed, and no bookie knows that the record is confirmed. */
    @ParameterizedTest
    @ValueSource(strings = {"read", "commit", "held"})
    void acceptsAPositionThatOnlyTheFailedOwnerHasSeen(String request) {
        StreamService service = other.service();
        StreamRef stream = StreamRef.named("s");
        StreamCursor held = world.await(service.cursors().hold(CALLER, stream, "held", CursorOptions.DEFAULT));
        Supplier<CompletableFuture<?>> send = () -> switch (request) {
            case "read" -> service.reads().resolve(CALLER, stream, StartPosition.offset(2));
            case "commit" -> service.cursors().commit(CALLER, stream, "c", 2, false, false);
            default -> held.commit(2);
        };
        afterFailover(append(owner, "s").thenRun(() -> cut(owner, 0)));
        owner.node().pause(Duration.ofMinutes(1));
        assertThat(world.await(client.describe("s")).tail()).isOne();

        afterFailover(send.get().exceptionallyCompose(failure -> {
            assertThat(Futures.cause(failure)).isInstanceOf(StreamException.Unavailable.class);
            return send.get().thenApply(result -> null);
        }));

        assertThatThrownBy(() -> world.await(service.reads().resolve(CALLER, stream, StartPosition.offset(3))))
                .isInstanceOf(StreamException.OffsetBeyondTail.class);
    }

    @Test
    void movesAStreamThatNeedsMoreBookiesThanItsOwnerReaches() {
        world.await(client.create(preferredStream(), StreamConfig.DEFAULT.withReplication(new Replication(5, 5, 4))));
        world.await(append(owner, preferredStream()));
        cut(owner, 3);

        CompletableFuture<Appended> append = append(owner, preferredStream());

        assertThat(world.runUntil(append::isDone, Duration.ofSeconds(90))).isTrue();
        assertThat(world.await(append).result().firstOffset()).isOne();
    }

    private String preferredStream() {
        return IntStream.range(0, 100)
                .mapToObj(index -> "new" + index)
                .filter(each -> ProxyRanking.sorted(each, List.of(owner.address(), other.address()))
                        .get(0)
                        .equals(owner.address()))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void acceptsAPositionInASegmentThatWasReleasedWithoutRecovery() {
        releaseWithoutRecovery();

        afterFailover(other.service().reads().resolve(CALLER, StreamRef.named("s"), StartPosition.offset(2)));
        assertThat(world.await(client.describe("s")).owner()).isNull();
    }

    @Test
    void reportsAFailedRecoveryOfAReleasedSegmentAsRetriable() {
        releaseWithoutRecovery();
        cluster.bookies().forEach(bookie -> bookie.node().kill());

        assertThatThrownBy(() -> world.await(client.cache()
                        .recoverIfOwnerless(world.await(client.open("s")).id())))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasMessageContaining("cannot be recovered");
    }

    @Test
    void repeatsAFailedRecoveryOfAReleasedSegmentOnlyAfterABackoff() {
        releaseWithoutRecovery();
        StreamId stream = world.await(client.open("s")).id();
        cluster.bookies()
                .forEach(bookie ->
                        world.network().cutBoth("application", bookie.node().name()));
        Throwable first = catchThrowable(() -> world.await(client.cache().recoverIfOwnerless(stream)));
        world.network().healAll();

        world.runFor(Duration.ofSeconds(14));
        assertThatThrownBy(() -> world.await(client.cache().recoverIfOwnerless(stream)))
                .hasMessage(first.getMessage());

        world.runFor(Duration.ofSeconds(2));
        world.await(client.cache().recoverIfOwnerless(stream));
        assertThat(world.await(client.describe("s")).tail()).isEqualTo(2);
    }

    @Test
    void recoversAReleasedSegmentForAReaderThatArrivesLater() {
        releaseWithoutRecovery();

        CompletableFuture<Void> read = follow().thenCompose(CutOffProxyTest::awaitRecord);

        assertThat(world.runUntil(read::isDone, Duration.ofSeconds(6))).isTrue();
        world.await(read);
        assertThat(world.await(client.describe("s")).owner()).isNull();
    }

    private void releaseWithoutRecovery() {
        SimNode node = cluster.newNode("writer");
        StreamWriter writer =
                world.await(world.await(cluster.connect(node)).namespace().openWriter("s", WriterOptions.takingOver()));
        world.await(writer.append(LogRecord.of("last"))
                .thenRun(() -> cluster.bookies()
                        .forEach(bookie -> world.network()
                                .cutBoth(node.name(), bookie.node().name()))));
        writer.abort();
        world.runFor(Duration.ofMillis(100));
        StreamInfo released = world.await(client.describe("s"));
        assertThat(released.owner()).isNull();
        assertThat(released.tail()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"partition", "hang", "crash"})
    void movesNothingDuringOrAfterAnOutageOfAllBookies(String outage) {
        Duration length = Duration.ofSeconds(40);
        long epoch = world.await(client.describe("s")).epoch();
        switch (outage) {
            case "partition" -> cluster.proxies().forEach(proxy -> cut(proxy, 0));
            case "hang" -> cluster.bookies().forEach(bookie -> bookie.node().pause(length));
            default ->
                cluster.bookies().forEach(bookie -> {
                    bookie.node().kill();
                    world.later(length.toNanos(), bookie.node()::restart);
                });
        }
        world.later(length.toNanos(), world.network()::healAll);
        CompletableFuture<Appended> append = append(owner, "s");

        assertThat(world.runUntil(
                        () -> cluster.proxies().stream()
                                .anyMatch(proxy -> proxy.streams().transfers().isDraining()),
                        length.multipliedBy(2)))
                .isFalse();
        assertThat(append).isCompleted();
        assertThat(world.await(client.describe("s")).epoch()).isEqualTo(epoch);
    }

    private void cut(ClusterProxy proxy, int reachableBookies) {
        cluster.bookies().stream()
                .skip(reachableBookies)
                .forEach(bookie ->
                        world.network().cutBoth(proxy.address(), bookie.node().name()));
    }

    private <T> T afterFailover(CompletableFuture<T> result) {
        assertThat(world.runUntil(result::isDone, FAILOVER))
                .as("completes within a failover")
                .isTrue();
        return world.await(result);
    }

    private CompletableFuture<LiveReader> follow() {
        StreamService service = owner.service();
        ResponseMemory memory = new ResponseMemory(service.memory().responses().newReservation(), record -> 0);
        return service.reads().follow(CALLER, StreamRef.named("s"), FollowQuery.of(StartPosition.head(), 10), memory);
    }

    private static CompletableFuture<Void> awaitRecord(LiveReader reader) {
        return reader.next()
                .thenCompose(page -> page.next() < 2 ? awaitRecord(reader) : CompletableFuture.completedFuture(null));
    }

    /** Repeats an append until it succeeds, as a client does. */
    private CompletableFuture<Appended> append(ClusterProxy proxy, String stream) {
        CompletableFuture<Appended> result = new CompletableFuture<>();
        send(proxy, stream, AppendOptions.DEFAULT.withProducer(new ProducerSequence(++producers, 0, 0)), result);
        return result;
    }

    private void send(ClusterProxy proxy, String stream, AppendOptions options, CompletableFuture<Appended> result) {
        proxy.service()
                .writes()
                .append(CALLER, StreamRef.named(stream), List.of(LogRecord.of("record")), options)
                .whenComplete(world.checked((appended, failure) -> {
                    if (failure == null) {
                        result.complete(appended);
                    } else {
                        assertThat(failure)
                                .isInstanceOfAny(StreamException.Unavailable.class, StreamException.Owned.class);
                        world.later(Duration.ofMillis(200).toNanos(), () -> send(proxy, stream, options, result));
                    }
                }));
    }
}
