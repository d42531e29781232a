package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A ledger client and real bookies that hang, restart or are blamed wrongly. All durations are simulated time. */
class BookieFailoverTest {
    private static final byte[] ENTRY = {1};
    private static final Duration HANG = Duration.ofMinutes(1);
    /** Shorter than every grace period, hedge delay and timeout. */
    private static final Duration PROMPTLY = Duration.ofMillis(150);

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world, 3);
    private final SimNode node = cluster.newNode("application");
    private final LedgerClient client = world.await(cluster.connect(node)).ledgers();

    @ParameterizedTest
    @CsvSource({"3, 0", "3, 40", "4, 0", "4, 40"})
    void quickRollingRestartFailsNoLedger(int bookies, int appendsWhileDown) {
        List<ClusterBookie> running = keep(bookies);
        LedgerWriter busy = create();
        LedgerWriter idle = create();
        for (int round = 0; round < 2; round++) {
            for (ClusterBookie bookie : running) {
                stop(bookie);
                promptly(busy.append(ENTRY));
                append(busy, appendsWhileDown);
                restart(bookie);
            }
            append(idle, 1);
        }
        assertThat(world.await(busy.close()).lastEntry()).isEqualTo(2L * bookies * (1 + appendsWhileDown));
    }

    @Test
    void endsTheQuarantineOfABookieThatRegistersAgain() {
        keep(4);
        LedgerWriter writer = create();
        ClusterBookie restarted = member(writer, 0);
        stop(restarted);
        append(writer, 2);
        restart(restarted);

        stop(member(writer, 1));
        append(writer, 2);

        assertThat(ensemble(writer)).contains(restarted.id());
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void usesAQuarantinedBookieBeforeFailingALedger(int bookies) {
        keep(bookies);
        LedgerWriter writer = create();
        ClusterBookie blamed = quarantine(writer, 0);

        for (int slot = 1; slot < bookies - 1; slot++) {
            stop(member(writer, slot));
        }
        append(writer, 2);

        assertThat(ensemble(writer)).contains(blamed.id());
    }

    @Test
    void failsALedgerOnceEveryRegisteredBookieHasBeenTried() {
        LedgerWriter writer = create();
        cluster.bookies().forEach(bookie -> bookie.node().kill());

        assertThatThrownBy(() -> world.await(writer.append(ENTRY)))
                .isInstanceOf(LedgerException.NotEnoughBookies.class);
    }

    @Test
    void keepsAcknowledgingWhenABookieFailsDuringAMetadataOutage() {
        LedgerWriter writer = create();
        ClusterBookie failed = member(writer, 0);
        beginOutage();
        failed.node().kill();

        append(writer, 10);

        world.metadata().outage(false);
        assertThat(world.runUntil(() -> !ensemble(writer).contains(failed.id()), HANG))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void keepsAcknowledgingWhileTheOutcomeOfAChangeIsUnknown(boolean applied, boolean writerCrashes) {
        LedgerWriter writer = create();
        ClusterBookie failed = member(writer, 0);
        failed.node().kill();
        world.metadata().loseNextReply(applied);
        node.metaStore().stall(Duration.ofMillis(100));
        CompletableFuture<Long> interrupted = writer.append(ENTRY);
        world.runFor(Duration.ofMillis(50));
        world.metadata().outage(true);
        world.runFor(Duration.ofMillis(500));

        promptly(interrupted);
        append(writer, 100);
        assertThat(world.await(writer.decisions())).contains("overdue").doesNotContain("postponed");

        if (writerCrashes) {
            node.kill();
        }
        world.metadata().outage(false);
        if (!writerCrashes) {
            // The second new fragment lets repair fill the replacement.
            assertThat(world.runUntil(() -> writer.metadata().fragments().size() == 3, HANG))
                    .isTrue();
            assertThat(ensemble(writer)).doesNotContain(failed.id());
        }
        LedgerClient successor =
                world.await(cluster.connect(cluster.newNode("successor"))).ledgers();
        LedgerReader recovered = world.await(successor.openAndRecover(writer.ledger(), OpenOptions.DEFAULT));
        assertThat(recovered.metadata().fragmentOf(50).bookies().contains(failed.id()))
                .isEqualTo(writerCrashes && !applied);
        assertThat(world.await(recovered.readBytes(0, 101))).hasSize(102);
    }

    @Test
    void keepsAcknowledgingOnNewConnectionsDuringAMetadataOutage() {
        keep(3);
        LedgerWriter one = create();
        LedgerWriter other = create();
        beginOutage();
        cluster.bookies()
                .forEach(bookie ->
                        world.network().reset(node.name(), bookie.node().name()));
        world.runFor(PROMPTLY);

        promptly(CompletableFuture.allOf(one.append(ENTRY), other.append(ENTRY)));
    }

    @Test
    void reconnectsToAFailedBookieWhenAnotherFailsDuringAMetadataOutage() {
        LedgerWriter writer = create();
        beginOutage();
        quarantine(writer, 0);
        member(writer, 1).node().kill();

        append(writer, 3);
    }

    @ParameterizedTest
    @CsvSource({"3, 0", "3, 8", "4, 0", "4, 8"})
    void reconnectsToTwoMembersDuringAMetadataOutage(int bookies, int breakSeconds) {
        keep(bookies);
        LedgerWriter writer = create();
        beginOutage();

        appendAcrossBreak(writer, breakSeconds, 0, 1);

        world.metadata().outage(false);
        world.runFor(HANG);
        assertThat(world.await(writer.close()).lastEntry()).isEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4})
    void reconnectsToAStayingMemberWhileAChangeIsOverdue(int breakSeconds) {
        LedgerWriter writer = create();
        member(writer, 0).node().kill();
        world.metadata().loseNextReply(true);
        node.metaStore().stall(Duration.ofMillis(100));
        CompletableFuture<Long> interrupted = writer.append(ENTRY);
        world.runFor(Duration.ofMillis(50));
        beginOutage();
        promptly(interrupted);

        appendAcrossBreak(writer, breakSeconds, 1);

        assertThat(world.await(writer.decisions())).contains("overdue").doesNotContain("postponed");
        world.metadata().outage(false);
        world.runFor(HANG);
        LedgerReader recovered = world.await(client.openAndRecover(writer.ledger(), OpenOptions.DEFAULT));
        assertThat(world.await(recovered.readBytes(0, 5))).hasSize(6);
    }

    @Test
    void reconnectsToMembersThatFailedJustBeforeAnOutageWasNoticed() {
        keep(3);
        LedgerWriter writer = create();
        stallNewFragment(writer);
        CompletableFuture<Long> interrupted = breakConnections(writer, 0, 1);
        world.network().healAll();

        world.metadata().outage(true);

        assertThat(world.runUntil(interrupted::isDone, world.metadata().sessionTimeout()))
                .isTrue();
        assertThat(interrupted).isCompleted();
    }

    @Test
    void waitsForMembersWhileTheMetadataStoreIsSilent() {
        keep(3);
        LedgerWriter writer = create();
        node.metaStore().stall(HANG);

        appendAcrossBreak(writer, 1, 0, 1);
    }

    @Test
    void reconnectsToMembersWhileANewFragmentIsBeingWritten() {
        keep(3);
        LedgerWriter writer = create();
        stallNewFragment(writer);

        appendAcrossBreak(writer, 0, 0, 1);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "8, 0", "8, 2", "29, 2"})
    void waitsForMembersThatReturnWithTheMetadataStore(int secondsBefore, int secondsAfter) {
        keep(3);
        LedgerWriter writer = create();
        beginOutage();
        CompletableFuture<Long> interrupted = breakConnections(writer, 0, 1);
        world.runFor(Duration.ofSeconds(secondsBefore).plusMillis(50));

        world.metadata().outage(false);
        world.runFor(Duration.ofSeconds(secondsAfter));
        world.network().healAll();

        afterReconnecting(interrupted);
        append(writer, 3);
    }

    @Test
    void waitsForMembersThatRestartedDuringAMetadataOutage() {
        keep(3);
        LedgerWriter writer = create();
        beginOutage();
        List<SimNode> restarted =
                List.of(member(writer, 0).node(), member(writer, 1).node());
        restarted.forEach(SimNode::kill);
        CompletableFuture<Long> interrupted = writer.append(ENTRY);
        restarted.forEach(SimNode::restart);
        world.runFor(Duration.ofSeconds(5));

        world.metadata().outage(false);

        afterReconnecting(interrupted);
    }

    /** The writer is not waiting when the outage ends, but its new connections need a lookup then (R65b). */
    @Test
    void waitsForMembersThatReachTheMetadataStoreLaterThanTheWriter() {
        List<ClusterBookie> bookies = keep(3);
        LedgerWriter writer = create();
        beginOutage();
        appendAcrossBreak(writer, 0, 0, 1, 2);
        bookies.forEach(bookie -> world.network().cutBoth(bookie.node().name(), SimWorld.METADATA));
        world.metadata().outage(false);
        world.runFor(PROMPTLY);

        CompletableFuture<Long> delayed = writer.append(ENTRY);
        world.runFor(Duration.ofSeconds(6));
        world.network().healAll();

        afterReconnecting(delayed);
    }

    @Test
    void waitsForStayingMembersAfterAnOverdueChangeHasSucceeded() {
        keep(4);
        LedgerWriter writer = create();
        member(writer, 0).node().kill();
        node.metaStore().stall(Duration.ofSeconds(2));
        world.await(writer.append(ENTRY));
        CompletableFuture<Long> interrupted = breakConnections(writer, 1, 2);
        world.runFor(Duration.ofSeconds(8));

        world.network().healAll();

        afterReconnecting(interrupted);
    }

    @Test
    void returnsToFormerMembersIfTheirReplacementsDiedDuringAMetadataOutage() {
        List<ClusterBookie> bookies = keep(5);
        LedgerWriter writer = create();
        beginOutage();
        bookies.stream()
                .filter(bookie -> !ensemble(writer).contains(bookie.id()))
                .forEach(spare -> spare.node().kill());
        CompletableFuture<Long> interrupted = breakConnections(writer, 0, 1);
        world.runFor(PROMPTLY);

        world.metadata().outage(false);
        world.network().healAll();

        afterReconnecting(interrupted);
    }

    @Test
    void retriesARecoveredMemberInsteadOfAlternatingBetweenHungBookies() {
        List<ClusterBookie> bookies = keep(4);
        LedgerWriter writer = create();
        beginOutage();
        bookies.stream()
                .filter(bookie -> !ensemble(writer).contains(bookie.id()))
                .forEach(spare -> spare.node().pause(HANG));
        member(writer, 1).node().pause(HANG);
        CompletableFuture<Long> interrupted = breakConnections(writer, 2);
        world.runFor(Duration.ofSeconds(7));

        world.metadata().outage(false);
        world.runFor(Duration.ofSeconds(4));
        world.network().healAll();

        afterReconnecting(interrupted);
    }

    @Test
    void replacesANeededMemberAsSoonAsAMetadataOutageEnds() {
        keep(4);
        LedgerWriter writer = create();
        beginOutage();
        CompletableFuture<Long> interrupted = breakConnections(writer, 0, 1);
        world.runFor(PROMPTLY);

        world.metadata().outage(false);

        promptly(interrupted);
    }

    @Test
    void failsALedgerWhoseMembersStayDownAfterAMetadataOutage() {
        keep(3);
        LedgerWriter writer = create();
        beginOutage();
        member(writer, 0).node().kill();
        member(writer, 1).node().kill();
        CompletableFuture<Long> stalled = writer.append(ENTRY);
        world.runFor(PROMPTLY);

        world.metadata().outage(false);

        assertThat(world.runUntil(stalled::isDone, Duration.ofSeconds(16))).isTrue();
        assertThatThrownBy(() -> world.await(stalled)).isInstanceOf(LedgerException.NotEnoughBookies.class);
    }

    @Test
    void failsALedgerWhoseMembersStayDownDuringAMetadataOutage() {
        keep(3);
        LedgerWriter writer = create();
        beginOutage();
        member(writer, 0).node().kill();
        member(writer, 1).node().kill();
        CompletableFuture<Long> stalled = writer.append(ENTRY);

        assertThat(world.runUntil(stalled::isDone, HANG)).isTrue();
        assertThatThrownBy(() -> world.await(stalled)).isInstanceOf(LedgerException.NotEnoughBookies.class);
    }

    @Test
    void takesABookieBackWhenAnotherFailsDuringAMetadataOutage() {
        ClientConfig config =
                ClientConfig.builder().addTimeout(Duration.ofSeconds(1)).build();
        SimNode host = cluster.newNode("impatient");
        LedgerClient impatient = world.await(LedgerClients.open(
                config, SimCluster.URI, host.metaStore(), host.transport(), host.loops("client", 1), host.entropy()));
        LedgerWriter writer =
                world.await(impatient.create(LedgerOptions.DEFAULT.withReplication(new Replication(3, 3, 2))));
        append(writer, 1);
        beginOutage();
        member(writer, 0).node().pause(Duration.ofMillis(1500));
        append(writer, 10);
        assertThat(world.await(writer.decisions())).contains("postponed");
        member(writer, 1).node().kill();

        append(writer, 3);
    }

    @Test
    void prefersAQuarantinedSpareToASilentMember() {
        keep(4);
        LedgerWriter writer = create();
        ClusterBookie spare = quarantine(writer, 0);
        member(writer, 1).node().pause(HANG);
        append(writer, 30);
        stop(member(writer, 2));
        append(writer, 1);

        assertThat(ensemble(writer)).contains(spare.id());
    }

    @Test
    void recoversWithAQuarantinedSpare() {
        keep(4);
        ClusterBookie spare = quarantine(create(), 0);
        LedgerWriter writer =
                world.await(client.create(LedgerOptions.DEFAULT.withReplication(new Replication(3, 3, 3))));
        assertThat(ensemble(writer)).doesNotContain(spare.id());
        promptly(writer.append(ENTRY));
        member(writer, 0).node().kill();

        LedgerReader recovered = world.await(client.openAndRecover(writer.ledger(), OpenOptions.DEFAULT));
        assertThat(recovered.metadata().lastFragment().bookies()).contains(spare.id());
        assertThat(world.await(recovered.readBytes(0, 0))).containsExactly(ENTRY);
    }

    @Test
    void endsQueriesWhenABookieTurnsOutToBeSilent() {
        LedgerWriter writer = createEmpty();
        LedgerReader reader = world.await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        world.runFor(PROMPTLY);
        member(writer, 0).node().pause(HANG);
        CompletableFuture<?> lac = reader.peekLastAddConfirmed();
        CompletableFuture<?> probe = reader.probe(0, false);
        world.runFor(Duration.ofSeconds(1));

        promptly(CompletableFuture.allOf(lac, probe));
    }

    @Test
    void waitsOnlyOnceForAHungBookie() {
        keep(3);
        List<LedgerWriter> writers = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            writers.add(create());
        }
        LedgerClient successor =
                world.await(cluster.connect(cluster.newNode("successor"))).ledgers();
        cluster.bookies().get(0).node().pause(HANG);

        CompletableFuture<LedgerReader> first =
                successor.openAndRecover(writers.remove(0).ledger(), OpenOptions.DEFAULT);
        world.runFor(Duration.ofSeconds(1));
        assertThat(first).isNotDone();
        promptly(first);

        // This outlasts the timeout of the first connections.
        for (LedgerWriter writer : writers) {
            LedgerReader open = promptly(successor.open(writer.ledger(), OpenOptions.DEFAULT));
            promptly(open.readLastAddConfirmed());
            assertThat(promptly(open.peekLastAddConfirmed())).isZero();
            assertThat(promptly(open.probe(1, false)).open()).isFalse();
            LedgerReader recovered = promptly(successor.openAndRecover(writer.ledger(), OpenOptions.DEFAULT));
            assertThat(promptly(recovered.readBytes(0, 0))).containsExactly(ENTRY);
            world.runFor(Duration.ofMillis(200));
        }
    }

    @Test
    void leavesAHungBookieOutOfNewEnsembles() {
        LedgerWriter writer = create();
        ClusterBookie hung = member(writer, 0);
        hung.node().pause(HANG);
        append(writer, 6);

        for (int i = 0; i < 10; i++) {
            assertThat(ensemble(create())).doesNotContain(hung.id());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void followsAnEmptyLedgerWithAHungBookie(int slot) {
        LedgerWriter writer = createEmpty();
        LedgerReader reader = world.await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        member(writer, slot).node().pause(HANG);
        CompletableFuture<List<byte[]>> delivered = reader.pollBytes(0, 1, HANG);
        world.runFor(Duration.ofMillis(500));

        append(writer, 3);

        assertThat(promptly(delivered)).containsExactly(ENTRY);
    }

    /** Starts a metadata outage, and waits until every process has noticed it. */
    private void beginOutage() {
        world.metadata().outage(true);
        world.runFor(world.metadata().sessionTimeout());
    }

    /** Makes the writer start a new fragment on the same bookies, and holds back the response to that write. */
    private void stallNewFragment(LedgerWriter writer) {
        ClusterBookie restarted = member(writer, 2);
        stop(restarted);
        append(writer, 2);
        restart(restarted);
        node.metaStore().stall(HANG);
        // The restarted bookie lacks entries, so the writer begins a new fragment.
        for (int i = 0; i < 200 && !world.await(writer.decisions()).contains("change from entry"); i++) {
            append(writer, 1);
        }
        assertThat(world.await(writer.decisions())).contains("change from entry");
    }

    /** Expects success within a connection's timeout and its longest backoff. */
    private void afterReconnecting(CompletableFuture<Long> append) {
        assertThat(world.runUntil(append::isDone, Duration.ofSeconds(8))).isTrue();
        world.await(append);
    }

    /** Appends four entries. The connections to {@code slots} break while the first one is in flight. */
    private void appendAcrossBreak(LedgerWriter writer, int breakSeconds, int... slots) {
        CompletableFuture<Long> interrupted = breakConnections(writer, slots);
        world.runFor(Duration.ofSeconds(breakSeconds));
        world.network().healAll();
        // A connection attempt that began during the break may have to time out first.
        world.runFor(Duration.ofMillis(breakSeconds == 0 ? 300 : 3500));
        promptly(interrupted);
        append(writer, 3);
    }

    /** Starts an append, and breaks the connections to {@code slots} while it is in flight. They stay cut. */
    private CompletableFuture<Long> breakConnections(LedgerWriter writer, int... slots) {
        for (int slot : slots) {
            world.network().cutBoth(node.name(), member(writer, slot).node().name());
        }
        CompletableFuture<Long> interrupted = writer.append(ENTRY);
        world.runFor(Duration.ofMillis(20));
        for (int slot : slots) {
            world.network().reset(node.name(), member(writer, slot).node().name());
        }
        return interrupted;
    }

    /** Pauses a member until an add has timed out. It is healthy afterwards. */
    private ClusterBookie quarantine(LedgerWriter writer, int slot) {
        ClusterBookie blamed = member(writer, slot);
        CompletableFuture<Long> interrupted = writer.append(ENTRY);
        blamed.node().pause(Duration.ofMillis(5500));
        world.runFor(Duration.ofSeconds(6));
        assertThat(interrupted).isCompleted();
        assertThat(world.await(writer.decisions())).contains("did not respond");
        append(writer, 1);
        return blamed;
    }

    private List<ClusterBookie> keep(int count) {
        cluster.bookies().stream().skip(count).forEach(this::stop);
        world.runFor(PROMPTLY);
        return cluster.bookies().subList(0, count);
    }

    private void stop(ClusterBookie bookie) {
        // As in a graceful shutdown, the registration ends before the connections do.
        bookie.node().metaStore().close();
        world.runFor(Duration.ofMillis(20));
        bookie.node().kill();
    }

    private void restart(ClusterBookie bookie) {
        bookie.node().restart();
        String registration = cluster.layout().root() + "/available/" + bookie.id();
        assertThat(world.runUntil(() -> world.metadata().node(registration) != null, HANG))
                .isTrue();
        world.runFor(PROMPTLY);
    }

    private LedgerWriter createEmpty() {
        return world.await(client.create(LedgerOptions.DEFAULT.withReplication(new Replication(3, 3, 2))));
    }

    private LedgerWriter create() {
        LedgerWriter writer = createEmpty();
        append(writer, 1);
        return writer;
    }

    private void append(LedgerWriter writer, int count) {
        for (int i = 0; i < count; i++) {
            promptly(writer.append(ENTRY));
            world.runFor(Duration.ofMillis(200));
        }
    }

    private <T> T promptly(CompletableFuture<T> result) {
        assertThat(world.runUntil(result::isDone, PROMPTLY))
                .as("completes promptly")
                .isTrue();
        return world.await(result);
    }

    private ClusterBookie member(LedgerWriter writer, int slot) {
        return cluster.bookie(ensemble(writer).get(slot));
    }

    private static List<BookieId> ensemble(LedgerWriter writer) {
        return writer.metadata().lastFragment().bookies();
    }
}
