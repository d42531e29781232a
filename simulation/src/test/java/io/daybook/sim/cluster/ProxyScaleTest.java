package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.memory.StreamMemory;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.PageQuery;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.SimProxyLinks;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The load on the metadata store and the state of a proxy stay bounded, however many streams there are or were. */
class ProxyScaleTest {

    private static final Caller CALLER = Caller.unrestricted("test");

    private final SimWorld world = new SimWorld(1);
    private SimCluster cluster;
    private Namespace operator;

    private void start() {
        cluster = new SimCluster(world, 2, true);
        operator = world.await(cluster.connect(cluster.newNode("operator"))).namespace();
        // The proxies learn of each other.
        world.runFor(Duration.ofSeconds(10));
    }

    @Test
    @Tag("extended")
    void idleStreamsShareTheRenewalOfTheirLeases() {
        start();
        write("few-", 5);
        long few = idleRequests();
        write("many-", 200);

        // A lease of this cluster is renewed eight times in a period. A renewal of its own costs two requests.
        assertThat(idleRequests() - few).isLessThan(2 * 200);
    }

    /** Returns the requests of the quietest of several periods, which leaves out the sweeps and audits. */
    private long idleRequests() {
        world.runFor(Duration.ofMinutes(3));
        long lowest = Long.MAX_VALUE;
        for (int window = 0; window < 6; window++) {
            long before = proxyRequests();
            world.runFor(Duration.ofSeconds(20));
            lowest = Math.min(lowest, proxyRequests() - before);
        }
        return lowest;
    }

    private long proxyRequests() {
        return cluster.proxies().stream()
                .mapToLong(proxy -> proxy.node().metaStore().requests())
                .sum();
    }

    @Test
    void streamsThatHaveResumedYieldToThoseThatStillWait() {
        start();
        ClusterProxy survivor = cluster.proxies().get(0);
        survivor.node().kill();
        world.runFor(Duration.ofSeconds(30));
        write("s", 150);
        cluster.proxies().get(1).evict();
        cluster.proxies().get(1).node().kill();
        survivor.node().restart();
        world.runFor(Duration.ofSeconds(1));
        world.network().latency(survivor.node().name(), SimWorld.METADATA, Duration.ofMillis(20));
        List<CompletableFuture<?>> first = new ArrayList<>();
        List<CompletableFuture<Boolean>> secondCameLast = new ArrayList<>();

        for (int i = 0; i < 150; i++) {
            String name = "s" + i;
            first.add(append(survivor, name)
                    .thenRun(() -> secondCameLast.add(append(survivor, name)
                            .thenApply(done -> first.stream().allMatch(CompletableFuture::isDone)))));
        }

        world.await(CompletableFuture.allOf(first.toArray(CompletableFuture[]::new)));
        world.await(CompletableFuture.allOf(secondCameLast.toArray(CompletableFuture[]::new)));
        // Without the hold, the second appends of the first 64 streams would overtake the other takeovers.
        assertThat(secondCameLast.subList(0, 64)).allMatch(CompletableFuture::join);
    }

    private static CompletableFuture<?> append(ClusterProxy proxy, String stream) {
        return Objects.requireNonNull(proxy.service())
                .writes()
                .append(CALLER, StreamRef.named(stream), List.of(LogRecord.of("r")), AppendOptions.DEFAULT);
    }

    @Test
    void appliesRetentionWithoutRecursiveWatches() {
        world.metadata().disableTreeWatches();
        start();
        write("s", 1);
        world.await(operator.configure("s0", config -> config.withRetention(Retention.of(Duration.ofMinutes(1)))));

        world.runFor(Duration.ofMinutes(10));

        assertThat(world.await(operator.describe("s0")).head()).isEqualTo(1);
    }

    @Test
    void evensOutTheStreamsAfterARestart() {
        start();
        ClusterProxy restarted = cluster.proxies().get(0);
        restarted.node().kill();
        world.runFor(Duration.ofSeconds(30));
        write("s", 60);

        restarted.node().restart();
        world.runFor(Duration.ofMinutes(2));

        assertThat(cluster.proxies())
                .allSatisfy(proxy -> assertThat(owned(proxy)).isBetween(24, 36));
    }

