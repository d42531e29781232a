package io.daybook.ledger.read;

import static io.daybook.ledger.client.ClientWorld.payload;
import static io.daybook.ledger.client.ClientWorld.texts;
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
import io.daybook.ledger.client.ClientWorld;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests reading open, closed and damaged ledgers from fake bookies. */
final class QuorumReaderTest {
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

    @Test
    void tailsALedgerToItsEndAndSeesTheLastEntryWithoutAnotherAppend() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        LedgerReader reader = await(cluster.client("r").open(writer.ledger(), OpenOptions.DEFAULT));
        var first = reader.poll(0, Duration.ofSeconds(30));
        cluster.world.runFor(Duration.ofMillis(100));
        assertThat(first).isNotDone();

        long before = cluster.world.now();
        cluster.fill(writer, 1);
        LedgerReader.Poll poll = await(first);

        assertThat(poll.lastAddConfirmed()).isZero();
        assertThat(cluster.world.now() - before).isLessThan(Duration.ofMillis(2).toNanos());
        if (poll.entry() != null) {
            poll.entry().close();
        }
        var end = reader.poll(1, Duration.ofSeconds(30));
        cluster.world.runFor(Duration.ofMillis(50));
        await(writer.close());
        assertThat(await(end)).isEqualTo(new LedgerReader.Poll(0, true, null));
    }

    @Test
    void timesOutIdlePollWithFewRequests() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 1);
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        cluster.world.runUntilIdle();
        cluster.bookies.fakes.values().forEach(fake -> fake.ledgers.values().forEach(ledger -> ledger.fenced = true));
        cluster.bookies.fakes.values().forEach(fake -> fake.polls = 0);

        var poll = await(reader.poll(1, Duration.ofSeconds(10)));

        assertThat(poll.closed()).isFalse();
        assertThat(cluster.bookies.fakes.values().stream()
                        .mapToInt(fake -> fake.polls)
                        .sum())
                .isLessThan(60);
    }

    @Test
    void rarelyReadsMetadataWhenBookiesDoNotKnowPolledLedger() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        cluster.world.runUntilIdle();
        cluster.bookies.fakes.values().forEach(fake -> fake.ledgers.clear());
        long before = ClientWorld.metadataReads(client);

        var poll = await(reader.poll(0, Duration.ofSeconds(10)));

        assertThat(poll.closed()).isFalse();
        assertThat(ClientWorld.metadataReads(client) - before).isLessThan(5);
    }

    @Test
    void failsPollsOfDeletedLedgerImmediately() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 1);
        LedgerReader reader = await(cluster.client("r").open(writer.ledger(), OpenOptions.DEFAULT));
        var waiting = reader.poll(1, Duration.ofMinutes(5));
        cluster.bookies.fakes.values().forEach(fake -> fake.down = true);
        await(client.deleteUnrecoverable(writer.ledger(), OpenOptions.DEFAULT));
        assertThatThrownBy(() -> await(waiting)).isInstanceOf(LedgerException.NoSuchLedger.class);
        long before = cluster.world.now();

        assertThatThrownBy(() -> await(reader.poll(1, Duration.ofMinutes(5))))
                .isInstanceOf(LedgerException.NoSuchLedger.class);

        assertThat(cluster.world.now() - before)
                .isLessThan(Duration.ofSeconds(1).toNanos());
    }

    @Test
    void peeksAtTheLacThroughOneBookieIfNoQuorumResponds() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 10);
        cluster.world.runUntilIdle();
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        assertThat(await(reader.peekLastAddConfirmed())).as("nothing is above").isEqualTo(9);
        cluster.fill(writer, 5);
        cluster.world.runUntilIdle();
        List<BookieId> members = writer.metadata().lastFragment().bookies();
        members.subList(0, 2).forEach(member -> cluster.bookies.fake(member).silent = true);

        assertThatThrownBy(() -> await(reader.readLastAddConfirmed())).isInstanceOf(LedgerException.ReadFailed.class);
        assertThat(await(reader.peekLastAddConfirmed())).isEqualTo(14);
        cluster.bookies.fake(members.get(2)).silent = true;
        assertThatThrownBy(() -> await(reader.peekLastAddConfirmed())).isInstanceOf(LedgerException.ReadFailed.class);
    }

    @Test
    void reportsCorruptCopyAsDamageNotAbsence() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 10);
        await(writer.close());
        cluster.world.runUntilIdle();
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        List<BookieId> members = writer.metadata().lastFragment().bookies();
        members.forEach(
                member -> cluster.bookies.fake(member).damage(writer.ledger().value(), 4));

        assertThatThrownBy(() -> await(reader.read(4, 4)))
                .isInstanceOf(LedgerException.DataLost.class)
                .hasMessageContaining("0 without it, 3 with a damaged copy")
                .hasMessageContaining(members.get(0).value());
        assertThat(client.metrics().read().toString())
                .contains(
                        "daybook.client.read.damaged, tags=[], value=3]",
                        "daybook.client.read.lost, tags=[], value=1]");
    }

    @Test
    void reportsNoLossWhileTheMetadataCannotBeRefreshed() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 10);
        await(writer.close());
        cluster.world.runUntilIdle();
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        writer.metadata()
                .lastFragment()
                .bookies()
                .forEach(member ->
                        cluster.bookies.fake(member).forget(writer.ledger().value(), 4));

        cluster.world.metadata().outage(true);
        assertThatThrownBy(() -> await(reader.read(0, 9))).isInstanceOf(LedgerException.ReadFailed.class);
        cluster.world.metadata().outage(false);
        assertThatThrownBy(() -> await(reader.read(0, 9))).isInstanceOf(LedgerException.DataLost.class);
    }

    @Test
    void reportsLossOnlyIfNoBookieHasAValidCopy() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT);
        cluster.fill(writer, 10);
        await(writer.close());
        cluster.world.runUntilIdle();
        long ledger = writer.ledger().value();
        List<BookieId> members = writer.metadata().lastFragment().bookies();
        cluster.bookies.fake(members.get(0)).damage(ledger, 4);
        cluster.bookies.fake(members.get(1)).forget(ledger, 4);
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        assertThat(texts(await(reader.read(0, 9)))).hasSize(10).contains("entry 4");

        cluster.bookies.fake(members.get(2)).down = true;
        assertThatThrownBy(() -> await(reader.read(0, 9))).isInstanceOf(LedgerException.ReadFailed.class);
        cluster.bookies.fake(members.get(2)).down = false;
        cluster.bookies.fake(members.get(2)).forget(ledger, 4);
        assertThatThrownBy(() -> await(reader.read(0, 9))).isInstanceOf(LedgerException.DataLost.class);
        cluster.world.runUntilIdle();
        assertThat(await(client.repairHints(writer.ledger())))
                .as("whom to look for it")
                .hasSize(3);
        assertThat(client.metrics().read().toString()).contains("daybook.client.read.lost, tags=[], value=1]");
    }

    @Test
    void asksASecondBookieWhenTheFirstIsSlow() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT.withReplication(new Replication(2, 2, 2)));
        cluster.fill(writer, 1);
        await(writer.close());
        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));
        List<BookieId> members = writer.metadata().lastFragment().bookies();
        cluster.bookies.fake(members.get((int) (writer.ledger().value() % 2))).silent = true;

        long before = cluster.world.now();
        assertThat(texts(await(reader.read(0, 0)))).containsExactly("entry 0");

        assertThat(cluster.world.now() - before)
                .isLessThan(Duration.ofMillis(400).toNanos());
    }

    @Test
    void readsBeyondTheConfirmedEntryOnlyWhenAskedTo() {
        LedgerWriter writer = writer(LedgerOptions.DEFAULT.withReplication(new Replication(2, 2, 2)));
        cluster.fill(writer, 3);
        List<BookieId> members = writer.metadata().lastFragment().bookies();
        cluster.bookies.fake(members.get(1)).silent = true;
        writer.append(payload("hanging"));
        cluster.world.runFor(Duration.ofMillis(10));
        cluster.bookies.fake(members.get(1)).silent = false;

        LedgerReader reader = await(client.open(writer.ledger(), OpenOptions.DEFAULT));

        assertThat(reader.lastAddConfirmed()).isEqualTo(2);
        assertThatThrownBy(() -> await(reader.read(0, 3))).isInstanceOf(LedgerException.NoSuchEntry.class);
        assertThat(texts(await(reader.readUnconfirmed(0, 3)))).hasSize(4).endsWith("hanging");
        assertThat(texts(await(reader.readUnconfirmed(0, 9)))).hasSize(4).endsWith("hanging");
        assertThatThrownBy(() -> await(reader.readUnconfirmed(8, 9))).isInstanceOf(LedgerException.NoSuchEntry.class);
        assertThat(reader.lastAddConfirmed()).isEqualTo(2);
    }
}
