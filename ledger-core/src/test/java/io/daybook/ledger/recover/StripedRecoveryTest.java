package io.daybook.ledger.recover;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.protocol.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Recoveries of striped ledgers whose failed bookies cannot be replaced (R52a). */
final class StripedRecoveryTest {

    private static final int FIRST = 5;
    private static final int ENTRIES = 64;

    private RecoveryHarness r = new RecoveryHarness();
    private final Set<Copy> stored = new HashSet<>();

    private record Copy(BookieId bookie, long entry) {}

    @ParameterizedTest
    @CsvSource({
        "3/2/2, b0",
        "3/2/2, b1",
        "3/2/2, b2",
        "4/3/2, b1 b2",
        "4/3/3, b3",
        "6/2/2, b0 b3 b4",
        "4/2/2, b0 b2",
        "5/3/3, b1 b3"
    })
    void storesEachEntryOnAnAckQuorumOfItsFragment(String quorums, String failed) {
        Replication replication = Replication.parse(quorums);
        for (int seed = 0; seed < 20; seed++) {
            r = new RecoveryHarness();
            stored.clear();

            recover(replication, failed, ENTRIES, seed);

            LedgerMetadata closed = r.lastWrite();
            assertThat(r.failure).as("seed %d", seed).isNull();
            assertThat(closed.lastEntry()).isEqualTo(ENTRIES - 1);
            assertThat(closed.fragmentOf(FIRST - 1)).isEqualTo(r.writes.get(0).lastFragment());
            LongStream.range(FIRST, ENTRIES)
                    .forEach(entry -> assertThat(writeSet(closed, entry))
                            .filteredOn(bookie -> stored.contains(new Copy(bookie, entry)))
                            .hasSizeGreaterThanOrEqualTo(replication.ackQuorum()));
            assertThat(r.adds)
                    .as("a change does not resend all entries")
                    .hasSizeLessThan(3 * ENTRIES * replication.writeQuorum());
        }
    }

    @Test
    void usesTheBookiesThatThePlacementPolicyChooses() {
        r.misplaced.add(new BookieId("b1"));

        recover(Replication.parse("4/2/2"), "b0", ENTRIES, 0);

        assertThat(writeSet(r.lastWrite(), ENTRIES - 1)).map(BookieId::value).containsOnly("b2", "b3");
    }

    @ParameterizedTest
    @CsvSource({
        "3/2/2, b0 b1, 64, as for replacements",
        "3/3/3, b0, 64, as for replacements",
        "3/2/2, b0, 1000, too many entries"
    })
    void needsAnAckQuorumAndFewFragments(String quorums, String failed, int entries, String reason) {
        recover(Replication.parse(quorums), failed, entries, 0);

        assertThat(r.failure)
                .isInstanceOf(LedgerException.RecoveryUndecided.class)
                .hasMessageContaining(reason);
        assertThat(r.lastWrite().closed()).isFalse();
    }

    /**
     * Finds the entries, and responds to their write-backs in a shuffled order. Bookies are sometimes busy, and may store
     * entries before they fail. With an odd seed, spares appear after the first failure.
     */
    private void recover(Replication replication, String failed, int entries, int seed) {
        r.start(RecoveryHarness.open(
                replication,
                IntStream.range(0, replication.ensemble())
                        .mapToObj(slot -> "b" + slot)
                        .toArray(String[]::new)));
        IntStream.range(0, replication.ensemble()).forEach(slot -> r.fenced(slot, FIRST, FIRST - 1));
        Random random = new Random(seed);
        List<RecoveryHarness.Add> pending = new ArrayList<>();
        int sent = 0;
        int found = FIRST;
        while (found < entries || !pending.isEmpty()) {
            if (found < entries && (pending.isEmpty() || random.nextInt(3) == 0)) {
                r.found(replication.slot(found, 0), found++, FIRST - 1);
            } else {
                RecoveryHarness.Add add = pending.remove(random.nextInt(pending.size()));
                boolean fails = failed.contains(add.bookie().value()) && random.nextInt(3) == 0;
                respond(add, fails ? Status.IO_ERROR : random.nextInt(10) == 0 ? Status.BUSY : Status.OK);
                if (fails && seed % 2 == 1 && r.spares.isEmpty()) {
                    r.spares.addAll(List.of(new BookieId("s1"), new BookieId("s2")));
                }
            }
            if (pending.isEmpty()) {
                r.pauseOver(LedgerRecovery.TimerKind.BUSY);
            }
            pending.addAll(r.adds.subList(sent, r.adds.size()));
            sent = r.adds.size();
        }
        IntStream.range(0, replication.writeQuorum()).forEach(i -> r.absent(replication.slot(entries, i), entries));
        assertThat(r.allReleased()).isTrue();
    }

    private void respond(RecoveryHarness.Add add, Status status) {
        if (status == Status.OK) {
            stored.add(new Copy(add.bookie(), add.entry()));
        }
        r.recovery.onWriteBackReply(r.attempt, add.bookie(), add.slot(), add.generation(), add.entry(), status, null);
    }

    private static Set<BookieId> writeSet(LedgerMetadata metadata, long entry) {
        Replication replication = metadata.replication();
        return IntStream.range(0, replication.writeQuorum())
                .mapToObj(i -> metadata.fragmentOf(entry).bookies().get(replication.slot(entry, i)))
                .collect(Collectors.toSet());
    }
}
