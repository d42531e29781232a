package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Replication;
import io.daybook.ledger.StreamEpochs;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.service.Appended;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamRef;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.writer.WriterConfig;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A writer outlasts outages in which no other could replace it. Three bookies, default timeouts, simulated time. */
@Tag("process")
class WriterOutageTest {
    private static final Duration BEYOND_TIMEOUT = Duration.ofSeconds(160);
    private static final Duration RECONNECT = Duration.ofSeconds(10);
    private static final LogRecord RECORD = LogRecord.of("record");

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world, 1, true, WriterConfig.DEFAULT);
    private final ClusterProxy proxy = cluster.proxies().get(0);
    private final Namespace client =
            world.await(cluster.connect(cluster.newNode("client"))).namespace();

    @BeforeEach
    void keepThreeBookies() {
        cluster.bookies().stream().skip(3).forEach(bookie -> bookie.node().kill());
        cluster.proxies().forEach(each -> each.restartWithFailureTimeout(Duration.ofSeconds(2)));
        world.runFor(Duration.ofSeconds(15));
        world.await(client.create("s"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void completesAWaitingAppendWhenTheBookiesReturn(boolean paused) {
        StreamWriter writer = open(WriterOptions.DEFAULT);
        Duration length = Duration.ofSeconds(100);
        if (paused) {
            world.metadata().outage(true);
            cluster.bookies().subList(0, 2).forEach(bookie -> bookie.node().pause(length));
        } else {
            isolate("client");
        }
        CompletableFuture<AppendResult> append = writer.append(RECORD);
        world.runFor(length);
        world.network().healAll();

        assertThat(within(RECONNECT, append).firstOffset()).isOne();
    }

    @ParameterizedTest(name = "explicit: {0}")
    @ValueSource(booleans = {false, true})
    void continuesIfTheOutageBeginsAtAnyStepOfARoll(boolean explicit) {
        cluster.proxies().forEach(each -> each.node().kill());
        StreamWriter writer = open(WriterOptions.DEFAULT);
        for (int step = 0; step < 40; step++) {
            // Another digest requires a roll for which no segment is prepared.
            DigestType digest = step % 2 == 0 ? DigestType.CRC32 : DigestType.CRC32C;
            CompletableFuture<?> requested = explicit
                    ? writer.roll()
                    : client.configure(
                            "s", config -> config.toBuilder().digestType(digest).build());
            if (!explicit) {
                world.await(requested);
            }
            world.runFor(Duration.ofMillis(step));
            world.metadata().outage(true);
            world.runFor(Duration.ofMillis(200));

            assertThat(within(RECONNECT, writer.append(RECORD)).firstOffset()).isEqualTo(2L * step + 1);

            world.metadata().outage(false);
            world.runFor(RECONNECT);
            world.await(requested);
            world.await(writer.append(RECORD));
        }
        assertThat(world.await(client.describe("s")).segments()).hasSize(41);
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 4_000, 40_000})
    void rollsOnlyToALedgerThatItsBookiesHaveLookedUp(int millisUntilOutage) {
        StreamWriter writer = open(WriterOptions.DEFAULT);
        cluster.bookies()
                .forEach(bookie -> world.network().cutBoth(bookie.node().name(), SimWorld.METADATA));
        world.await(client.configure(
                "s", config -> config.toBuilder().digestType(DigestType.CRC32).build()));
        world.runFor(Duration.ofMillis(millisUntilOutage));
        world.metadata().outage(true);
        world.runFor(RECONNECT);

        assertThat(within(RECONNECT, writer.append(RECORD)).firstOffset()).isOne();

        world.network().healAll();
        world.metadata().outage(false);
        world.runFor(Duration.ofSeconds(30));
        assertThat(world.await(client.describe("s")).segments().get(0).endOffset())
                .isEqualTo(2);
    }

    @Test
    void continuesAfterThePreparedLedgerHasLostABookie() {
        world.await(client.configure(
                "s",
                config -> config.toBuilder()
                        .replication(new Replication(2, 2, 2))
                        .segmentAgeMax(Duration.ofMinutes(2))
                        .build()));
        StreamWriter writer = open(WriterOptions.DEFAULT);
        world.runFor(Duration.ofSeconds(70));
        long prepared = Collections.max(cluster.ledgers().keySet());
        BookieId lost = Objects.requireNonNull(cluster.ledgers().get(prepared))
                .lastFragment()
                .bookies()
                .get(0);
        cluster.bookie(lost).node().kill();
        world.runFor(Duration.ofSeconds(30));
        world.await(writer.append(RECORD));
        world.metadata().outage(true);
        world.runFor(Duration.ofMinutes(1));

        assertThat(within(RECONNECT, writer.append(RECORD)).firstOffset()).isEqualTo(2);
    }

    @Test
    void timesAppendsOutAndContinuesAfterThem() {
        StreamWriter writer = open(WriterOptions.DEFAULT);
        isolate("client");
        List<CompletableFuture<AppendResult>> appends = Stream.generate(() -> {
                    world.runFor(Duration.ofMillis(10));
                    return writer.append(RECORD);
                })
                .limit(50)
                .toList();
        appends.forEach(this::awaitTimeout);
        StreamException last = awaitTimeout(writer.append(RECORD));
        world.network().healAll();

        assertThat(within(RECONNECT, writer.append(RECORD)).firstOffset()).isEqualTo(52);
        world.metadata().outage(false);
        world.runFor(RECONNECT);
        assertThat(world.await(writer.resolve(last.attempt())).orElseThrow().firstOffset())
                .isEqualTo(51);
        world.await(writer.close());
    }

    @Test
    void neverStoresAppendsThatTimedOutWaitingForSpace() {
        StreamWriter writer = open(WriterOptions.DEFAULT);
        isolate("client");
        List<LogRecord> large = List.of(LogRecord.of(new byte[500_000]));
        List<CompletableFuture<AppendResult>> appends = new ArrayList<>();
        do {
            appends.add(writer.append(large, AppendOptions.DEFAULT.withMayWait(true)));
            world.runFor(Duration.ofMillis(10));
        } while (writer.assignedTail() > appends.size());
        CompletableFuture<AppendResult> waiting = appends.removeLast();

        appends.forEach(this::awaitTimeout);
        assertThatThrownBy(() -> world.await(waiting))
                .isInstanceOfSatisfying(
                        StreamException.Unavailable.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        world.network().healAll();

        assertThat(world.await(writer.barrier())).isEqualTo(1 + appends.size());
    }

    /** The other proxy reaches the bookies, but cannot take the stream. */
    @Test
    void storesARetryThroughAProxyOnce() {
        ownAtProxy();
        isolate(proxy.address());
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(awaitTimeout(appendAtProxy(1)).isFinal()).isFalse();
        }
        assertThat(proxy.streams().transfers().isDraining()).isFalse();
        world.network().healAll();

        assertThat(within(RECONNECT, appendAtProxy(1)).result().firstOffset()).isOne();
        assertThat(within(RECONNECT, appendAtProxy(2)).result().firstOffset()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ordered", "closed", "expired"})
    void stopsAfterATimeoutIfItIs(String reason) {
        StreamWriter writer = open(WriterOptions.DEFAULT.withOrdered(reason.equals("ordered")));
        isolate("client");
        awaitTimeout(writer.append(RECORD));

        CompletableFuture<Void> end = reason.equals("closed") ? writer.close() : writer.closed();

        Duration limit = reason.equals("expired") ? WriterConfig.DEFAULT.ownerLease() : Duration.ofSeconds(1);
        assertThatThrownBy(() -> within(limit, end)).isInstanceOf(StreamException.Unavailable.class);
    }

    @Test
    void keepsTheAppendsOfASystemStreamWaiting() {
        LogStream stream = world.await(client.systemStreams().openOrCreate(".state", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(stream.openWriter(WriterOptions.DEFAULT.withOrdered(true)));
        world.await(writer.append(RECORD));
        isolate("client");
        CompletableFuture<AppendResult> append = writer.append(RECORD);
        world.runFor(BEYOND_TIMEOUT);
        world.network().healAll();

        assertThat(within(RECONNECT, append).firstOffset()).isOne();
    }

    @Test
    void warnsOnceForEachExpiryOfItsLease() {
        StreamWriter writer = open(WriterOptions.DEFAULT);
        cluster.proxies().forEach(each -> each.node().kill());
        ByteArrayOutputStream logged = new ByteArrayOutputStream();
        PrintStream original = System.err;
        System.setErr(new PrintStream(logged, true, StandardCharsets.UTF_8));
        try {
            for (int expiries = 1; expiries <= 2; expiries++) {
                world.metadata().outage(true);
                world.runFor(WriterConfig.DEFAULT.ownerLease());
                CompletableFuture<AppendResult> first = writer.append(RECORD);
                world.runFor(RECONNECT);
                CompletableFuture<AppendResult> second = writer.append(RECORD);
                world.runFor(RECONNECT);
                assertThat(first).isNotDone();
                assertThat(logged.toString(StandardCharsets.UTF_8).lines())
                        .filteredOn(line -> line.contains("stream=s acknowledges no appends"))
                        .hasSize(expiries);
                world.metadata().outage(false);
                world.await(second);
            }
        } finally {
            System.setErr(original);
        }
    }

    @Test
    void givesAStreamToADirectWriterOnlyIfAnAckQuorumResponds() {
        ownAtProxy();
        cluster.bookies().subList(0, 2).forEach(bookie -> bookie.node().kill());
        world.runFor(Duration.ofSeconds(2));
        assertThatThrownBy(() -> world.await(client.openWriter("s"))).isInstanceOf(StreamException.Owned.class);

        cluster.bookies().get(0).node().restart();
        world.runFor(Duration.ofSeconds(30));
        within(RECONNECT, appendAtProxy(1));
        open(WriterOptions.DEFAULT);
    }

    @Test
    void keepsAStreamThatAClientCannotTakeOver() {
        ownAtProxy();
        StreamInfo stream = world.await(client.describe("s"));
        Target target = Target.named("s").withId(stream.id().value());
        world.metadata().outage(true);

        assertThatThrownBy(() -> world.await(proxy.streams().takeOver(target, stream.epoch())))
                .isInstanceOf(StreamException.Unavailable.class);
        within(RECONNECT, appendAtProxy(1));
    }

    @Test
    void isReportedByTheBookiesThatRespondWithoutTheMetadataStore() {
        StreamWriter writer = open(WriterOptions.DEFAULT);
        List<StreamId> streams = List.of(writer.stream(), new StreamId(1));
        world.runFor(Duration.ofSeconds(1));
        world.metadata().outage(true);
        world.runFor(Duration.ofMinutes(1));
        cluster.bookies().subList(0, 2).forEach(bookie -> bookie.node().pause(Duration.ofSeconds(2)));

        // Only the first survey waits for the silent bookies.
        for (Duration limit : List.of(Duration.ofSeconds(2), Duration.ofMillis(40))) {
            StreamEpochs.Survey survey = within(limit, client.cache().surveyEpochs(streams));
            assertThat(survey.bookies()).isEqualTo(3);
            assertThat(survey.reports())
                    .map(StreamEpochs::epochs)
                    .containsExactly(List.of(writer.epoch(), StreamEpochs.NONE));
        }
        world.runFor(RECONNECT);
        List<Long> versions = world.await(client.cache().surveyEpochs(streams)).versions();
        world.await(writer.append(RECORD));
        assertThat(world.await(client.cache().surveyEpochs(streams)).versions())
                .hasSize(3)
                .isEqualTo(versions);
    }

    @Test
    void countsLateBookiesAsReachableForAWhile() {
        for (ClusterBookie distant : cluster.bookies().subList(3, 5)) {
            distant.node().restart();
            world.network().latency(distant.node().name(), "client", Duration.ofMillis(150));
        }
        world.runFor(RECONNECT);

        List<StreamId> streams = List.of(new StreamId(1));
        world.await(client.cache().surveyEpochs(streams));
        world.runFor(Duration.ofSeconds(2));
        StreamEpochs.Survey survey = world.await(client.cache().surveyEpochs(streams));
        assertThat(survey.responded()).isEqualTo(3);
        assertThat(survey.reachable()).hasSize(5).containsOnly(StreamEpochs.Connection.CONNECTED);

        world.network().cut(cluster.bookies().get(4).node().name(), "client");
        world.runFor(RECONNECT);
        world.await(client.cache().surveyEpochs(streams));
        world.runFor(Duration.ofSeconds(2));
        assertThat(world.await(client.cache().surveyEpochs(streams)).reachable())
                .hasSize(4);
    }

    @Test
    void bookiesReportTheirSessionTimeoutAndOnlyTheRequestedJoins() {
        cluster.bookies().subList(3, 5).forEach(bookie -> bookie.node().restart());
        world.runFor(Duration.ofMinutes(2));

        List<StreamId> streams = List.of(new StreamId(1));
        StreamEpochs.Survey recent = world.await(client.cache().surveyEpochs(streams));
        assertThat(recent.sessionTimeout()).isPositive();
        assertThat(recent.reports())
                .isNotEmpty()
                .allMatch(report -> report.registry().joined().isEmpty());
        assertThat(world.await(client.cache().surveyEpochs(streams, Duration.ofMinutes(2)))
                        .reports())
                .anyMatch(report -> report.registry().joined().size() >= 2);
    }

    @Test
    void changesTheVersionsOfTheBookiesByStartingAPreparedSegment() {
        world.await(client.configure(
                "s",
                config ->
                        config.toBuilder().segmentAgeMax(Duration.ofMinutes(2)).build()));
        StreamWriter writer = open(WriterOptions.DEFAULT);
        List<StreamId> streams = List.of(writer.stream());
        world.runFor(Duration.ofSeconds(70));
        world.metadata().outage(true);
        List<Long> prepared = world.await(client.cache().surveyEpochs(streams)).versions();

        world.runFor(Duration.ofMinutes(1));
        within(RECONNECT, writer.append(RECORD));

        assertThat(world.await(client.cache().surveyEpochs(streams)).versions())
                .hasSameSizeAs(prepared)
                .isNotEqualTo(prepared);
    }

    private StreamWriter open(WriterOptions options) {
        StreamWriter writer = world.await(client.openWriter("s", options));
        world.await(writer.append(RECORD));
        return writer;
    }

    private void ownAtProxy() {
        world.await(proxy.streams().transfers().fetch("s"));
        world.await(appendAtProxy(0));
    }

    private CompletableFuture<Appended> appendAtProxy(long sequence) {
        AppendOptions options = AppendOptions.DEFAULT.withProducer(new ProducerSequence(1, 0, sequence));
        return proxy.service()
                .writes()
                .append(Caller.unrestricted("client"), StreamRef.named("s"), List.of(RECORD), options);
    }

    private void isolate(String node) {
        world.metadata().outage(true);
        cluster.bookies()
                .forEach(bookie -> world.network().cutBoth(node, bookie.node().name()));
    }

    private StreamException.Unavailable awaitTimeout(CompletableFuture<?> append) {
        StreamException.Unavailable failure =
                catchThrowableOfType(StreamException.Unavailable.class, () -> within(BEYOND_TIMEOUT, append));
        assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
        return failure;
    }

    private <T> T within(Duration limit, CompletableFuture<T> result) {
        assertThat(world.runUntil(result::isDone, limit))
                .as("completes in time")
                .isTrue();
        return world.await(result);
    }
}
