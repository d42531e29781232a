package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.FollowQuery;
import io.daybook.proxy.service.LiveReader;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.Codec;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.reader.ReaderConfig;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A running consumer reads its whole backlog while the metadata store is down. All times are simulated. */
class CatchUpDuringOutageTest {
    // Long enough for a proxy to close a follower's reader.
    private static final Duration PAUSE = Duration.ofSeconds(3);
    private static final Duration WAIT = Duration.ofMinutes(1);

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world, 2, true);
    private final Namespace operator =
            world.await(cluster.connect(cluster.newNode("operator"))).namespace();
    private final StreamWriter writer = createStream();
    private long tail;

    enum Route {
        DIRECT,
        PROXY
    }

    @ParameterizedTest
    @EnumSource
    void readsALongBacklogWithoutWaitingAtEachSegment(Route route) {
        appendSegments(150);
        Consumer consumer = new Consumer(route);
        world.runFor(PAUSE);
        world.metadata().outage(true);

        long start = world.now();
        consumer.readUntil(tail);
        assertThat(Duration.ofNanos(world.now() - start)).isLessThan(Duration.ofSeconds(10));
    }

    @ParameterizedTest
    @EnumSource
    void aShortLivedConsumerStopsPrefetching(Route route) {
        appendSegments(100);
        Consumer consumer = new Consumer(route);
        consumer.close.run();
        long before = consumer.node.metaStore().requests();
        world.runFor(Duration.ofSeconds(1));

        assertThat(consumer.node.metaStore().requests() - before).isLessThan(40);
    }

    @ParameterizedTest
    @EnumSource
    void readsSegmentsThatWereAddedDuringItsPause(Route route) {
        appendSegments(10);
        Consumer consumer = new Consumer(route);
        appendSegments(20);
        world.await(writer.close());
        world.runFor(PAUSE);
        world.metadata().outage(true);
        world.runFor(Duration.ofMinutes(2));

        consumer.readUntil(tail);
    }

    @ParameterizedTest
    @EnumSource
    void followsARollDuringTheOutage(Route route) {
        appendSegments(10);
        Consumer consumer = new Consumer(route);
        int segments = world.await(operator.describe("s")).segments().size();
        while (world.await(operator.describe("s")).segments().size() == segments) {
            append(1);
        }
        world.runFor(PAUSE);
        world.metadata().outage(true);
        append(40);

        consumer.readUntil(tail);
    }

    @ParameterizedTest
    @EnumSource
    void resumesInAClosedSegmentWhenItsBookiesReturn(Route route) {
        appendSegments(20);
        resumeAfterLosingTheBookies(new Consumer(route));
    }

    @ParameterizedTest
    @EnumSource
    void resumesInTheOpenSegmentWhenItsBookiesReturn(Route route) {
        append(20);
        resumeAfterLosingTheBookies(new Consumer(route));
    }

    @Test
    void startsAReadToTheTailAtATxidDuringTheOutage() {
        append(5);
        Consumer inUse = new Consumer(Route.PROXY);
        inUse.readUntil(tail);
        world.metadata().outage(true);

        StreamService service = Objects.requireNonNull(cluster.proxies().get(0).service());
        FollowQuery query = new FollowQuery(
                StartPosition.txid(0), ReaderOptions.skipping(Gap.Reason.REMOVED), 1, OptionalLong.empty(), true);
        ResponseMemory memory = new ResponseMemory(service.memory().responses().newReservation(), record -> 0);
        LiveReader reader =
                world.await(service.reads().follow(Caller.unrestricted("test"), StreamRef.named("s"), query, memory));

        assertThat(world.await(reader.next()).records()).hasSize(1);
    }

    private void resumeAfterLosingTheBookies(Consumer consumer) {
        world.runFor(PAUSE);
        world.metadata().outage(true);
        for (ClusterBookie bookie : cluster.bookies()) {
            world.network().cutBoth(consumer.node.name(), bookie.node().name());
            world.network().reset(consumer.node.name(), bookie.node().name());
        }
        CompletableFuture<Void> done = consumer.startReadingUntil(tail);
        world.runFor(Duration.ofSeconds(45));
        assertThat(done).isNotDone();
        world.network().healAll();

        assertThat(world.runUntil(done::isDone, Duration.ofSeconds(10))).isTrue();
        world.await(done);
    }

    @Test
    void aFollowerContinuesInTheOpenSegmentWithoutOneBookie() {
        append(10);
        Consumer consumer = new Consumer(Route.PROXY);
        world.runFor(PAUSE);
        cluster.bookie(bookiesOfSegment(0).get(0)).node().kill();
        world.metadata().outage(true);

        consumer.readUntil(tail);
    }

    @ParameterizedTest
    @EnumSource
    void readsALedgerOfWhichOneCopyHasMoved(Route route) {
        readAfterRepairs(route, 1);
    }

    @ParameterizedTest
    @EnumSource
    void readsALedgerOfWhichAllCopiesHaveMoved(Route route) {
        readAfterRepairs(route, 2);
    }

    @ParameterizedTest
    @EnumSource
    void readsSegmentsThatWereMergedDuringItsPause(Route route) {
        appendSegments(20);
        world.await(writer.close());
        Consumer consumer = new Consumer(route);
        world.runFor(Duration.ofMinutes(3));
        assertThat(world.await(operator.describe("s")).segments()).hasSize(1);
        world.metadata().outage(true);

        consumer.readUntil(tail);
    }

    @Test
    void aFollowerOutlastsTheFailuresOfTheSharedTail() {
        appendSegments(10);
        world.await(writer.close());
        Consumer consumer = new Consumer(Route.PROXY);
        world.runFor(PAUSE);
        // The proxy is notified of a change, but cannot read it.
        world.network().latency(consumer.node.name(), SimWorld.METADATA, Duration.ofMillis(500));
        world.await(operator.configure("s", config -> config.withSegmentSizeMax(DataSize.mebibytes(1))));
        world.runFor(Duration.ofMillis(100));
        world.metadata().outage(true);
        world.runFor(Duration.ofMinutes(2));

        consumer.readUntil(tail);
        long start = world.now();
        assertThatThrownBy(() -> consumer.readUntil(tail + 1)).isInstanceOf(StreamException.Unavailable.class);
        // A follower that polls without waiting must learn of the outage too.
        assertThat(Duration.ofNanos(world.now() - start)).isLessThan(Duration.ofSeconds(1));

        world.network().latency(consumer.node.name(), SimWorld.METADATA, Duration.ZERO);
        world.metadata().outage(false);
        world.runFor(Duration.ofSeconds(20));
        CompletableFuture<Void> next = new Consumer(Route.PROXY).startReadingUntil(tail + 1);
        world.runFor(PAUSE);
        assertThat(next).isNotDone();
    }

    private void readAfterRepairs(Route route, int lostBookies) {
        // More segments would be merged into a new ledger.
        append(10);
        world.await(writer.roll());
        append(10);
        world.await(writer.close());
        Consumer consumer = new Consumer(route);
        world.runFor(PAUSE);
        for (BookieId lost : bookiesOfSegment(1).subList(0, lostBookies)) {
            cluster.bookie(lost).node().kill();
            world.runFor(Duration.ofSeconds(90));
            assertThat(bookiesOfSegment(1)).doesNotContain(lost);
        }
        world.metadata().outage(true);

        consumer.readUntil(tail);
    }

    private List<BookieId> bookiesOfSegment(int index) {
        long ledger = world.await(operator.describe("s")).segments().get(index).ledger();
        return Objects.requireNonNull(cluster.ledgers().get(ledger))
                .lastFragment()
                .bookies();
    }

    private StreamWriter createStream() {
        world.await(operator.create(
                "s",
                StreamConfig.DEFAULT
                        .withReplication(new Replication(2, 2, 2))
                        .withCodec(Codec.NONE)
                        .withSegmentSizeMax(DataSize.kibibytes(64))));
        return world.await(operator.openWriter("s", WriterOptions.DEFAULT));
    }

    private void appendSegments(int count) {
        for (int i = 0; i < count; i++) {
            append(1);
            world.await(writer.roll());
        }
    }

    private void append(int records) {
        for (int i = 0; i < records; i++) {
            world.await(writer.append(LogRecord.of(new byte[1_000])));
            tail++;
        }
    }

    /** Reads one record at a time, and checks the offsets. It has read two records when it is created. */
    private final class Consumer {
        final SimNode node;
        final Runnable close;
        private final Supplier<CompletableFuture<List<ReadRecord>>> next;
        private long offset;

        Consumer(Route route) {
            if (route == Route.DIRECT) {
                node = cluster.newNode("consumer");
                NamespaceConfig config = cluster.namespaceConfig()
                        .withReader(ReaderConfig.builder().readAheadEntries(2).build());
                Namespace namespace = world.await(cluster.connect(node, config)).namespace();
                StreamReader reader = world.await(namespace.openReader("s", StartPosition.head()));
                next = () -> reader.next(1, 1, WAIT).thenApply(read -> read.records());
                close = reader::close;
            } else {
                ClusterProxy proxy = cluster.proxies().get(0);
                node = proxy.node();
                StreamService service = Objects.requireNonNull(proxy.service());
                LiveReader reader = world.await(service.reads()
                        .follow(
                                Caller.unrestricted("test"),
                                StreamRef.named("s"),
                                FollowQuery.of(StartPosition.head(), 1),
                                new ResponseMemory(service.memory().responses().newReservation(), record -> 0)));
                next = () -> reader.next().thenApply(page -> page.records().records());
                close = reader::close;
            }
            readUntil(2);
        }

        void readUntil(long end) {
            world.await(startReadingUntil(end));
        }

        CompletableFuture<Void> startReadingUntil(long end) {
            if (offset == end) {
                return CompletableFuture.completedFuture(null);
            }
            return next.get().thenCompose(records -> {
                records.forEach(record -> assertThat(record.offset()).isEqualTo(offset++));
                return startReadingUntil(end);
            });
        }
    }
}
