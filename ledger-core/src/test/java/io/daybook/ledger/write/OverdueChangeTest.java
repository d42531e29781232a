package io.daybook.ledger.write;

import static io.daybook.ledger.write.AppendHarness.id;
import static io.daybook.ledger.write.AppendHarness.ids;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.Fragment;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A writer whose replacement of b3 by b4, from entry 1 on, has no result yet (R46k). */
class OverdueChangeTest {
    private final AppendHarness w = new AppendHarness(Replication.DEFAULT, "b1", "b2", "b3").spare("b4");

    @BeforeEach
    void startChange() {
        store(w.append());
        w.append();
        w.append();
        w.ok("b3", 1);
        w.failAdd("b3", 0);
        w.protocol.onChangeOverdue();
    }

    @AfterEach
    void releasesEveryEntry() {
        w.protocol.abandon("the test is over");
        assertThat(w.allReleased()).isTrue();
    }

    @Test
    void countsOnlyTheBookiesThatStay() {
        w.ok("b1", 1);
        assertThat(w.acknowledged).containsExactly("e0");
        w.ok("b2", 1);
        assertThat(w.acknowledged).containsExactly("e0", "e1");
        assertThat(w.sentTo("b4")).isEmpty();
    }

    @Test
    void recordsEveryCopyThatTheReplacementLacks() {
        store(1, 2);
        for (int entry = 3; entry < 20; entry++) {
            store(w.append());
        }
        w.append();
        w.protocol.onConflict(w.created, 1);
        w.commit();
        w.failAdd("b3", 2);

        assertThat(w.protocol.metadata().lastFragment()).isEqualTo(new Fragment(1, ids("b1", "b2", "b4")));
        assertThat(w.sentTo("b4")).containsExactly("e20");
        assertThat(w.protocol.repairHints())
                .containsExactly(new RepairHint(0, 2, id("b3"), 0, 0), new RepairHint(1, 2, id("b4"), 1, 19));
        assertThat(w.protocol.lastFragmentIsRepairable()).isTrue();
    }

    @Test
    void startsAPostponedChangeAfresh() {
        store(1);
        w.protocol.onMetadataUnavailable("no response", null);
        w.protocol.onChangeRetry();
        store(2);

        assertThat(w.lastWrite().lastFragment().firstEntry()).isEqualTo(2);
        assertThat(w.acknowledged).containsExactly("e0", "e1");
    }

    @Test
    void doesNotWaitForTheBackoffOfAPostponedChangeWithoutAnAckQuorum() {
        w.failAdd("b2", 1);
        w.memberRetries = 0;

        w.protocol.onMetadataUnavailable("no response", null);

        assertThat(w.memberRetries).isOne();
        w.protocol.onMembersRetry();
        assertThat(w.writes).hasSize(2);
    }

    private void store(long... entries) {
        w.ok("b1", entries);
        w.ok("b2", entries);
    }
}
