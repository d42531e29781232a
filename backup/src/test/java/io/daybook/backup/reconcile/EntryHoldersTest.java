package io.daybook.backup.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.Replication;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EntryHoldersTest {
    private final SortedMap<BookieId, BitSet> entries = new TreeMap<>();
    private final EntryHolders holders = new EntryHolders(entries);

    @ParameterizedTest
    @ValueSource(strings = {"1/1/1", "3/3/2", "3/2/2", "5/3/2", "5/3/3"})
    void findsTheSlotsBeforeAndAfterAnEnsembleChange(String text) {
        Replication replication = Replication.parse(text);
        write(replication, 0, 52, 9);
        write(replication, 52, 100, 19);

        List<Fragment> fragments = Objects.requireNonNull(holders.fragments(replication, 99));

        assertThat(fragments).extracting(Fragment::firstEntry).containsExactly(0L, 52L);
        assertThat(holders.incomplete(fragments, replication, 99)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"3/3/2", "4/3/2", "5/3/2"})
    void findsTheSizeOfAShrunkEnsemble(String text) {
        Replication actual = Replication.parse(text);
        write(actual, 0, 52, 9);
        write(actual, 52, 100, 19);

        assertThat(holders.bestFit(Replication.parse("5/3/2"), 99)).isEqualTo(actual);
    }

    @ParameterizedTest
    @CsvSource({
        "3, 2, 0, false",
        "3, 1, 1, false",
        "5, 2, 1, false",
        "5, 3, 0, false",
        "3, 1, 0, true",
        "5, 2, 0, true",
        "5, 1, 1, true"
    })
    void tellsADeletionFromABookieThatWasDown(int bookies, int copies, int unreliable, boolean depleted) {
        IntStream.rangeClosed(1, bookies).forEach(number -> entries.put(new BookieId("b" + number), new BitSet()));
        write(new Replication(copies, copies, 1), 0, 10, copies);

        assertThat(holders.isDepleted(Replication.DEFAULT, unreliable)).isEqualTo(depleted);
    }

    @Test
    void namesTheBookiesThatLackTheLastEntries() {
        write(Replication.DEFAULT, 0, 10, 3);
        Objects.requireNonNull(entries.get(new BookieId("b2"))).set(10);

        List<Fragment> fragments = Objects.requireNonNull(holders.fragments(Replication.DEFAULT, 10));

        assertThat(fragments).hasSize(1);
        assertThat(holders.incomplete(fragments, Replication.DEFAULT, 10))
                .containsExactly(new BookieId("b1"), new BookieId("b3"));
    }

    @Test
    void findsNoFragmentsWithFewerBookiesThanTheEnsembleNeeds() {
        write(new Replication(2, 2, 2), 0, 10, 2);

        assertThat(holders.fragments(Replication.DEFAULT, 9)).isNull();
    }

    /** Stripes entries over an ensemble whose bookie numbers descend from {@code highest}. */
    private void write(Replication replication, int from, int to, int highest) {
        IntStream.range(from, to).forEach(entry -> {
            for (int i = 0; i < replication.writeQuorum(); i++) {
                BookieId bookie = new BookieId("b" + (highest - replication.slot(entry, i)));
                entries.computeIfAbsent(bookie, first -> new BitSet()).set(entry);
            }
        });
    }
}
