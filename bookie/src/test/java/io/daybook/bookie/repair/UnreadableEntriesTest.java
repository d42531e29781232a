package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class UnreadableEntriesTest {
    private static final BookieId LOST = new BookieId("lost");
    private static final BookieId REPLACEMENT = new BookieId("fresh");
    private static final Fragment FRAGMENT = new Fragment(0, List.of(LOST, new BookieId("b2")));
    private static final LedgerMetadata METADATA = LedgerMetadata.open(
            new Replication(2, 2, 2), DigestType.CRC32C, Password.EMPTY, FRAGMENT.bookies(), 0, 0, Map.of());

    private final UnreadableEntries unreadable = UnreadableEntries.splitting(METADATA);

    @Test
    void doesNotCountTheFragmentsOfAReorderingRecovery() {
        assertThat(UnreadableEntries.splitting(withFragmentsOf(1)).isAllOrNothing())
                .isFalse();
        assertThat(UnreadableEntries.splitting(withFragmentsOf(10)).isAllOrNothing())
                .isTrue();
    }

    private static LedgerMetadata withFragmentsOf(long entries) {
        LedgerMetadata metadata = METADATA;
        for (int i = 0; i < UnreadableEntries.MAX_FRAGMENTS; i++) {
            metadata = metadata.withLastFragment(new Fragment(1_000 + i * entries, FRAGMENT.bookies()));
        }
        return metadata;
    }

    private List<Long> keeping(long last) {
        UnreadableEntries.Split split = unreadable.split(FRAGMENT, last, new TreeMap<>(Map.of(0, REPLACEMENT)));
        assertThat(split.pieces())
                .allSatisfy(piece -> assertThat(piece.bookies().get(0))
                        .isEqualTo(split.waiting().contains(piece) ? LOST : REPLACEMENT));
        return split.pieces().stream().map(Fragment::firstEntry).toList();
    }

    @Test
    void doesNotSplitFullyReadableFragment() {
        assertThat(unreadable.tooMany(100)).isFalse();
        assertThat(keeping(99)).containsExactly(0L);
    }

    @Test
    void splitsOffRangesRegardlessOfEntryOrder() {
        for (long entry : new long[] {99, 52, 50, 0, 51}) {
            unreadable.add(entry, "b2 is damaged");
        }

        assertThat(keeping(99)).containsExactly(0L, 1L, 50L, 53L, 99L);
        assertThat(unreadable.describe()).isEqualTo("entries 0, 50 to 52, 99 cannot be read: b2 is damaged");
    }

    /** The limit on ranges may be exceeded only at the very end of a copy, so the copy has not stopped early. */
    @Test
    void keepsOldEnsembleAfterLastSplitRange() {
        for (int i = 1; i <= 20; i++) {
            unreadable.add(i * 1_000, "b2 is damaged");
        }

        assertThat(keeping(99_999)).hasSize(16).endsWith(7_001L, 8_000L);
    }

    @Test
    void doesNotSplitFullyUnreadableFragment() {
        for (int i = 1; i <= 1_000; i++) {
            assertThat(unreadable.tooMany(i)).isFalse();
            unreadable.add(i, "b2 is damaged");
        }
        assertThat(unreadable.tooMany(1_001)).isTrue();
        unreadable.markStoppedEarly();

        UnreadableEntries.Split split = unreadable.split(FRAGMENT, 99_999, new TreeMap<>(Map.of(0, REPLACEMENT)));
        assertThat(split.pieces()).containsExactly(FRAGMENT);
        assertThat(split.waiting()).containsExactly(FRAGMENT);
    }
}
