package io.daybook.sim.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loops;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.grouplog.GroupLog;
import io.daybook.proxy.grouplog.GroupLogReader;
import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.grouplog.GroupRecord;
import io.daybook.proxy.grouplog.SnapshotPolicy;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.ProxyRanking;
import io.daybook.sim.SimWorld;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the ownership, format and maintenance of one group stream. {@link GroupSimulationTest} adds random faults. */
class GroupLogsTest {
    private static final int INDEX = 7;
    private static final String NAME = ".kafka/groups/7";

    private static final List<String> RANKED = ProxyRanking.sorted(NAME, List.of("http://a", "http://b", "http://c"));

    private final StreamWorld world = new StreamWorld(1);
    private final SimWorld sim = world.sim;
    private final Namespace client = world.process("client");
    private SnapshotPolicy policy = SnapshotPolicy.DEFAULT;

    @Test
    void hidesTheStreamFromClients() {
        owner("http://a");
        LogStream stream = stream();

        assertThat(stream.name()).isEqualTo(NAME);
        assertThat(world.await(client.list(""))).isEmpty();
        assertThat(failureOf(client.open(NAME))).isInstanceOf(StreamException.Invalid.class);
        assertThat(failureOf(client.create(NAME))).isInstanceOf(StreamException.Invalid.class);
        assertThat(failureOf(client.find(stream.id()))).isInstanceOf(StreamException.NotFound.class);
        assertThat(failureOf(
                        client.stream(NAME, stream.id(), OptionalLong.empty()).delete()))
                .isInstanceOf(StreamException.Invalid.class);
        assertThat(failureOf(client.stream("other", stream.id(), OptionalLong.empty())
                        .delete()))
                .isInstanceOf(StreamException.NotFound.class);
    }

    @Test
    void ignoresTheDefaultRetention() {
        world.await(client.setDefaults(StreamConfig.DEFAULT.withRetention(Retention.of(Duration.ofMinutes(1)))));

        owner("http://a");

        assertThat(world.await(stream().describe()).config().retention()).isEqualTo(Retention.FOREVER);
    }

    @Test
    void keepsAnIdleStreamWithoutPollingTheMetadataStore() {
        Proxy first = owner("http://a");
        Proxy second = new Proxy("http://b");
        GroupLog log = first.log();
        sim.runFor(Duration.ofSeconds(5));
        int reads = world.metadataReads;

        sim.runFor(Duration.ofMinutes(5));

        assertThat(world.metadataReads - reads).isLessThan(100);
        assertThat(first.log()).isSameAs(log);
        assertThat(world.await(second.logs.coordinator(INDEX))).isEqualTo("http://a");
    }

    @Test
    void handsTheStreamOverOnDrain() {
        Proxy first = owner("http://a");
        Proxy second = new Proxy("http://b");
        first.commit("x=1", "y=1", "z=1", "x=2", "y");
        sim.runFor(Duration.ofSeconds(5));

        world.await(first.owned.transfers().drain());

        assertThat(first.current).isNull();
        assertThat(second.awaitState(Duration.ofMillis(500))).containsExactly("z=1", "x=2");
        assertThat(world.await(first.logs.coordinator(INDEX))).isEqualTo("http://b");
    }

    @Test
    void hasNoCoordinatorWhileTheOnlyProxyIsDrained() {
        Proxy proxy = owner("http://a");
        proxy.commit("x=1");

        world.await(proxy.owned.transfers().drain());
        assertThat(failureOf(proxy.logs.coordinator(INDEX))).isInstanceOf(StreamException.Unavailable.class);

        world.await(proxy.owned.transfers().resume());
        assertThat(proxy.awaitState(Duration.ofMillis(500))).containsExactly("x=1");
        assertThat(proxy.log().epoch()).isEqualTo(2);
    }

    @Test
    void takesOverWhenTheSessionOfAKilledOwnerExpires() {
        owner("http://a").commit("x=1");
        Proxy second = new Proxy("http://b");
        sim.runFor(Duration.ofSeconds(5));

        sim.node("http://a").kill();

        // The session timeout of the simulator is 10 s.
        assertThat(second.awaitState(Duration.ofMillis(10_500))).containsExactly("x=1");
    }

    @Test
    void rejectsTheAppendsOfAReplacedOwner() {
        Proxy first = owner("http://a");
        GroupLog old = first.log();
        Proxy second = replace(first);

        assertThat(failureOf(old.append(List.of(record("x=stale"))))).isInstanceOf(StreamException.class);

        second.commit("y=1");
        assertThat(read()).containsExactly("y=1");
    }

