package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.Appended;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.FollowQuery;
import io.daybook.proxy.service.LiveReader;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.service.PageQuery;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests for a stream in use need no metadata store, and renames and deletions still apply to them at once. */
class StreamsInUseTest {
    private static final Caller CALLER = Caller.unrestricted("test");
    private static final StreamRef NAME = StreamRef.named("s");
    private static final Duration STALL = Duration.ofSeconds(3);
    private static final int BACKLOG_SEGMENTS = 24;

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world, 2, true);
    private final Namespace operator =
            world.await(cluster.connect(cluster.newNode("operator"))).namespace();
    private final StreamId id = world.await(operator.create("s")).id();

    @BeforeEach
    void useThroughBothProxies() {
        // The proxies learn of each other.
        world.runFor(Duration.ofSeconds(10));
        for (ClusterProxy proxy : cluster.proxies()) {
            append(proxy, NAME, "first");
        }
        world.runFor(Duration.ofMillis(100));
        cluster.proxies().forEach(proxy -> read(proxy, NAME, StartPosition.head()));
        world.runFor(Duration.ofMillis(100));
    }

    @Test
    void appendsAndReadsContinueWithoutTheMetadataStore() {
        world.metadata().outage(true);
        // The proxies notice the outage, but their leases last longer.
        world.runFor(Duration.ofSeconds(4));

        for (ClusterProxy proxy : cluster.proxies()) {
            for (StreamRef stream : List.of(NAME, StreamRef.of("s", id))) {
                long offset = append(proxy, stream, "more").result().firstOffset();
                assertThat(texts(read(proxy, stream, StartPosition.offset(offset), offset + 1)))
                        .containsExactly("more");
                assertThat(read(proxy, stream, StartPosition.offset(offset + 1)).records())
                        .isEmpty();
                assertThat(texts(read(proxy, stream, StartPosition.head()))).startsWith("first");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSlowFollowerCatchesUpWithoutTheMetadataStore(boolean hasOpenSegment) {
        LiveReader follower = followBacklog(hasOpenSegment);
        world.metadata().outage(true);

        for (int i = 1; i < BACKLOG_SEGMENTS; i++) {
            assertThat(texts(world.await(follower.next()))).containsExactly("r" + i);
            world.runFor(STALL);
        }
    }

    @Test
    void aDirectReaderCatchesUpWithoutTheMetadataStore() {
        // The backlog must have more batches than the read-ahead holds.
        int segmentRecords = 220;
        world.await(operator.create("t"));
        StreamWriter writer = world.await(operator.openWriter("t", WriterOptions.DEFAULT));
        for (int i = 0; i < BACKLOG_SEGMENTS; i++) {
            world.await(writer.roll());
            for (int record = 0; record < segmentRecords; record++) {
                world.await(writer.append(LogRecord.of("r")));
            }
        }
        StreamReader reader = world.await(operator.openReader("t", StartPosition.head()));

        for (int i = 0; i < BACKLOG_SEGMENTS; i++) {
            world.metadata().outage(i > 1);
            for (int record = 0; record < segmentRecords; record++) {
                world.await(reader.next(1, 1, STALL));
            }
            assertThat(reader.offset()).isEqualTo((i + 1L) * segmentRecords);
            world.runFor(STALL);
        }
    }

    @Test
    void aFollowerReportsNoLossForSegmentsThatWereDeletedUnnoticed() {
        LiveReader follower = followBacklog(false);
        world.network().cutBoth(cluster.proxies().get(0).address(), SimWorld.METADATA);
        world.await(operator.truncate("t", StartPosition.tail()));
        world.runFor(Duration.ofMinutes(1));
        CompletableFuture<Page> during = follower.next();
        world.runFor(STALL);
        world.network().healAll();
        world.runFor(Duration.ofMinutes(1));

        assertThatThrownBy(() -> world.await(during.thenCompose(page -> follower.next())))
                .isInstanceOf(StreamException.OffsetTruncated.class);
    }

    /** Returns a follower of the stream "t" that has read the first segment, and has paused until its reader closed. */
    private LiveReader followBacklog(boolean hasOpenSegment) {
        world.await(operator.create("t"));
        for (int i = 0; i < BACKLOG_SEGMENTS; i++) {
            StreamWriter writer = world.await(operator.openWriter("t", WriterOptions.DEFAULT));
            world.await(writer.append(LogRecord.of("r" + i)));
            world.await(writer.close());
        }
        ClusterProxy proxy = cluster.proxies().get(0);
        StreamRef stream = StreamRef.named("t");
        if (hasOpenSegment) {
            append(proxy, stream, "last");
        }
        StreamService service = Objects.requireNonNull(proxy.service());
        LiveReader follower = world.await(
                service.reads().follow(CALLER, stream, FollowQuery.of(StartPosition.head(), 1), memory(service)));
        assertThat(texts(world.await(follower.next()))).containsExactly("r0");
        world.runFor(STALL);
        return follower;
    }

    @Test
    void anotherProxyTrustsTheBookiesOnlyForOneLease() {
        world.metadata().outage(true);
        world.runFor(cluster.namespaceConfig().writer().ownerLease().plusSeconds(10));

        assertThatThrownBy(() -> read(other(), NAME, StartPosition.head()))
                .isInstanceOf(StreamException.Unavailable.class);
    }

    @Test
    void aDrainedBookieDoesNotConfirmAnOldTail() {
        world.await(operator.create("t", StreamConfig.DEFAULT.withReplication(new Replication(1, 1, 1))));
        StreamRef stream = StreamRef.named("t");
        append(owner("s"), stream, "a");
        world.runFor(Duration.ofMillis(200));
        ClusterProxy reader = cluster.proxies().stream()
                .filter(proxy -> !owns(proxy, "t"))
                .findFirst()
                .orElseThrow();
        assertThat(texts(read(reader, stream, StartPosition.head()))).containsExactly("a");
        long ledger = world.await(operator.describe("t")).segments().get(0).ledger();
        BookieId drained = Objects.requireNonNull(cluster.ledgers().get(ledger))
                .lastFragment()
                .bookies()
                .get(0);

        reader.node().metaStore().stall(STALL);
        SimNode tool = cluster.newNode("tool");
        world.await(new OperatorCommandStore(tool.metaStore(), cluster.layout())
                .update(drained, commands -> commands.withReadOnly(true), tool.loop("main")));
        world.runFor(Duration.ofMillis(200));
        append(owner("t"), stream, "b");
        world.runFor(Duration.ofMillis(200));

        assertThat(texts(read(reader, stream, StartPosition.head()))).containsExactly("a", "b");
    }

    /** Returns a proxy without the metadata store, which sees only the first of three records of the stream "t". */
    private ClusterProxy outdatedProxy() {
        world.await(operator.create("t", StreamConfig.DEFAULT.withReplication(new Replication(1, 1, 1))));
        StreamRef stream = StreamRef.named("t");
        StreamWriter writer = world.await(operator.openWriter("t", WriterOptions.DEFAULT));
        world.await(writer.append(LogRecord.of("a")));
        ClusterProxy proxy = other();
        read(proxy, stream, StartPosition.head(), 1);
        long ledger = world.await(operator.describe("t")).segments().get(0).ledger();
        String replaced = cluster.bookie(
                        cluster.ledgers().get(ledger).lastFragment().bookies().get(0))
                .node()
                .name();

        world.network().cutBoth(proxy.address(), SimWorld.METADATA);
        world.network().cutBoth("operator", replaced);
        world.network().reset("operator", replaced);
        world.await(writer.append(List.of(LogRecord.of("b"), LogRecord.of("c")), AppendOptions.DEFAULT));
        assertThat(read(proxy, stream, StartPosition.head()).tail()).isOne();
        return proxy;
    }

    @Test
    void servesAPositionBeyondAnOutdatedTailOnceTheMetadataStoreResponds() {
        ClusterProxy proxy = outdatedProxy();
        CompletableFuture<Page> last = startRead(proxy, StreamRef.named("t"), StartPosition.offset(2), 0);
        CompletableFuture<Page> atTail = startRead(proxy, StreamRef.named("t"), StartPosition.offset(3), 0);
        world.runFor(Duration.ofSeconds(2));

        world.network().healAll();

        assertThat(texts(world.await(last))).containsExactly("c");
        assertThat(world.await(atTail).next()).isEqualTo(3);
    }

    @Test
    void anOutdatedTailRejectsNoValidPosition() {
        ClusterProxy proxy = outdatedProxy();
        StreamRef stream = StreamRef.named("t");
        StreamService service = proxy.service();
        StartPosition valid = StartPosition.offset(2);
        List<CompletableFuture<?>> requests = List.of(
                startRead(proxy, stream, valid, 0),
                service.reads().follow(CALLER, stream, FollowQuery.of(valid, 1), memory(service)),
                service.reads().resolve(CALLER, stream, valid));
        assertThat(requests)
                .allSatisfy(request ->
                        assertThatThrownBy(() -> world.await(request)).isInstanceOf(StreamException.Unavailable.class));

        world.network().healAll();
        world.runFor(Duration.ofSeconds(10));
        assertThat(texts(read(proxy, stream, valid))).containsExactly("c");
        assertThatThrownBy(() -> read(proxy, stream, StartPosition.offset(4)))
                .isInstanceOf(StreamException.OffsetBeyondTail.class);
    }

    private ClusterProxy other() {
        return cluster.proxies().stream()
                .filter(proxy -> !owns(proxy, "s"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void theOwnerReadsAStreamForTheFirstTimeWithoutTheMetadataStore() {
        world.await(operator.create("t"));
        StreamRef stream = StreamRef.named("t");
        append(cluster.proxies().get(0), stream, "a");
        world.metadata().outage(true);

        assertThat(texts(read(owner("t"), stream, StartPosition.head()))).containsExactly("a");
    }

    @Test
    void theOwnerReadsWithoutTheMetadataStoreAndOneBookie() {
        BookieId member = cluster.ledgers()
                .values()
                .iterator()
                .next()
                .lastFragment()
                .bookies()
                .get(0);
        world.metadata().outage(true);
        cluster.bookie(member).node().kill();

        assertThat(texts(read(owner("s"), NAME, StartPosition.head()))).hasSize(2);
    }

    @Test
    void readsFollowARollToAPreparedSegmentWithoutTheMetadataStore() {
        world.await(operator.configure(
                "s", config -> config.withCodec(Codec.NONE).withSegmentSizeMax(DataSize.kibibytes(64))));
        String text = "x".repeat(4_000);
        while (world.await(operator.describe("s")).segments().size() < 2) {
            append(owner("s"), NAME, text);
        }
        world.runFor(Duration.ofMillis(200));
        world.metadata().outage(true);

        for (int i = 0; i < 14; i++) {
            long offset = append(owner("s"), NAME, text).result().firstOffset();
            for (ClusterProxy proxy : cluster.proxies()) {
                assertThat(read(proxy, NAME, StartPosition.offset(offset), offset + 1)
                                .records())
                        .hasSize(1);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReusedNameAppliesBeforeItsWatchArrives(boolean renames) {
        stallProxies();
        if (renames) {
            world.await(operator.rename("s", "old"));
        } else {
            world.await(operator.delete("s"));
        }
        StreamId next = world.await(operator.create("s")).id();

        List<CompletableFuture<Page>> pages = cluster.proxies().stream()
                .map(proxy -> startRead(proxy, NAME, StartPosition.tail(), 0))
                .toList();
        List<CompletableFuture<Appended>> appends = cluster.proxies().stream()
                .map(proxy -> startAppend(proxy, NAME, "new"))
                .toList();

        assertThat(pages)
                .allSatisfy(page -> assertThat(world.await(page).stream()).isEqualTo(next));
        assertThat(appends)
                .allSatisfy(append -> assertThat(world.await(append).stream()).isEqualTo(next));
        assertThat(texts(read(owner("s"), NAME, StartPosition.head()))).containsExactly("new", "new");
        if (renames) {
            assertThat(texts(read(owner("s"), StreamRef.named("old"), StartPosition.head())))
                    .containsExactly("first", "first");
        }
    }

    @Test
    void aReadIncludesTheAppendsOfAWriterWhoseWatchHasNotArrived() {
        stallProxies();
        StreamWriter writer = world.await(operator.openWriter("s", WriterOptions.takingOver()));
        world.await(writer.append(LogRecord.of("direct")));
        world.await(writer.close());

        for (ClusterProxy proxy : cluster.proxies()) {
            assertThat(texts(read(proxy, NAME, StartPosition.head()))).containsExactly("first", "first", "direct");
        }
    }

    @Test
    void aDirectWriterSurvivesARename() {
        StreamWriter writer = world.await(operator.openWriter("s", WriterOptions.takingOver()));
        List<CompletableFuture<AppendResult>> appends = new ArrayList<>();
        CompletableFuture<Void> renamed = operator.rename("s", "t");
        while (!renamed.isDone()) {
            appends.add(writer.append(LogRecord.of("r")));
            world.runFor(Duration.ofMillis(1));
        }
        world.await(renamed);
        appends.add(writer.append(LogRecord.of("last")));

        for (int i = 0; i < appends.size(); i++) {
            assertThat(world.await(appends.get(i)).firstOffset()).isEqualTo(2 + i);
        }
    }

    @Test
    void everyAppendDuringARenameIsStoredOnceOrRejected() {
        List<CompletableFuture<Appended>> appends = new ArrayList<>();
        CompletableFuture<Void> renamed = operator.rename("s", "t");
        while (!renamed.isDone()) {
            cluster.proxies().forEach(proxy -> appends.add(startAppend(proxy, NAME, "r")));
            world.runFor(Duration.ofNanos(200_000));
        }
        world.await(renamed);
        world.runFor(Duration.ofSeconds(10));

        assertThat(appends).allMatch(CompletableFuture::isDone);
        assertThat(appends)
                .filteredOn(CompletableFuture::isCompletedExceptionally)
                .allSatisfy(append -> assertThatThrownBy(() -> world.await(append))
                        .isInstanceOfSatisfying(
                                StreamException.class,
                                failure ->
                                        assertThat(failure.outcome()).isEqualTo(StreamException.Outcome.NOT_APPLIED)));
        long stored = appends.stream()
                .filter(append -> !append.isCompletedExceptionally())
                .count();
        assertThat(append(cluster.proxies().get(0), StreamRef.named("t"), "next")
                        .result()
                        .firstOffset())
                .isEqualTo(2 + stored);
    }

    @Test
    void aRenameThatCannotSucceedLeavesTheWriterAlone() {
        world.await(operator.create("t"));

        assertThatThrownBy(() -> world.await(operator.rename("s", "t")))
                .isInstanceOf(StreamException.AlreadyExists.class);

        append(owner("s"), NAME, "more");
        assertThat(world.await(operator.describe("s")).segments()).hasSize(1);
    }

    @Test
    void appendsContinueAfterARenameThatHasCrashed() {
        SimNode crashing = cluster.newNode("crashing");
        world.await(cluster.connect(crashing)).namespace().rename("s", "t");
        while (cluster.proxies().stream().anyMatch(proxy -> owns(proxy, "s"))) {
            world.runFor(Duration.ofNanos(50_000));
        }
        crashing.kill();

        assertThat(append(cluster.proxies().get(0), NAME, "more").stream()).isEqualTo(id);
    }

    @Test
    void aSealByNameReachesTheNewStreamOfAWriterWithoutASegment() {
        ClusterProxy proxy = owner("s");
        world.await(proxy.service()
                .writes()
                .takeOver(CALLER, NAME, world.await(operator.describe("s")).epoch()));
        stallProxies();
        world.await(operator.rename("s", "old"));
        world.await(operator.create("s"));

        world.await(proxy.service().writes().seal(CALLER, NAME));

        assertThat(world.await(operator.describe("old")).sealed()).isFalse();
        assertThat(world.await(operator.describe("s")).sealed()).isTrue();
    }

    @Test
    void aSealDuringARenameSucceedsOnlyIfItHasSealed() {
        ClusterProxy proxy = owner("s");
        stallProxies();
        world.await(operator.rename("s", "t"));

        CompletableFuture<StreamInfo> seal = proxy.service().writes().seal(CALLER, StreamRef.of("s", id));
        world.runFor(Duration.ofMinutes(1));

        assertThat(seal).isDone();
        boolean sealed = world.await(operator.describe("t")).sealed();
        if (seal.isCompletedExceptionally()) {
            assertThatThrownBy(() -> world.await(seal))
                    .isInstanceOfSatisfying(
                            StreamException.class,
                            failure -> assertThat(sealed && failure.outcome() == StreamException.Outcome.NOT_APPLIED)
                                    .isFalse());
        } else {
            assertThat(sealed).isTrue();
        }
    }

    @Test
    void theOwnerHidesTruncatedRecordsWithoutTheMetadataStore() {
        world.await(operator.create("t"));
        StreamRef stream = StreamRef.named("t");
        append(cluster.proxies().get(0), stream, "a");
        append(owner("t"), stream, "b");
        world.runFor(Duration.ofSeconds(1));
        world.await(operator.truncate("t", StartPosition.offset(1)));
        world.runFor(Duration.ofMillis(200));
        world.metadata().outage(true);

        assertThat(texts(read(owner("t"), stream, StartPosition.head()))).containsExactly("b");
    }

    private void stallProxies() {
        cluster.proxies().forEach(proxy -> proxy.node().metaStore().stall(STALL));
    }

    private ClusterProxy owner(String name) {
        return cluster.proxies().stream()
                .filter(proxy -> owns(proxy, name))
                .findFirst()
                .orElseThrow();
    }

    private static boolean owns(ClusterProxy proxy, String name) {
        return Objects.requireNonNull(proxy.streams()).owns(name);
    }

    private Appended append(ClusterProxy proxy, StreamRef stream, String text) {
        return world.await(startAppend(proxy, stream, text));
    }

    private CompletableFuture<Appended> startAppend(ClusterProxy proxy, StreamRef stream, String text) {
        return Objects.requireNonNull(proxy.service())
                .writes()
                .append(CALLER, stream, List.of(LogRecord.of(text)), AppendOptions.DEFAULT);
    }

    private Page read(ClusterProxy proxy, StreamRef stream, StartPosition from) {
        return read(proxy, stream, from, 0);
    }

    private Page read(ClusterProxy proxy, StreamRef stream, StartPosition from, long minOffset) {
        return world.await(startRead(proxy, stream, from, minOffset));
    }

    private CompletableFuture<Page> startRead(
            ClusterProxy proxy, StreamRef stream, StartPosition from, long minOffset) {
        StreamService service = Objects.requireNonNull(proxy.service());
        return service.reads()
                .read(
                        CALLER,
                        stream,
                        new PageQuery(from, ReaderOptions.DEFAULT, 100, Duration.ZERO, minOffset),
                        memory(service));
    }

    private static ResponseMemory memory(StreamService service) {
        return new ResponseMemory(service.memory().responses().newReservation(), record -> 0);
    }

    private static List<String> texts(Page page) {
        return page.records().records().stream().map(ReadRecord::text).toList();
    }
}
