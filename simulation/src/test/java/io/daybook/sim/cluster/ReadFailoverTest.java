package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import io.daybook.namespace.MetadataCache.View;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.service.PageQuery;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamReader;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads and commits through proxies while a bookie fails. Timeouts are the defaults, and all durations are simulated. */
@Tag("soak")
class ReadFailoverTest {
    private static final Caller CALLER = Caller.unrestricted("test");
    private static final StreamRef NAME = StreamRef.named("s");
    private static final Duration HANG = Duration.ofMinutes(1);
    private static final Duration APPEND_INTERVAL = Duration.ofMillis(200);

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world, 2, true);
    private final Namespace operator =
            world.await(cluster.connect(cluster.newNode("operator"))).namespace();

    @BeforeEach
    void createStream() {
        world.await(operator.create("s"));
        // The proxies learn of each other.
        world.runFor(Duration.ofSeconds(10));
        append(cluster.proxies().get(0), 1);
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "true, 1", "true, 2", "false, 0", "false, 1", "false, 2"})
    void pollsAndCommitsContinueOnABusyCluster(boolean atOwner, int slot) {
        ClusterProxy proxy = proxy(atOwner);
        world.network().latency(SimWorld.METADATA, proxy.address(), Duration.ofMillis(10));
        // One slow read makes the proxy consider every bookie slow.
        world.await(read(proxy, 0));
        delayBookies(proxy, Duration.ofSeconds(1));
        world.await(read(proxy, 0));
        delayBookies(proxy, Duration.ofMillis(10));
        world.runFor(Duration.ofMillis(1500));
        PollingConsumer consumer = new PollingConsumer(proxy);
        consumer.poll();
        consumer.commit();
        append(proxy(true), 2);

        member(slot).pause(HANG);
        // This outlasts the replacement of the bookie, and the timeouts of its connections.
        append(proxy(true), 60);
        world.runFor(Duration.ofSeconds(1));

        assertThat(consumer.committed.offset).isEqualTo(63);
        assertThat(consumer.delivered.longestPause).isLessThan(Duration.ofSeconds(1));
        assertThat(consumer.committed.longestPause).isLessThan(Duration.ofSeconds(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void catchesUpFromSlowBookiesRatherThanFromAHungOne(int slot) {
        append(proxy(true), 30);
        View view = viewWithSlowBookies();
        member(slot).pause(HANG);

        long start = world.now();
        for (int offset = 5; offset < 30; offset += 5) {
            readOne(view, offset);
        }

        // The silence may be measured only from the second read, because the connection samples its requests.
        assertThat(since(start)).as("two hedged reads").isLessThan(Duration.ofMillis(650));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void followsSlowBookiesRatherThanAHungOne(int slot) {
        viewWithSlowBookies();
        world.runFor(APPEND_INTERVAL);
        member(slot).pause(HANG);
        View view = world.await(operator.cache().view("s", 0));
        world.runFor(APPEND_INTERVAL);

        try (StreamReader reader = world.await(view.openReader(StartPosition.tail(), ReaderOptions.DEFAULT))) {
            for (int i = 0; i < 10; i++) {
                appendOne(proxy(true));
                assertThat(world.await(reader.next(1, 1 << 20, Duration.ofMillis(10))))
                        .as("delivered before the second poll")
                        .hasSize(1);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aTakeoverWaitsOnlyForTheGracePeriodOfItsRecovery(int slot) {
        append(proxy(true), 10);
        member(slot).pause(HANG);

        long start = world.now();
        world.await(world.await(operator.openWriter("s", WriterOptions.takingOver()))
                .append(LogRecord.of("next")));

        assertThat(since(start)).isLessThan(Duration.ofMillis(1150));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void findsTheTailWithTwoMetadataReadsWithoutOneBookie(boolean hangs) {
        ClusterProxy proxy = proxy(false);
        world.await(read(proxy, 0));
        if (hangs) {
            member(0).pause(HANG);
        } else {
            member(0).kill();
        }
        long before = proxy.node().metaStore().requests();

        assertThat(world.await(read(proxy, 0)).tail()).isOne();

        assertThat(proxy.node().metaStore().requests() - before).isEqualTo(2);
    }

    /** Pauses all bookies during a read, so that the operator's client considers each of them slow. */
    private View viewWithSlowBookies() {
        View view = world.await(operator.cache().view("s", 0));
        for (int slot = 0; slot < 3; slot++) {
            member(slot).pause(Duration.ofSeconds(1));
        }
        readOne(view, 0);
        return view;
    }

    private void readOne(View view, long offset) {
        try (StreamReader reader = world.await(view.openReader(StartPosition.offset(offset), ReaderOptions.DEFAULT))) {
            assertThat(world.await(reader.next(1, 1 << 20, HANG))).hasSize(1);
        }
    }

    private void delayBookies(ClusterProxy proxy, Duration latency) {
        cluster.bookies()
                .forEach(bookie -> world.network().latency(bookie.node().name(), proxy.address(), latency));
    }

    /** Repeats long polls and commits independently, as a consumer over HTTP does. */
    private final class PollingConsumer {
        final Progress delivered = new Progress();
        final Progress committed = new Progress();
        private final ClusterProxy proxy;

        PollingConsumer(ClusterProxy proxy) {
            this.proxy = proxy;
        }

        void poll() {
            repeat(read(proxy, delivered.offset).thenAccept(page -> delivered.advance(page.next())), this::poll);
        }

        void commit() {
            long offset = delivered.offset;
            repeat(
                    offset == committed.offset
                            ? CompletableFuture.completedFuture(null)
                            : service(proxy)
                                    .cursors()
                                    .commit(CALLER, NAME, "c", offset, false, false)
                                    .thenRun(() -> committed.advance(offset)),
                    this::commit);
        }

        private void repeat(CompletableFuture<Void> request, Runnable next) {
            request.whenComplete(world.checked((done, failure) -> {
                assertThat(failure).isNull();
                world.later(Duration.ofMillis(10).toNanos(), next);
            }));
        }
    }

    private final class Progress {
        long offset;
        Duration longestPause = Duration.ZERO;
        private long advancedNanos = world.now();

        void advance(long next) {
            if (next > offset) {
                longestPause = Duration.ofNanos(Math.max(longestPause.toNanos(), world.now() - advancedNanos));
                advancedNanos = world.now();
                offset = next;
            }
        }
    }

    private Duration since(long startNanos) {
        return Duration.ofNanos(world.now() - startNanos);
    }

    private void append(ClusterProxy proxy, int count) {
        for (int i = 0; i < count; i++) {
            appendOne(proxy);
            world.runFor(APPEND_INTERVAL);
        }
    }

    private void appendOne(ClusterProxy proxy) {
        world.await(service(proxy).writes().append(CALLER, NAME, List.of(LogRecord.of("r")), AppendOptions.DEFAULT));
    }

    private static CompletableFuture<Page> read(ClusterProxy proxy, long offset) {
        Reservation memory = service(proxy).memory().responses().newReservation();
        PageQuery query =
                new PageQuery(StartPosition.offset(offset), ReaderOptions.DEFAULT, 100, Duration.ofSeconds(1), 0);
        return service(proxy)
                .reads()
                .read(CALLER, NAME, query, new ResponseMemory(memory, record -> 0))
                .whenComplete((page, failure) -> memory.close());
    }

    private SimNode member(int slot) {
        BookieId id = cluster.ledgers()
                .values()
                .iterator()
                .next()
                .lastFragment()
                .bookies()
                .get(slot);
        return cluster.bookie(id).node();
    }

    private ClusterProxy proxy(boolean owner) {
        return cluster.proxies().stream()
                .filter(proxy -> Objects.requireNonNull(proxy.streams()).owns("s") == owner)
                .findFirst()
                .orElseThrow();
    }

    private static StreamService service(ClusterProxy proxy) {
        return Objects.requireNonNull(proxy.service());
    }
}