    @Test
    void reportsTheLossToAnIdleOwnerWhenItResumes() {
        Proxy first = owner("http://a");
        replace(first);

        assertThat(sim.runUntil(() -> first.current == null, Duration.ofSeconds(7)))
                .isTrue();
    }

    @Test
    void spreadsStreamsByRankAndMovesOnlyThoseOfAnEvictedProxy() {
        List<Proxy> proxies = brokers();
        assertThat(coordinators(proxies.get(1))).isEqualTo(firstChoices(RANKED));
        sim.runFor(Duration.ofSeconds(1));

        sim.node(RANKED.get(0)).kill();
        SimProxyLinks.evict(sim, world.layout(), proxies.get(0).owned);
        sim.runFor(Duration.ofMillis(200));

        assertThat(proxies.get(1).shards + proxies.get(2).shards).isEqualTo(GroupLogs.COUNT);
        assertThat(coordinators(proxies.get(1))).isEqualTo(firstChoices(RANKED.subList(1, 3)));
    }

    @Test
    void spreadsTheStreamsOfTheFirstProxyOverThoseThatStartLater() {
        Proxy first = ownerOfAll();
        List<Proxy> all = List.of(first, broker("http://b"), broker("http://c"));

        sim.runFor(Duration.ofMinutes(5));
        assertThat(first.losses).isZero();
        sim.runFor(Duration.ofMinutes(3));

        List<String> spread = coordinators(first);
        List<String> preferred = firstChoices(RANKED);
        IntStream.range(0, GroupLogs.COUNT)
                .forEach(index -> assertThat(spread.get(index)).isIn(first.name, preferred.get(index)));
        assertThat(all).allSatisfy(proxy -> assertThat(proxy.shards).isBetween(3, 8));
        sim.runFor(Duration.ofMinutes(5));
        assertThat(coordinators(first)).isEqualTo(spread);
        assertThat(all).extracting(proxy -> proxy.losses).containsExactly(GroupLogs.COUNT - first.shards, 0, 0);
    }

    @Test
    void keepsASingleStreamWhenItsFirstChoiceStarts() {
        Proxy owner = owner(RANKED.get(1));
        broker(RANKED.get(0));

        sim.runFor(Duration.ofMinutes(8));

        assertThat(owner.losses).isZero();
    }

    @Test
    void backsOffFromAProxyThatAcquiresNoStream() {
        Proxy first = ownerOfAll();
        world.await(world.process("http://b").registry().publishKafkaAddress("b:9092"));

        sim.runFor(Duration.ofMinutes(20));

        assertThat(first.losses).isEqualTo(2);
        assertThat(first.shards).isEqualTo(GroupLogs.COUNT);
    }

    @Test
    void spreadsNoStreamDuringOrJustAfterAnOutage() {
        Proxy first = ownerOfAll();
        broker("http://b");
        sim.runFor(Duration.ofSeconds(355));

        sim.metadata().outage(true);
        sim.runFor(Duration.ofSeconds(45));
        sim.metadata().outage(false);
        sim.runFor(Duration.ofSeconds(20));

        assertThat(first.losses).isZero();
    }

    @Test
    void spreadsNoStreamWithoutBookiesForANewSegment() {
        Proxy first = ownerOfAll();
        broker("http://b");
        sim.runFor(Duration.ofSeconds(355));

        world.ledgers.cutOff(any -> true);
        sim.runFor(Duration.ofSeconds(30));

        assertThat(first.losses).isZero();
    }

    @Test
    void spreadsNoStreamToAProxyOnProbation() {
        Proxy first = ownerOfAll();
        Proxy second = broker("http://b");
        second.namespace
                .registry()
                .allowEviction(Duration.ofSeconds(1), () -> CompletableFuture.completedFuture(null), () -> {});
        sim.runFor(Duration.ofSeconds(1));

        SimProxyLinks.evict(sim, world.layout(), second.owned);
        sim.runFor(Duration.ofMinutes(9));
        assertThat(first.losses).isZero();

        sim.runFor(Duration.ofMinutes(10));
        assertThat(second.shards).isPositive();
    }

