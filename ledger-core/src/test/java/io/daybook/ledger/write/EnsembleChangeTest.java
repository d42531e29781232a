package io.daybook.ledger.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.session.Ensemble;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EnsembleChangeTest {
    @Test
    void triesSlotsThatAnAckQuorumNeedsAlthoughManyOthersHaveFailed() {
        List<BookieId> members = IntStream.range(0, 28)
                .mapToObj(slot -> AppendHarness.id("b" + slot))
                .toList();
        EnsembleChange change = new EnsembleChange(new Ensemble(new Replication(28, 3, 2), members));
        for (int slot : new int[] {0, 3, 6, 9, 12, 15, 18, 21, 24, 25}) {
            change.fail(slot, "down");
        }
        BookieId spare = AppendHarness.id("spare");

        EnsembleChange.Plan plan = change.plan((current, slots) -> new Choice(List.of(spare), slots.size(), Map.of()));

        assertThat(plan.verdict()).isEqualTo(EnsembleChange.Verdict.CHANGE);
    }
}