    @ParameterizedTest
    @ValueSource(strings = {"metadata", "dead bookies", "unreachable bookies"})
    void evensOutTheStreamsOnlyAfterAnOutageOf(String outage) {
        start();
        ClusterProxy restarted = cluster.proxies().get(0);
        restarted.node().kill();
        world.runFor(Duration.ofSeconds(30));
        write("s", 10);
        List<SimNode> failing = cluster.bookies().stream()
                .skip(outage.equals("dead bookies") ? 1 : 2)
                .map(ClusterBookie::node)
                .toList();
        restarted.node().restart();
        world.runFor(Duration.ofSeconds(1));

        switch (outage) {
            case "metadata" -> world.metadata().outage(true);
            case "dead bookies" -> failing.forEach(SimNode::kill);
            default ->
                failing.forEach(bookie -> cluster.proxies()
                        .forEach(proxy -> world.network().cutBoth(proxy.node().name(), bookie.name())));
        }
        world.runFor(Duration.ofSeconds(45));

        assertThat(owned(cluster.proxies().get(1))).isEqualTo(10);

        world.metadata().outage(false);
        world.network().healAll();
        if (outage.equals("dead bookies")) {
            failing.forEach(SimNode::restart);
        }
        world.runFor(Duration.ofSeconds(45));

        assertThat(owned(cluster.proxies().get(1))).isLessThan(10);
    }

    @Test
    void releasesIdleStreamsToMakeRoomForOthers() {
        start();
        cluster.proxies().get(0).node().kill();
        world.runFor(Duration.ofSeconds(30));
        ClusterProxy proxy = cluster.proxies().get(1);
        StreamMemory memory = service().memory().streams();
        // Something else takes all but the memory of about 40 streams.
        int taken = 0;
        while (memory.excessStreams() == 0 && memory.tryOwn()) {
            taken++;
        }
        for (int i = 0; i < 40; i++) {
            memory.releaseOwned();
        }

        for (int round = 0; round < 4; round++) {
            write("round" + round + "-", 30);
            world.runFor(Duration.ofSeconds(20));
        }

        assertThat(taken).isGreaterThan(40);
        assertThat(owned(proxy)).isBetween(1, 45);
        assertThat(world.await(proxy.streams().ownedNames())).contains("round3-29");
    }

    @Test
    void checksALimitedNumberOfIdleStreamsAtATime() {
        cluster = new SimCluster(world, 1, true);
        cluster.proxies().forEach(proxy -> proxy.node().kill());
        world.runFor(Duration.ofSeconds(15));
        SimNode node = cluster.newNode("proxy");
        SimCluster.Client client = world.await(cluster.connect(node));
        SimProxyLinks links = new SimProxyLinks(world, world.random("links"), "proxy", address -> null, () -> true);
        Duration idle = Duration.ofSeconds(4);
        OwnedStreams proxy = new OwnedStreams(client.namespace(), Limits.idle(idle), "proxy", links, client.loops());
        IntStream.range(0, 520)
                .mapToObj(index -> client.namespace()
                        .create("s" + index)
                        .thenCompose(stream -> proxy.transfers().fetch(stream.name())))
                .toList()
                .forEach(world::await);
        // All streams become idle at the same time.
        node.pause(idle);
        world.runFor(idle);

        world.runFor(Duration.ofMillis(900));
        assertThat(world.await(proxy.ownedNames())).hasSize(8);
        world.runFor(Duration.ofSeconds(5));
        assertThat(world.await(proxy.ownedNames())).isEmpty();
    }

    @Test
    void releasesNoStreamForItsMemoryDuringAnOutage() {
        start();
        cluster.proxies().get(0).node().kill();
        world.runFor(Duration.ofSeconds(30));
        write("s", 5);
        world.metadata().outage(true);
        StreamMemory memory = service().memory().streams();
        while (memory.excessStreams() < 10) {
            assertThat(memory.tryOwn()).isTrue();
        }

        world.runFor(Duration.ofSeconds(30));
        assertThat(owned(cluster.proxies().get(1))).isEqualTo(5);

        world.metadata().outage(false);
        world.runFor(Duration.ofSeconds(30));
        assertThat(owned(cluster.proxies().get(1))).isZero();
    }