    @Test
    void takesOverIfThePreferredSuccessorHangs() {
        List<Proxy> proxies = brokers();
        world.await(proxies.get(2).logs.coordinator(INDEX));
        sim.node(RANKED.get(1)).pause(Duration.ofSeconds(5));

        proxies.get(0).namespace.registry().publishDraining(true);
        world.await(proxies.get(0).owned.transfers().drain());

        assertThat(proxies.get(2).awaitState(Duration.ofMillis(500))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void servesAndMovesNothingDuringAnOutageOfTheMetadataStore(boolean sessionsExpire) {
        List<Proxy> proxies = brokers();
        Proxy owner = proxies.get(0);
        world.await(owner.logs.coordinator(INDEX));
        owner.awaitState(Duration.ofSeconds(1));
        GroupLog log = owner.log();
        sim.runFor(Duration.ofSeconds(1));

        sim.metadata().outage(!sessionsExpire);
        RANKED.forEach(name -> sim.network().cutBoth(name, SimWorld.METADATA));
        for (int second = 0; second < 45; second += 3) {
            List<CompletableFuture<String>> named =
                    proxies.stream().map(proxy -> proxy.logs.coordinator(INDEX)).toList();
            CompletableFuture<Void> commit = log.append(List.of(record("x=" + second)));
            sim.runFor(Duration.ofMillis(100));
            assertThat(named).allSatisfy(each -> assertThat(each).isCompletedWithValue(owner.name));
            assertThat(commit).isCompleted();
            sim.runFor(Duration.ofMillis(2_900));
        }
        sim.metadata().outage(false);
        sim.network().healBoth(RANKED.get(1), SimWorld.METADATA);
        sim.runFor(Duration.ofSeconds(2));
        sim.network().healAll();
        sim.runFor(Duration.ofMinutes(1));

        assertThat(owner.current).isSameAs(log);
    }

    @Test
    void doesNotConfirmAnIsolatedOwnerThatWasReplaced() {
        Proxy first = owner("http://a");
        Proxy second = new Proxy("http://b");
        sim.network().cutBoth(first.name, SimWorld.METADATA);
        SimProxyLinks.evict(sim, world.layout(), first.owned);
        second.awaitState(Duration.ofSeconds(1));
        sim.runFor(Duration.ofSeconds(1));

        CompletableFuture<Void> confirmed = first.log().confirmOwnership();
        sim.runFor(Duration.ofSeconds(3));

        assertThat(confirmed).isCompletedExceptionally();
        assertThat(failureOf(first.logs.coordinator(INDEX))).isInstanceOf(StreamException.Unavailable.class);
    }

    @Test
    void countsAConfirmationFromTheStartOfItsWrite() {
        GroupLog log = owner("http://a").log();
        assertThat(log.confirmOwnership()).isCompleted();

        world.ledgers.holdAcks(true);
        CompletableFuture<Void> slow = log.append(List.of(record("x=1")));
        sim.runFor(Duration.ofSeconds(1));
        assertThat(failureOf(log.confirmOwnership())).isInstanceOf(StreamException.Unavailable.class);
        world.ledgers.holdAcks(false);
        world.await(slow);
        sim.runFor(Duration.ofMillis(100));

        CompletableFuture<Void> confirmed = log.confirmOwnership();
        assertThat(confirmed).isNotDone();
        world.await(confirmed);
    }

    @Test
    void truncatesTheBarriersOfGroupsThatDoNotCommit() {
        policy = new SnapshotPolicy(10_000, 1_000);
        Proxy proxy = owner("http://a");
        proxy.commit("x=1");

        for (int i = 0; i < 5; i++) {
            sim.runFor(Duration.ofSeconds(3));
            world.await(proxy.log().confirmOwnership());
        }

        assertThat(world.await(stream().describe()).head()).isPositive();
        assertThat(proxy.reload()).containsExactly("x=1");
    }

    @Test
    void reportsTheLossToAnotherProcessAtTheSameAddress() {
        Proxy first = owner("http://a");

        world.await(world.await(world.process(first.name).systemStreams().list())
                .get(0)
                .openWriter(WriterOptions.takingOver()));
        sim.runFor(Duration.ofMillis(200));

        assertThat(first.current).isNull();
    }

    /** The successor truncates the records that the paused owner has not read yet. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 8, 10, 15})
    void aReplacedOwnerDoesNotLoadAPartialState(int millisBeforePause) {
        policy = new SnapshotPolicy(0, 1_000);
        Proxy first = owner("http://a");
        first.commit("x=1");
        Proxy second = new Proxy("http://b");
        sim.runFor(Duration.ofSeconds(5));
        world.await(second.owned.transfers().drain());
        first.reacquire();
        world.await(second.owned.transfers().resume());

        CompletableFuture<List<GroupRecord>> loaded = first.log().load();
        sim.runFor(Duration.ofMillis(millisBeforePause));
        sim.node(first.name).pause(Duration.ofSeconds(5));
        sim.metadata().expireSession(first.name);
        second.awaitState(Duration.ofSeconds(3));
        second.commit("y=1", "y=2", "y=3", "y=4", "y=5", "y=6", "y=7", "y=8");

        sim.runFor(Duration.ofSeconds(10));
        assertThat(world.await(stream().describe()).head()).isPositive();
        if (loaded.isCompletedExceptionally()) {
            assertThat(failureOf(loaded)).isInstanceOf(StreamException.class);
        } else {
            assertThat(texts(world.await(loaded))).contains("x=1");
        }
    }

    @Test
    void writesTheDocumentedSnapshot() {
        policy = new SnapshotPolicy(0, 1_000);
        Proxy proxy = owner("http://a");

        proxy.commit("x=1", "y=1", "x=2", "x=3", "x=4", "x=5", "x=6", "x=7", "x=8");
        sim.runFor(Duration.ofSeconds(2));

        StreamReader reader = world.await(stream().openReader(StartPosition.head()));
        assertThat(reader.offset()).isEqualTo(9);
        List<LogRecord> stored = new ArrayList<>();
        while (stored.size() < 4) {
            world.await(reader.next()).forEach(record -> stored.add(record.content()));
        }
        assertThat(stored)
                .containsExactly(
                        snapshot("begin", ""),
                        snapshot("entry", "1").withKey(bytes("y")),
                        snapshot("entry", "8").withKey(bytes("x")),
                        snapshot("end", ""));
    }

    @Test
    void ignoresASnapshotWithoutItsEnd() {
        leaveBehind(snapshot("begin", ""), snapshot("entry", "partial").withKey(bytes("x")));

        assertThat(read()).containsExactly("x=1");
    }

    @Test
    void refusesRecordsOfANewerRelease() {
        leaveBehind(snapshot("delta", ""));

        assertThat(failureOf(reader().read())).isInstanceOf(StreamException.Unsupported.class);
    }

    @Test
    void continuesAfterALostSegment() {
        Proxy proxy = owner("http://a");
        proxy.commit("x=1");
        proxy.reload();
        proxy.commit("y=1");

        world.await(stream()
                .forceClose(world.await(stream().describe()).segments().get(0).sequence()));

        assertThat(proxy.reload()).containsExactly("y=1");
        assertThat(read()).containsExactly("y=1");
    }

    @Test
    void freesTheLedgersBeforeASnapshot() {
        world.janitor();
        policy = new SnapshotPolicy(0, 1_000);
        Proxy proxy = owner("http://a");
        proxy.commit("x=0");
        List<Long> ledgers = world.ledgers.ids();
        // The new owner writes to a new segment.
        proxy.reload();

        proxy.commit("x=1", "x=2", "x=3", "x=4", "x=5");

        assertThat(sim.runUntil(() -> !world.ledgers.ids().contains(ledgers.get(0)), Duration.ofHours(1)))
                .isTrue();
        assertThat(proxy.reload()).containsExactly("x=5");
    }

    @Test
    void snapshotsOnlyAfterSixteenMebibytes() {
        Proxy proxy = owner("http://a");
        GroupRecord largest = new GroupRecord(bytes("x"), new byte[GroupLog.APPEND_BYTES_MAX - 1]);
        for (int i = 0; i < 16; i++) {
            assertThat(world.await(stream().describe()).head()).isZero();
            world.await(proxy.log().append(List.of(largest)));
            sim.runFor(Duration.ofSeconds(1));
        }

        assertThat(world.await(stream().describe()).head()).isEqualTo(16);
    }

    /** Pauses an owner for five seconds and ends its session, and returns the proxy that has taken over. */
    private Proxy replace(Proxy owner) {
        Proxy next = new Proxy("http://b");
        sim.runFor(Duration.ofSeconds(5));
        sim.node(owner.name).pause(Duration.ofSeconds(5));
        sim.metadata().expireSession(owner.name);
        next.awaitState(Duration.ofSeconds(1));
        return next;
    }

    /** Commits {@code x=1}, and then appends records as an owner does that stops. */
    private void leaveBehind(LogRecord... records) {
        Proxy proxy = owner("http://a");
        proxy.commit("x=1");
        world.await(proxy.owned.transfers().drain());
        StreamWriter writer = world.await(stream().openWriter(WriterOptions.DEFAULT));
        Stream.of(records).forEach(writer::append);
        world.await(writer.close());
    }

    /** Starts proxies with a Kafka address, in the order of {@link #RANKED}. */
    private List<Proxy> brokers() {
        List<Proxy> proxies = RANKED.stream().map(this::broker).toList();
        sim.runFor(Duration.ofSeconds(1));
        return proxies;
    }

    private Proxy broker(String name) {
        Proxy proxy = new Proxy(name);
        world.await(
                proxy.namespace.registry().publishKafkaAddress(URI.create(name).getHost() + ":9092"));
        return proxy;
    }

    private Proxy ownerOfAll() {
        Proxy proxy = broker("http://a");
        assertThat(coordinators(proxy)).containsOnly(proxy.name);
        return proxy;
    }

    private List<String> coordinators(Proxy asked) {
        return IntStream.range(0, GroupLogs.COUNT)
                .mapToObj(index -> world.await(asked.logs.coordinator(index)))
                .toList();
    }

    private static List<String> firstChoices(List<String> proxies) {
        return IntStream.range(0, GroupLogs.COUNT)
                .mapToObj(index ->
                        ProxyRanking.sorted(".kafka/groups/" + index, proxies).get(0))
                .toList();
    }

    private Proxy owner(String name) {
        Proxy proxy = new Proxy(name);
        assertThat(world.await(proxy.logs.coordinator(INDEX))).isEqualTo(name);
        assertThat(proxy.awaitState(Duration.ofSeconds(1))).isEmpty();
        return proxy;
    }

    private LogStream stream() {
        return world.await(client.systemStreams().list()).get(0);
    }

    private GroupLogReader reader() {
        return new GroupLogReader(client, world.loops("client").of(0));
    }

    private List<String> read() {
        sim.runFor(Duration.ofSeconds(2));
        return texts(world.await(reader().read()));
    }

    private Throwable failureOf(CompletableFuture<?> future) {
        return world.await(future.handle((result, failure) -> Futures.cause(Objects.requireNonNull(failure))));
    }

    private static LogRecord snapshot(String kind, String value) {
        return LogRecord.of(value).withHeader(RecordHeader.of("snapshot", kind));
    }

    /** Parses {@code key=value}, or a key alone as a tombstone. */
    private static GroupRecord record(String text) {
        String[] parts = text.split("=", 2);
        return new GroupRecord(bytes(parts[0]), parts.length == 1 ? null : bytes(parts[1]));
    }

    private static List<String> texts(List<GroupRecord> records) {
        return records.stream()
                .map(each ->
                        new String(each.key(), UTF_8) + "=" + new String(Objects.requireNonNull(each.value()), UTF_8))
                .toList();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private final class Proxy implements GroupLogs.Listener {
        private final String name;
        private final Namespace namespace;
        private final OwnedStreams owned;
        private final GroupLogs logs;
        private @Nullable GroupLog current;
        private int shards;
        private int losses;

        Proxy(String name) {
            this.name = name;
            this.namespace = world.process(name);
            Loops loops = world.loops(name);
            SimProxyLinks links = new SimProxyLinks(sim, sim.random("links"), name, other -> null, () -> true);
            this.owned = new OwnedStreams(namespace, new Limits(Duration.ofSeconds(2), 0, 0, 0), name, links, loops);
            SharedTails tails = new SharedTails(
                    namespace,
                    loops,
                    ProxyMemory.of(ProxyMemory.affordable(), sim.node(name).clock()));
            this.logs = new GroupLogs(new ProxyComponents(namespace, owned, tails, loops), name, policy, this);
            logs.start();
        }

        @Override
        public void onAcquired(GroupLog log) {
            current = log;
            shards++;
        }

        @Override
        public void onLost(GroupLog log) {
            current = null;
            shards--;
            losses++;
        }

        GroupLog log() {
            return Objects.requireNonNull(current);
        }

        List<String> awaitState(Duration virtualTime) {
            assertThat(sim.runUntil(() -> current != null, virtualTime)).isTrue();
            return texts(world.await(log().load()));
        }

        void reacquire() {
            log().abandon();
            assertThat(sim.runUntil(() -> current == null, Duration.ofSeconds(1)))
                    .isTrue();
            assertThat(sim.runUntil(() -> current != null, Duration.ofSeconds(5)))
                    .isTrue();
        }

        List<String> reload() {
            reacquire();
            return texts(world.await(log().load()));
        }

        void commit(String... changes) {
            world.await(
                    log().append(Stream.of(changes).map(GroupLogsTest::record).toList()));
        }
    }
}
