package io.daybook.ledger.client;

import static io.daybook.ledger.client.ClientWorld.payload;
import static io.daybook.ledger.client.ClientWorld.texts;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests that a long-lived writer survives rolling restarts, lost connections, metadata outages and cancelled calls. */
final class ClusterTroubleTest {

    @Test
    void survivesRollingRestartWithoutSpareBookie() {
        ClientWorld cluster = new ClientWorld(31, 3);
        LedgerClient client = cluster.client("c");
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));

        for (String bookie : List.of("b1", "b2", "b3")) {
            cluster.kill(bookie);
            cluster.fill(writer, 5);
            // By now its session has expired.
            cluster.world.runFor(Duration.ofSeconds(15));
            cluster.restart(bookie);
            cluster.world.runFor(Duration.ofSeconds(1));
            cluster.fill(writer, 5);
        }

        assertThat(cluster.world.await(writer.close()).lastEntry()).isEqualTo(29);
        LedgerReader reader = cluster.world.await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        assertThat(texts(cluster.world.await(reader.read(0, 29)))).hasSize(30).endsWith("entry 29");
    }

    @Test
    void survivesOccasionalDisconnectsWithoutSpareBookie() {
        ClientWorld cluster = new ClientWorld(34, 3);
        LedgerClient client = cluster.client("c");
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));

        for (String bookie : List.of("b1", "b2", "b3")) {
            cluster.bookies.fake(bookie).resets = 1;
            cluster.fill(writer, 5);
            cluster.world.runFor(Duration.ofMinutes(1));
        }

        cluster.fill(writer, 5);
        // The third replica may arrive after the acknowledgement.
        cluster.world.runUntilIdle();
        for (String bookie : List.of("b1", "b2", "b3")) {
            assertThat(cluster.bookies.fake(bookie).ledger(writer.ledger().value()).entries)
                    .containsKey(19L);
        }
        assertThat(cluster.world.await(writer.close()).lastEntry()).isEqualTo(19);
    }

    @Test
    void takesLaggardBackOnlyWhenItHasCaughtUp() {
        ClientWorld cluster = new ClientWorld(35, 3);
        LedgerClient client = cluster.client(
                "c", ClientConfig.builder().bookieBudget(DataSize.kibibytes(64)).build());
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        FakeBookies.Fake laggard = cluster.bookies.fake("b3");
        laggard.latencyNanos = Duration.ofMinutes(30).toNanos();
        for (int i = 0; i < 200; i++) {
            cluster.world.await(writer.append(payload("x".repeat(1_000))));
        }

        assertThat(getsAddsLater(cluster, writer, laggard)).isFalse();
        cluster.world.runFor(Duration.ofMinutes(30));
        assertThat(getsAddsLater(cluster, writer, laggard)).isTrue();
    }

    @Test
    void continuesOnLaggardWhenAnotherBookieFails() {
        ClientWorld cluster = new ClientWorld(37, 3);
        LedgerClient client = cluster.client(
                "c", ClientConfig.builder().bookieBudget(DataSize.kibibytes(64)).build());
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        FakeBookies.Fake laggard = cluster.bookies.fake("b3");
        laggard.latencyNanos = Duration.ofSeconds(2).toNanos();
        for (int i = 0; i < 200; i++) {
            cluster.world.await(writer.append(payload("x".repeat(1_000))));
        }
        assertThat(cluster.world.await(writer.decisions())).contains("b3 is too far behind");

        cluster.bookies.fake("b2").silent = true;
        cluster.fill(writer, 3);

        assertThat(cluster.world.await(writer.close()).lastEntry()).isEqualTo(202);
    }

    @Test
    void takesBookieBackWhoseBacklogIsOnlyTheLoadOfOtherLedgers() {
        ClientWorld cluster = new ClientWorld(36, 3);
        LedgerWriter writer = cluster.world.await(cluster.client("c").create(LedgerOptions.DEFAULT));
        FakeBookies.Fake busy = cluster.bookies.fake("b3");
        busy.silent = true;
        busy.inFlightBytes = DataSize.mebibytes(8).bytes();
        busy.hasTimedOutAdds = true;
        cluster.fill(writer, 1);
        cluster.world.runFor(Duration.ofSeconds(10));
        busy.silent = false;

        assertThat(getsAddsLater(cluster, writer, busy)).isFalse();
        busy.hasTimedOutAdds = false;
        assertThat(getsAddsLater(cluster, writer, busy)).isTrue();
    }

    /** Waits for longer than a quarantine, appends an entry, and returns whether it was sent to {@code bookie}. */
    private static boolean getsAddsLater(ClientWorld cluster, LedgerWriter writer, FakeBookies.Fake bookie) {
        cluster.world.runFor(Duration.ofMinutes(10));
        int groups = bookie.groups;
        cluster.fill(writer, 1);
        return bookie.groups > groups;
    }

    @Test
    void survivesBookieFailureDuringMetadataOutage() {
        ClientWorld cluster = new ClientWorld(32, 4);
        LedgerClient client = cluster.client("c");
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        cluster.fill(writer, 5);
        BookieId victim = writer.metadata().lastFragment().bookies().get(1);

        cluster.world.metadata().outage(true);
        cluster.bookies.fake(victim).down = true;
        CompletableFuture<Long> append = writer.append(payload("entry 5"));
        cluster.world.runFor(Duration.ofMinutes(1));

        assertThat(append).isCompletedWithValue(5L);
        cluster.world.metadata().outage(false);
        cluster.world.runFor(Duration.ofMinutes(1));
        cluster.fill(writer, 5);
        // The ack quorum may respond before the add to the victim fails.
        cluster.world.runFor(Duration.ofMillis(100));
        assertThat(writer.metadata().lastFragment().bookies()).doesNotContain(victim);
        assertThat(cluster.world.await(writer.close()).lastEntry()).isEqualTo(10);
    }

    @Test
    void allowsCloseAfterCancelledClose() {
        ClientWorld cluster = new ClientWorld(33, 3);
        LedgerClient client = cluster.client("c");
        LedgerWriter writer = cluster.world.await(client.create(LedgerOptions.DEFAULT));
        cluster.fill(writer, 1);

        writer.close().cancel(false);

        assertThat(cluster.world.await(writer.close()).lastEntry()).isZero();
    }
}