    @Test
    void refusesFurtherFollowersButKeepsMemoryForAppends() {
        start();
        write("s", 1);
        ClusterProxy proxy = cluster.proxies().get(1);
        StreamMemory memory = service().memory().streams();
        long taken = 0;
        while (memory.tryFollow(StreamMemory.FOLLOWED_BYTES)) {
            taken += StreamMemory.FOLLOWED_BYTES;
        }
        world.runFor(Duration.ofSeconds(1));

        assertThatThrownBy(() -> longPoll(proxy, "s0", StartPosition.tail()))
                .isInstanceOf(StreamException.Throttled.class)
                .hasMessageContaining("memory for streams in use");
        write("other-", 10);
        assertThat(owned(proxy)).isGreaterThan(1);

        memory.releaseFollowed(taken);
        assertThatCode(() -> longPoll(proxy, "s0", StartPosition.tail())).doesNotThrowAnyException();
    }

    @Test
    @Tag("extended")
    void mergesTheLedgersOfARarelyWrittenStream() {
        start();
        write("s", 1);
        for (int i = 1; i < 60; i++) {
            // A writer that asks for the stream causes the same release as the idle timeout, which is a day here.
            world.runFor(Duration.ofSeconds(30));
            world.await(world.await(operator.openWriter("s0", WriterOptions.waiting(Duration.ofMinutes(1))))
                    .close());
            append("s0");
        }

        assertThat(world.await(operator.describe("s0")).tail()).isEqualTo(60);
        world.runFor(Duration.ofMinutes(15));
        // Fewer than 16 segments wait for the next merge.
        assertThat(cluster.ledgers()).hasSizeLessThan(20);
    }

    @Test
    @Tag("extended")
    void returnsToItsLevelAfterChurn() {
        start();
        churn("first-");
        long nodes = leaves("/daybook");
        List<Integer> watches = watches();

        churn("second-");

        assertThat(watches()).isEqualTo(watches);
        assertThat(cluster.proxies())
                .allSatisfy(proxy -> assertThat(usedMemory(proxy)).isNotEmpty().containsOnly(0L));
        assertThat(leaves("/daybook")).isEqualTo(nodes);
        assertThat(cluster.ledgers()).isEmpty();
        assertThat(cluster.proxies())
                .allSatisfy(proxy -> assertThat(owned(proxy)).isZero());
    }

    private void churn(String prefix) {
        write(prefix, 30);
        for (ClusterProxy proxy : cluster.proxies()) {
            IntStream.range(0, 30).forEach(i -> longPoll(proxy, prefix + i, StartPosition.head()));
            IntStream.range(0, 30).forEach(i -> longPoll(proxy, prefix + i, StartPosition.tail()));
        }
        IntStream.range(0, 30).forEach(i -> world.await(operator.delete(prefix + i)));
        world.runFor(Duration.ofMinutes(5));
    }

    private void longPoll(ClusterProxy proxy, String name, StartPosition from) {
        try (var reservation = proxy.service().memory().responses().newReservation()) {
            PageQuery query = new PageQuery(from, ReaderOptions.DEFAULT, 1, Duration.ofMillis(50), 0);
            world.await(proxy.service()
                    .reads()
                    .read(CALLER, StreamRef.named(name), query, new ResponseMemory(reservation, record -> 0)));
        }
    }

    private List<Integer> watches() {
        return cluster.proxies().stream()
                .map(proxy -> proxy.node().metaStore().watches())
                .toList();
    }

    private static List<Long> usedMemory(ClusterProxy proxy) {
        Metrics metrics = new Metrics();
        proxy.service().memory().register(metrics);
        return metrics.series().stream()
                .filter(series -> series.name().equals("daybook.proxy.memory.used.bytes"))
                .map(Metrics.Series::value)
                .toList();
    }

    /** Counts the nodes below {@code path}, except the buckets, which stay once they are created. */
    private long leaves(String path) {
        boolean bucket = path.matches(".*/[0-9a-f]{2}");
        return (bucket ? 0 : 1)
                + world.metadata().children(path).stream()
                        .mapToLong(child -> leaves(path + "/" + child))
                        .sum();
    }

    private void write(String prefix, int count) {
        for (int i = 0; i < count; i++) {
            world.await(operator.create(prefix + i));
            append(prefix + i);
        }
    }

    private void append(String name) {
        world.await(service()
                .writes()
                .append(CALLER, StreamRef.named(name), List.of(LogRecord.of("r")), AppendOptions.DEFAULT));
    }

    private StreamService service() {
        return Objects.requireNonNull(cluster.proxies().get(1).service());
    }

    private int owned(ClusterProxy proxy) {
        return world.await(Objects.requireNonNull(proxy.streams()).ownedNames()).size();
    }
}
