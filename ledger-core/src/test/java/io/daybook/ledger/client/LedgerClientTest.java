package io.daybook.ledger.client;

import static io.daybook.ledger.client.ClientWorld.payload;
import static io.daybook.ledger.client.ClientWorld.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.CloseReason;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Password;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.BookieServiceInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the whole ledger client with simulated loops and metadata, and fake bookies. */
final class LedgerClientTest {
    private final ClientWorld cluster = new ClientWorld(7, 4);
    private final LedgerClient client = cluster.client("c");

    @AfterEach
    void closeClient() {
        client.close();
        cluster.world.runFor(Duration.ofMinutes(1));
    }

    private LedgerWriter writer(LedgerOptions options) {
        return cluster.world.await(client.create(options));
    }

    private <T> T await(CompletableFuture<T> future) {
        return cluster.world.await(future);
    }

    @ParameterizedTest
    @EnumSource
    void readsBackEntriesOfClosedLedger(DigestType digest) {
        LedgerWriter writer =
                writer(LedgerOptions.DEFAULT.withDigestType(digest).withPassword(Password.of("x")));
        cluster.fill(writer, 100);
        var closed = await(writer.close());

        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT.withPassword(Password.of("x"))));

        assertThat(closed.lastEntry()).isEqualTo(99);
        assertThat(closed.length()).isEqualTo(writer.length()).isEqualTo(90 * 8 + 10 * 7);
        assertThat(reader.closed()).isTrue();
        assertThat(texts(await(reader.read(0, 99))))
                .hasSize(100)
                .startsWith("entry 0")
                .endsWith("entry 99");
        assertThat(texts(await(reader.readBatch(42, 3, 1 << 20)))).containsExactly("entry 42", "entry 43", "entry 44");
        assertThatThrownBy(() -> await(reader.read(99, 100))).isInstanceOf(LedgerException.NoSuchEntry.class);
    }

    @ParameterizedTest
    @CsvSource({"3,3,2", "4,2,2", "4,3,2", "1,1,1", "2,2,1", "4,3,3"})
    void readsBackWithEveryReplication(int ensemble, int writeQuorum, int ackQuorum) {
        LedgerWriter writer =
                writer(LedgerOptions.DEFAULT.withReplication(new Replication(ensemble, writeQuorum, ackQuorum)));
        cluster.fill(writer, 50);
        await(writer.close());

        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));

        assertThat(texts(await(reader.read(10, 49)))).hasSize(40).startsWith("entry 10");
        assertThat(texts(await(reader.readBatch(0, 1000, 40))))
                .hasSizeBetween(1, 6)
                .startsWith("entry 0");
    }

    @Test
    void assignsIdsInCallOrderFromAnyThread() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        List<Long> ids = new ArrayList<>();

        for (int i = 0; i < 10; i++) {
            writer.append(payload("outside " + i)).thenAccept(ids::add);
        }
        assertThat(writer.lastAddPushed()).isEqualTo(9);
        writer.loop().execute(() -> writer.append(payload("inside")).thenAccept(ids::add));
        cluster.world.runFor(Duration.ofSeconds(1));

        assertThat(ids).containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L, 10L);
    }

    @Test
    void replacesABookieThatDies() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 10);
        BookieId victim = writer.metadata().lastFragment().bookies().get(0);

        cluster.kill(victim.value());
        cluster.fill(writer, 10);
        var closed = await(writer.close());

        assertThat(closed.fragments()).hasSize(2);
        assertThat(closed.fragments().get(1).firstEntry()).isEqualTo(10);
        assertThat(closed.fragments().get(1).bookies()).doesNotContain(victim).doesNotHaveDuplicates();
        assertThat(await(writer.decisions())).contains("change from entry 10").contains("closed at entry 19");
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        assertThat(texts(await(reader.read(0, 19)))).hasSize(20).endsWith("entry 19");
    }

    @Test
    void continuesDegradedWithoutASpareAndRecordsMissingCopies() {
        ClientWorld small = new ClientWorld(8, 3);
        LedgerClient its = small.client("c");
        LedgerWriter writer = small.world.await(its.create(LedgerOptions.DEFAULT));
        small.world.await(writer.append(payload("first")));
        BookieId victim = writer.metadata().lastFragment().bookies().get(1);

        small.kill(victim.value());
        for (int i = 0; i < 5; i++) {
            small.world.await(writer.append(payload("more")));
        }
        var closed = small.world.await(writer.close());

        assertThat(closed.fragments()).hasSize(1);
        assertThat(closed.lastEntry()).isEqualTo(5);
        assertThat(small.world.await(writer.repairHints())).containsExactly(new RepairHint(0, 1, victim, 1, 5));
        assertThat(small.world.await(its.repairHints(writer.ledger())))
                .containsExactly(new RepairHint(0, 1, victim, 1, 5));
        small.world.await(its.delete(writer.ledger(), OpenOptions.DEFAULT));
        assertThat(small.world.await(its.repairHints(writer.ledger()))).isEmpty();
    }

    @Test
    void failsWhenTooFewBookiesAreLeftAndNamesThem() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 1);
        BookieId survivor = writer.metadata().lastFragment().bookies().get(2);
        for (String bookie : List.of("b1", "b2", "b3", "b4")) {
            if (!bookie.equals(survivor.value())) {
                cluster.kill(bookie);
            }
        }

        var append = writer.append(payload("lost?"));

        assertThatThrownBy(() -> await(append)).isInstanceOfSatisfying(LedgerException.NotEnoughBookies.class, e -> {
            assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN);
            assertThat(e).hasMessageContaining("is down").hasMessageContaining("found 0 of 2");
        });
        assertThatThrownBy(() -> await(writer.append(payload("later"))))
                .isInstanceOfSatisfying(
                        LedgerException.NotEnoughBookies.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        assertThat(await(writer.ended())).isInstanceOf(LedgerException.NotEnoughBookies.class);
    }

    /** Returns a client whose writers have a window of four entries. */
    private LedgerClient smallWindowClient() {
        ClientConfig config = new ClientConfig(
                Duration.ofSeconds(5),
                Duration.ofSeconds(5),
                4,
                ClientConfig.DEFAULT.windowSize(),
                ClientConfig.DEFAULT.bookieBudget(),
                ClientConfig.DEFAULT.readAhead(),
                Duration.ofMillis(200),
                Duration.ofSeconds(30),
                32,
                ClientConfig.DEFAULT.frameSizeMax(),
                ClientConfig.Wire.V2);
        return cluster.client("narrow", config);
    }

    @Test
    void acceptsOneAppendPerAcknowledgementWhenWindowIsFull() {
        LedgerWriter writer = await(smallWindowClient().create(LedgerOptions.DEFAULT));
        List<Long> acknowledged = new ArrayList<>();
        List<Throwable> refused = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            // This fills the window.
            appendAnotherForEach(writer, acknowledged, refused);
        }

        cluster.world.runUntil(() -> acknowledged.size() >= 100 || !refused.isEmpty(), Duration.ofSeconds(30));

        assertThat(refused).isEmpty();
        assertThat(acknowledged).startsWith(0L, 1L, 2L, 3L, 4L, 5L).isSorted();
        await(writer.close());
    }

    private static void appendAnotherForEach(LedgerWriter writer, List<Long> acknowledged, List<Throwable> refused) {
        writer.append(payload("x")).whenComplete((entry, failure) -> {
            if (failure != null) {
                refused.add(failure);
            } else {
                acknowledged.add(entry);
                if (acknowledged.size() < 100) {
                    appendAnotherForEach(writer, acknowledged, refused);
                }
            }
        });
    }

    @Test
    void refusesEntriesAboveABookiesAdvertisedLimitEvenIfItChanges() {
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT));
        int before = client.payloadBytesMax();
        await(writer.append(payload("x".repeat(100_000))));

        cluster.register("b2", Map.of(BookieServiceInfo.FRAME_SIZE_MAX, "65536"));
        cluster.world.runFor(Duration.ofSeconds(1));
        assertThatThrownBy(() -> await(writer.append(payload("x".repeat(100_000)))))
                .isInstanceOf(LedgerException.TooLarge.class)
                .hasMessageContaining("100000 bytes")
                .hasMessageContaining("65280")
                .hasMessageContaining("b2");
        assertThat(await(writer.append(payload("x".repeat(client.payloadBytesMax())))))
                .isEqualTo(1);

        cluster.register("b2", Map.of());
        cluster.world.runFor(Duration.ofSeconds(1));
        assertThat(client.payloadBytesMax()).isEqualTo(before);
        assertThat(await(writer.append(payload("x".repeat(100_000))))).isEqualTo(2);
        assertThat(writer.metadata().fragments()).hasSize(1);
    }

    @Test
    void endsWriterAndLowersLimitWhenBookKeeperRejectsEntrySize() {
        for (int i = 1; i <= 4; i++) {
            cluster.bookies.fake("b" + i).disconnectAboveBytes = 1 << 20;
        }
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT));
        await(writer.append(payload("x".repeat(1_000_000))));

        var large = writer.append(payload("x".repeat(2_000_000)));

        assertThatThrownBy(() -> await(large))
                .isInstanceOf(LedgerException.TooLarge.class)
                .hasMessageContaining("nettyMaxFrameSizeBytes");
        assertThat(writer.metadata().fragments().size()).isLessThanOrEqualTo(2);
        LedgerWriter next = await(client.create(LedgerOptions.DEFAULT));
        assertThatThrownBy(() -> await(next.append(payload("x".repeat(2_000_000)))))
                .isInstanceOf(LedgerException.TooLarge.class);
        assertThat(await(next.append(payload("x".repeat(1_000_000))))).isZero();
    }

    @Test
    void doesNotReportTooLargeAfterSimultaneousDisconnects() {
        for (int i = 1; i <= 4; i++) {
            cluster.bookies.fake("b" + i).resets = 1;
        }
        int before = client.payloadBytesMax();
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT));

        assertThat(await(writer.append(payload("x".repeat(100_000))))).isZero();
        assertThat(await(writer.append(payload("x".repeat(200_000))))).isEqualTo(1);
        assertThat(client.payloadBytesMax()).isEqualTo(before);
        assertThat(writer.metadata().fragments()).hasSize(1);
    }

    @Test
    void replacesBookiesKilledDuringLargeAdd() {
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT));
        List<BookieId> members = writer.metadata().lastFragment().bookies();
        for (BookieId killed : members.subList(0, 2)) {
            cluster.bookies.fake(killed).resets = 1;
        }

        var large = writer.append(payload("x".repeat(100_000)));
        cluster.world.runFor(Duration.ofMillis(10));
        members.subList(0, 2).forEach(killed -> cluster.kill(killed.toString()));

        assertThat(await(large)).isZero();
        // There is one spare bookie. It replaces whichever of the two killed bookies fails first.
        List<BookieId> after = writer.metadata().lastFragment().bookies();
        assertThat(after).filteredOn(bookie -> !members.contains(bookie)).hasSize(1);
        assertThat(after.get(2)).isEqualTo(members.get(2));
    }

    @Test
    void refusesOversizedEntriesAndWindowOverflowWithoutSending() {
        LedgerClient its = smallWindowClient();
        LedgerWriter writer = await(its.create(LedgerOptions.DEFAULT));
        int[] reported = new int[1];
        writer.onWritable(() -> reported[0]++);

        List<CompletableFuture<Long>> appends = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            appends.add(writer.append(payload("x")));
        }
        var large = writer.append(payload("x".repeat(its.payloadBytesMax() + 1)));

        assertThat(writer.writable()).isFalse();
        assertThatThrownBy(() -> await(large))
                .isInstanceOfSatisfying(
                        LedgerException.TooLarge.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        assertThatThrownBy(() -> await(appends.get(5)))
                .isInstanceOfSatisfying(
                        LedgerException.WindowFull.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        assertThat(await(appends.get(3))).isEqualTo(3);
        cluster.world.runUntilIdle();
        assertThat(reported[0]).isEqualTo(1);
        assertThat(writer.writable()).isTrue();
        assertThat(await(writer.append(payload("y")))).isEqualTo(4);
    }

    @Test
    void leavesNoHoleWithStopOnRefusal() {
        LedgerWriter writer = await(smallWindowClient().create(LedgerOptions.DEFAULT.withStopOnRefusal(true)));
        List<CompletableFuture<Long>> appends = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            appends.add(writer.append(payload("x")));
        }

        assertThatThrownBy(() -> await(appends.get(4))).isInstanceOf(LedgerException.WindowFull.class);
        assertThat(await(appends.get(3))).isEqualTo(3);
        assertThatThrownBy(() -> await(writer.append(payload("later"))))
                .isInstanceOf(LedgerException.HandleClosed.class)
                .hasMessageContaining("an earlier append was refused");
        assertThat(await(writer.close()).lastEntry()).isEqualTo(3);
    }

    @Test
    void recoversTheLedgerOfALiveWriter() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 20);
        LedgerClient other = cluster.client("other");

        LedgerReader reader = await(other.openAndRecover(writer.ledger(), OpenOptions.DEFAULT));
        var late = writer.append(payload("too late"));

        assertThat(reader.closed()).isTrue();
        assertThat(reader.lastAddConfirmed()).isEqualTo(19);
        assertThat(reader.decisions()).contains("certainly absent");
        assertThat(texts(await(reader.read(0, 19)))).hasSize(20);
        assertThatThrownBy(() -> await(late))
                .isInstanceOfSatisfying(
                        LedgerException.Fenced.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
        assertThatThrownBy(() -> await(writer.close())).isInstanceOf(LedgerException.Fenced.class);
    }

    @Test
    void storesCloseReasonBesideCustomMetadata() {
        LedgerOptions options = LedgerOptions.DEFAULT.withCustom(java.util.Map.of("k", new byte[] {1}));
        LedgerWriter clean = writer(options);
        LedgerWriter left = writer(options);
        cluster.fill(clean, 2);
        cluster.fill(left, 2);
        assertThat(left.metadata().closeReason()).isNull();

        await(clean.close());
        await(cluster.client("other").openAndRecover(left.ledger(), OpenOptions.DEFAULT));

        for (LedgerWriter writer : List.of(clean, left)) {
            var record = await(client.metadata(writer.ledger()));
            assertThat(record.closeReason()).isEqualTo(writer == clean ? CloseReason.CLEAN : CloseReason.RECOVERED);
            assertThat(record.custom()).containsOnlyKeys("k", CloseReason.KEY);
        }
    }

    @Test
    void touchesNoLedgerOfAnotherClusterAtTheSameUri() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 3);
        Runnable restore = cluster.world.metadata().lose();
        cluster.world.runFor(Duration.ofSeconds(1));
        cluster.initialise();
        cluster.register("b1");
        cluster.register("b2");
        cluster.register("b3");
        LedgerClient its = cluster.client("of the new cluster");
        LedgerId same = await(its.create(LedgerOptions.DEFAULT)).ledger();
        assertThat(same).as("ids begin anew").isEqualTo(writer.ledger());
        long changes = cluster.world.metadata().changes();

        List<CompletableFuture<?>> calls = List.of(
                client.create(LedgerOptions.DEFAULT),
                client.open(same, OpenOptions.DEFAULT),
                client.openAndRecover(same, OpenOptions.DEFAULT),
                client.delete(same, OpenOptions.DEFAULT),
                client.metadata(same),
                client.list(),
                writer.close());

        for (CompletableFuture<?> call : calls) {
            assertThatThrownBy(() -> await(call)).hasMessageContaining("there is another cluster at zk+");
        }
        assertThat(cluster.world.metadata().changes()).isEqualTo(changes);
        its.close();
        restore.run();
        cluster.world.runFor(Duration.ofSeconds(20));
        assertThat(await(client.metadata(same)).state()).isEqualTo(LedgerState.OPEN);
    }

    @Test
    void recoversWithOneBookieDownAndNoSpare() {
        ClientWorld small = new ClientWorld(9, 3);
        LedgerClient its = small.client("c");
        LedgerWriter writer = small.world.await(its.create(LedgerOptions.DEFAULT));
        for (int i = 0; i < 5; i++) {
            small.world.await(writer.append(payload("entry " + i)));
        }
        small.kill(writer.metadata().lastFragment().bookies().get(2).value());

        LedgerReader reader =
                small.world.await(small.client("other").openAndRecover(writer.ledger(), OpenOptions.DEFAULT));

        assertThat(reader.lastAddConfirmed()).isEqualTo(4);
        assertThat(texts(small.world.await(reader.read(0, 4)))).hasSize(5);
    }

    @Test
    void forcesABookieWithoutDurableFencesBeforeTrustingAnAbsence() {
        for (String name : List.of("s1", "s2", "s3")) {
            cluster.register(name, "");
        }
        for (String name : List.of("b2", "b3", "b4")) {
            cluster.kill(name);
        }
        // Let their sessions expire.
        cluster.world.runFor(Duration.ofMinutes(1));
        LedgerWriter writer = writer(LedgerOptions.DEFAULT.withReplication(new Replication(4, 4, 2)));
        cluster.fill(writer, 3);

        LedgerReader reader = await(cluster.client("other").openAndRecover(writer.ledger(), OpenOptions.DEFAULT));

        assertThat(reader.lastAddConfirmed()).isEqualTo(2);
        assertThat(cluster.bookies.fake("s1").forces).isEqualTo(1);
        assertThat(cluster.bookies.fake("b1").forces).isZero();
    }

    @Test
    void ignoresAbsenceIfBookieCrashesBeforeSyncingFence() {
        for (String name : List.of("s1", "s2", "s3")) {
            cluster.register(name, "");
        }
        for (String name : List.of("b1", "b2", "b3", "b4")) {
            cluster.kill(name);
        }
        // Let their sessions expire.
        cluster.world.runFor(Duration.ofMinutes(1));
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 3);
        List<String> stock = List.of("s1", "s2", "s3");
        stock.forEach(name -> cluster.bookies.fake(name).crashesAfterAbsent = Integer.MAX_VALUE);

        LedgerClient other = cluster.client("other");

        assertThatThrownBy(() -> await(other.openAndRecover(writer.ledger(), OpenOptions.DEFAULT)))
                .isInstanceOf(LedgerException.RecoveryUndecided.class);
        stock.forEach(name -> cluster.bookies.fake(name).crashesAfterAbsent = 0);
        LedgerReader reader = await(other.openAndRecover(writer.ledger(), OpenOptions.DEFAULT));

        assertThat(reader.lastAddConfirmed()).isEqualTo(2);
        long ledger = writer.ledger().value();
        assertThat(stock.stream()
                        .filter(name -> cluster.bookies.fake(name).ledger(ledger).fenced)
                        .count())
                .as("bookies that are still fenced; two of three deny the writer an ack quorum")
                .isGreaterThanOrEqualTo(2);
    }

    @Test
    void rejectsCallsAfterClose() {
        client.close();

        assertThatThrownBy(() -> await(client.create(LedgerOptions.DEFAULT)))
                .isInstanceOf(LedgerException.HandleClosed.class);
    }

    @Test
    void concurrentRecoveriesAgree() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 20);
        List<CompletableFuture<LedgerReader>> all = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            all.add(cluster.client("r" + i).openAndRecover(writer.ledger(), OpenOptions.DEFAULT));
        }

        List<Long> ends = new ArrayList<>();
        all.forEach(one -> ends.add(await(one).lastAddConfirmed()));

        assertThat(ends).containsOnly(19L).hasSize(4);
    }

    @Test
    void deleteStopsWriterAndIsIdempotent() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 3);

        await(client.delete(writer.ledger(), OpenOptions.DEFAULT));
        await(client.delete(writer.ledger(), OpenOptions.DEFAULT));

        assertThatThrownBy(() -> await(writer.append(payload("x")))).isInstanceOf(LedgerException.Fenced.class);
        assertThatThrownBy(() -> await(client.open(writer.ledger(), OpenOptions.DEFAULT)))
                .isInstanceOf(LedgerException.NoSuchLedger.class);
        assertThat(await(client.list())).doesNotContain(writer.ledger());
    }

    @Test
    void deletesUnrecoverableLedgerOnlyOnRequest() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 3);
        for (BookieId bookie : writer.metadata().lastFragment().bookies()) {
            cluster.kill(bookie.value());
        }

        assertThatThrownBy(() -> await(client.delete(writer.ledger(), OpenOptions.DEFAULT)))
                .isInstanceOf(LedgerException.RecoveryUndecided.class);
        assertThat(await(client.list())).contains(writer.ledger());

        await(client.deleteUnrecoverable(writer.ledger(), OpenOptions.DEFAULT));
        assertThat(await(client.list())).doesNotContain(writer.ledger());
    }

    @Test
    void listsLedgersAndReturnsTheirMetadata() {
        LedgerId one = writer(LedgerOptions.DEFAULT.withCustom(java.util.Map.of("k", new byte[] {1})))
                .ledger();
        LedgerId two = writer(LedgerOptions.DEFAULT).ledger();

        assertThat(await(client.list())).containsExactly(one, two);
        assertThat(await(client.metadata(one)).custom()).containsOnlyKeys("k");
        assertThatThrownBy(() -> await(client.metadata(new LedgerId(12345))))
                .isInstanceOf(LedgerException.NoSuchLedger.class);
    }

    @Test
    void requiresTheLedgersPassword() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT.withPassword(Password.of("right")));

        for (var attempt : List.of(
                client.open(writer.ledger(), OpenOptions.DEFAULT),
                client.openAndRecover(writer.ledger(), OpenOptions.DEFAULT.withPassword(Password.of("wrong"))),
                client.delete(writer.ledger(), OpenOptions.DEFAULT))) {
            assertThatThrownBy(() -> await(attempt)).isInstanceOf(LedgerException.Unauthorized.class);
        }
    }

    @Test
    void explainsWhyThereAreNotEnoughBookies() {
        var create = client.create(LedgerOptions.DEFAULT.withReplication(new Replication(5, 3, 2)));

        assertThatThrownBy(() -> await(create))
                .isInstanceOf(LedgerException.NotEnoughBookies.class)
                .hasMessageContaining("5/3/2")
                .hasMessageContaining("found 4 of 5");
    }

    @Test
    void closingTheClientEndsItsWritersAndReaders() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        var poll = reader.poll(0, Duration.ofMinutes(1));
        cluster.world.runFor(Duration.ofMillis(5));

        client.close();

        assertThatThrownBy(() -> await(poll)).isInstanceOf(LedgerException.HandleClosed.class);
        assertThat(await(writer.ended())).isNull();
        assertThatThrownBy(() -> await(writer.append(payload("x")))).isInstanceOf(LedgerException.HandleClosed.class);
    }

    @Test
    void replacesUnregisteredBookieWhileIdle() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 2);
        BookieId victim = writer.metadata().lastFragment().bookies().get(2);

        cluster.kill(victim.value());
        cluster.world.runFor(Duration.ofMinutes(2));

        assertThat(writer.metadata().lastFragment().bookies()).doesNotContain(victim);
        assertThat(writer.metadata().lastFragment().firstEntry()).isEqualTo(2);
    }
}
