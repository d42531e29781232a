package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loops;
import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.grouplog.GroupLog;
import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.Appended;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.TailInfo;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three proxies at default settings, of which the first owns a stream. All times are simulated. */
final class ProxyFailoverTest {
    private static final String OWNER = "http://p0";
    private static final String SECOND = "http://p1";
    private static final String THIRD = "http://p2";
    private static final List<String> ALL = List.of(OWNER, SECOND, THIRD);
    private static final StreamRef STREAM = StreamRef.named("s");

    private final StreamWorld world = new StreamWorld(48);
    private final SimWorld sim = world.sim;
    private final SimProxies proxies = new SimProxies(world, ALL);
    private final Namespace client = world.process("client");
    private long producers;

    @BeforeEach
    void startProxies() {
        proxies.beReliable();
        ALL.forEach(proxies::restart);
        run(1_000);
        own("s");
        ALL.forEach(proxy -> world.await(append(proxy)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void continuesAtEveryProxySoonAfterAKill(boolean restarts) {
        proxies.kill(OWNER);
        if (restarts) {
            proxies.restart(OWNER);
        }
        List<CompletableFuture<Appended>> appends = List.of(append(SECOND), append(THIRD), append(SECOND));

        run(1_200);

        assertThat(appends).allSatisfy(append -> assertThat(append).isCompleted());
        assertThat(count("evictions")).isOne();
    }

    @Test
    void acceptsAnOfferBehindABacklogBeforeItTimesOut() {
        List<String> backlog =
                IntStream.range(0, 100).mapToObj(index -> "queued" + index).toList();
        for (String name : backlog) {
            own(name);
            world.await(append(OWNER, StreamRef.named(name), AppendOptions.DEFAULT));
        }
        world.ledgers.recoveriesFail(true);
        proxies.kill(OWNER);
        run(1_000);
        backlog.forEach(name -> proxies.owned(SECOND).transfers().take(name, false));
        run(200);

        CompletableFuture<Void> offer = proxies.owned(SECOND).transfers().take("s", false);
        CompletableFuture<Void> move = proxies.owned(SECOND).transfers().fetch("s");
        run(2_000);

        assertThat(offer).isCompleted();
        assertThat(move).isNotDone();
        world.ledgers.recoveriesFail(false);
        assertThat(world.await(append(SECOND)).result().firstOffset()).isEqualTo(3);
    }

    @Test
    void doesNotWaitForTheSuccessorOfAProxyThatWasUnreachable() {
        CompletableFuture<Long> tail = proxies.owned(SECOND).barrier(new Target("s", 0, OWNER));

        run(8_000);

        assertThat(tail).isDone();
        assertThatThrownBy(() -> world.await(tail)).isInstanceOf(StreamException.Owned.class);
    }

    @Test
    void continuesAnIdleForwardedSessionAfterTheEvictionOfItsOwner() {
        Appends session = proxies.owned(SECOND).openSession(new Target("s", 0, OWNER).presumingAlive(), 0);
        world.await(session.append(List.of(LogRecord.of("forwarded")), AppendOptions.DEFAULT));
        pause(OWNER, 8_000);
        run(3_000);
        world.await(proxies.owned(SECOND).transfers().fetch("s"));

        assertThat(world.await(session.append(List.of(LogRecord.of("local")), AppendOptions.DEFAULT))
                        .firstOffset())
                .isEqualTo(4);
    }

    @Test
    void evictsItsOwnPredecessorWithoutOtherProxies() {
        ALL.forEach(proxies::kill);
        proxies.restart(OWNER);
        run(100);
        CompletableFuture<Appended> append = append(OWNER);

        run(1_500);

        assertThat(append).isCompleted();
    }

    @Test
    void resendsOnlyAppendsWithASequenceAfterAHang() {
        pause(OWNER, 8_000);
        CompletableFuture<Appended> sequenced = append(SECOND);
        CompletableFuture<Appended> plain = append(THIRD, STREAM, AppendOptions.DEFAULT);

        run(3_000);

        assertThat(sequenced).isCompleted();
        assertThat(plain).isDone();
        assertThatThrownBy(() -> world.await(plain))
                .isInstanceOfSatisfying(
                        StreamException.Unavailable.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    @Test
    void keepsTheStreamsThatNoProxyTookAndMovesNoneBack() {
        own("idle");
        List<String> busy =
                IntStream.range(0, 20).mapToObj(index -> "busy" + index).toList();
        busy.forEach(this::own);
        pause(OWNER, 6_000);
        run(3_000);
        busy.forEach(name -> append(SECOND, StreamRef.named(name), AppendOptions.DEFAULT));

        run(60_000);

        assertThat(proxies.isRegistered(OWNER)).isTrue();
        assertThat(count("returns")).isOne();
        assertThat(world.await(proxies.owned(OWNER).ownedNames())).containsExactly("idle", "s");
    }

    @Test
    void evictsNoProxyForAShortPause() {
        for (int round = 0; round < 10; round++) {
            pause(OWNER, 1_500);
            run(2_030);
        }

        assertThat(count("challenges")).isPositive();
        assertThat(count("evictions")).isZero();
    }

    @Test
    void evictsNoProxyWhenAllPauseDuringAChallenge() {
        pause(OWNER, 5_700);
        run(1_400);
        pause(SECOND, 4_000);
        pause(THIRD, 4_000);

        run(10_000);

        assertThat(count("evictions")).isZero();
    }

    @Test
    void keepsAProxyThatOnlyItsPeersCannotReach() {
        sim.network().cut(OWNER, SECOND);
        sim.network().cut(THIRD, OWNER);

        run(60_000);

        assertThat(count("evictions")).isZero();
        assertThat(count("challenges")).isBetween(4L, 60L);
    }

    @Test
    void evictsAProxyThatRespondsButCannotStore() {
        world.ledgers.holdAcks(true);
        sim.network().cut(OWNER, SimWorld.METADATA);
        append(OWNER);

        run(3_000);

        assertThat(proxies.isRegistered(OWNER)).isFalse();
    }

    @Test
    void evictsAtMostTwiceForPeriodicPauses() {
        for (int round = 0; round < 30; round++) {
            pause(OWNER, 3_000);
            run(20_010);
        }

        assertThat(count("evictions")).isBetween(1L, 2L);
    }

    @Test
    void endsAProbationAfterTenMinutes() {
        pause(OWNER, 2_600);
        sim.runFor(Duration.ofMinutes(12));
        pause(OWNER, 2_600);
        run(3_000);

        assertThat(count("evictions")).isEqualTo(2);
    }

    @Test
    void evictsAtMostHalfOfTheProxiesForSilence() {
        pause(OWNER, 8_000);
        pause(SECOND, 8_000);

        run(10_000);

        assertThat(count("evictions")).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void countsTheEvictionOfAReturnedProxyUnlessItHadJustStarted(boolean justStarted) {
        proxies.kill(THIRD);
        proxies.restart(THIRD);
        run(justStarted ? 20_000 : 40_000);
        pause(THIRD, 3_000);
        run(18_000);
        assertThat(count("returns")).isOne();

        // Leaves the decision to the proxy that has seen the eviction.
        sim.network().cut(THIRD, SimWorld.METADATA);
        pause(OWNER, 8_000);
        run(3_000);

        assertThat(proxies.isRegistered(OWNER)).isEqualTo(!justStarted);
    }

    @Test
    void neverEvictsAProxyThatWouldNotReturn() {
        proxies.failureTimeout(Duration.ZERO);
        proxies.restart(THIRD);
        run(2_000);
        pause(THIRD, 5_000);

        run(10_000);

        assertThat(proxies.isRegistered(THIRD)).isTrue();
    }

    @Test
    void replacesTheRegistrationOfAnEarlierSessionAtomically() {
        // The old sessions end only for the clients, as after a restart of ZooKeeper.
        sim.metadata().restore(sim.metadata().backup());

        assertThat(sim.runUntil(() -> !proxies.isRegistered(OWNER), Duration.ofSeconds(15)))
                .isFalse();
    }

    @Test
    void movesNothingAfterAnOutageThatEndsAllSessions() {
        follow(THIRD);
        long epoch = world.await(client.describe("s")).epoch();
        sim.metadata().outage(true);
        run(45_000);
        world.await(append(SECOND));
        ALL.forEach(sim.metadata()::expireSession);
        SimProxyLinks.partition(
                sim, OWNER, SimWorld.METADATA, Duration.ofSeconds(2).toNanos());
        sim.metadata().outage(false);

        for (int round = 0; round < 40; round++) {
            run(200);
            world.await(append(SECOND));
        }

        assertThat(world.await(client.describe("s")).epoch()).isEqualTo(epoch);
        assertThat(count("evictions") + count("returns")).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2_000})
    void recoversAFollowedStreamWithoutAnAppendAndLeavesTheOthers(int readerArrivalMillis) {
        own("idle");
        world.await(append(OWNER, StreamRef.named("idle"), AppendOptions.DEFAULT));
        proxies.kill(OWNER);
        run(readerArrivalMillis);
        follow(THIRD);

        run(1_200);

        assertThat(world.await(client.describe("s")).segments())
                .noneMatch(segment -> segment.state().equals("OPEN"));
        assertThat(world.await(client.describe("idle")).segments())
                .anyMatch(segment -> segment.state().equals("OPEN"));
    }

    @Test
    void recoversAFollowedStreamAfterAFailedRecovery() {
        follow(THIRD);
        world.ledgers.recoveriesFail(true);
        proxies.kill(OWNER);
        sim.runFor(Duration.ofMinutes(3));

        world.ledgers.recoveriesFail(false);
        run(25_000);

        assertThat(world.await(client.describe("s")).segments())
                .noneMatch(segment -> segment.state().equals("OPEN"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void releasesAnIdleStreamOnlyAfterAnOutage(boolean ofMetadata) {
        sim.runFor(Duration.ofSeconds(590));
        sim.metadata().outage(ofMetadata);
        proxies.cutOffFromBookies(ofMetadata ? List.of() : ALL);
        run(30_000);
        assertThat(proxies.owned(OWNER).owns("s")).isTrue();

        sim.metadata().outage(false);
        proxies.cutOffFromBookies(List.of());
        sim.runFor(Duration.ofMinutes(10));
        assertThat(proxies.owned(OWNER).owns("s")).isFalse();
    }

    @Test
    void reportsNoStaleTailAtAFormerOwner() {
        replaceIsolatedOwner();

        CompletableFuture<TailInfo> tail =
                proxies.callOnce(OWNER, (service, caller) -> service.writes().tail(caller, STREAM));
        run(1_000);
        sim.heal();

        assertThat(world.await(tail).tail()).isEqualTo(4);
    }

    @Test
    void keepsTheFencedLedgerOfAnEvictedOwnerForItsLease() {
        world.ledgers.forgetFences();
        world.janitor();
        long ledger = world.await(client.describe("s")).segments().get(0).ledger();
        replaceIsolatedOwner();
        world.await(
                world.await(client.openWriter("s", WriterOptions.takingOver())).close());
        world.await(world.await(client.open("s")).truncate(StartPosition.offset(4)));
        sim.runFor(Duration.ofMinutes(8));

        assertThat(world.ledgers.ids()).contains(ledger);
        assertThatThrownBy(() -> world.await(append(OWNER))).isInstanceOf(StreamException.Unavailable.class);
    }

    @Test
    void movesTheStreamsAndGroupsOfAProxyThatLosesOnlyTheBookies() {
        Map<String, GroupLog> coordinators = new TreeMap<>();
        world.await(startGroups(OWNER, coordinators).coordinator(0));
        startGroups(SECOND, coordinators);
        proxies.cutOffFromBookies(List.of(OWNER));
        append(OWNER);

        run(15_000);

        assertThat(coordinators).containsOnlyKeys(SECOND);
        assertThat(proxies.owned(SECOND).owns("s") || proxies.owned(THIRD).owns("s"))
                .isTrue();
        ALL.forEach(proxy -> world.await(append(proxy)));
    }

    @Test
    void takesNoStreamOverWhileCutOff() {
        proxies.cutOffFromBookies(List.of(SECOND));
        run(15_000);
        long epoch = world.await(client.describe("s")).epoch();

        assertThatThrownBy(() -> world.await(proxies.owned(SECOND).takeOver(Target.named("s"), epoch)))
                .isInstanceOf(StreamException.Unavailable.class);
        assertThat(world.await(client.describe("s")).epoch()).isEqualTo(epoch);
    }

    @Test
    void separatesACutFromTheDrainOfAnOperator() {
        proxies.cutOffFromBookies(List.of(OWNER, SECOND));
        run(20_000);
        world.await(proxies.owned(OWNER).transfers().resume());
        world.await(proxies.owned(SECOND).transfers().drain());
        assertThat(draining()).containsExactly(OWNER, SECOND);

        proxies.cutOffFromBookies(List.of());
        run(15_000);

        assertThat(draining()).containsExactly(SECOND);
    }

    @ParameterizedTest
    @ValueSource(strings = {"cut off", "dead", "drained", "without ZooKeeper"})
    void keepsItsStreamsWithoutTheBookiesIfTheOtherProxiesAre(String state) {
        List<String> others = List.of(SECOND, THIRD);
        proxies.cutOffFromBookies(List.of(OWNER));
        switch (state) {
            case "cut off" -> proxies.cutOffFromBookies(ALL);
            case "dead" -> others.forEach(proxies::kill);
            case "drained" ->
                others.forEach(proxy -> proxies.owned(proxy).transfers().drain());
            default -> sim.metadata().outage(true);
        }

        run(40_000);

        assertThat(proxies.owned(OWNER).owns("s")).isTrue();
    }

    private List<String> draining() {
        return ALL.stream()
                .filter(proxy -> proxies.owned(proxy).transfers().isDraining())
                .toList();
    }

    private GroupLogs startGroups(String proxy, Map<String, GroupLog> coordinators) {
        Namespace namespace = proxies.namespace(proxy);
        Loops loops = world.loops(proxy);
        ProxyComponents components =
                new ProxyComponents(namespace, proxies.owned(proxy), new SharedTails(namespace, loops.of(0)), loops);
        GroupLogs logs = new GroupLogs(components, proxy, new GroupLogs.Listener() {
            @Override
            public void onAcquired(GroupLog log) {
                coordinators.put(proxy, log);
            }

            @Override
            public void onLost(GroupLog log) {
                coordinators.remove(proxy);
            }
        });
        logs.start();
        return logs;
    }

    /** Leaves an owner that has no way to learn of its successor, except from the bookies. */
    private void replaceIsolatedOwner() {
        sim.network().cut(OWNER, SimWorld.METADATA);
        proxies.evict(OWNER);
        run(500);
        world.await(append(SECOND));
    }

    private void follow(String proxy) {
        world.await(world.await(proxies.namespace(proxy).cache().view("s", 0))
                .openReader(StartPosition.head(), ReaderOptions.DEFAULT));
    }

    private void own(String name) {
        world.await(client.create(name));
        world.await(proxies.owned(OWNER).transfers().fetch(name));
    }

    private CompletableFuture<Appended> append(String proxy) {
        return append(proxy, STREAM, AppendOptions.DEFAULT.withProducer(new ProducerSequence(++producers, 0, 0)));
    }

    private CompletableFuture<Appended> append(String proxy, StreamRef stream, AppendOptions options) {
        return proxies.callOnce(
                proxy,
                (service, caller) -> service.writes().append(caller, stream, List.of(LogRecord.of("record")), options));
    }

    private void pause(String proxy, long millis) {
        sim.node(proxy).pause(Duration.ofMillis(millis));
    }

    private void run(long millis) {
        sim.runFor(Duration.ofMillis(millis));
    }

    /** Returns the sum of a counter over the running proxies. */
    private long count(String name) {
        return ALL.stream()
                .filter(proxy -> proxies.owned(proxy) != null)
                .flatMap(proxy -> proxies.namespace(proxy).metrics().read().stream())
                .filter(reading -> reading.name().equals("daybook.proxy." + name))
                .mapToLong(reading -> ((Metrics.Reading.Count) reading).value())
                .sum();
    }
}
