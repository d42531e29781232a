package io.daybook.ledger.metadata.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class LedgerSetTest {

    @Test
    void behavesLikeASortedSet() {
        LedgerSet set = new LedgerSet();
        TreeSet<Long> model = new TreeSet<>();
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            long id = random.nextInt(3_000) + (random.nextInt(8) == 0 ? 1L << 40 : 0);
            if (random.nextBoolean()) {
                set.add(id);
                model.add(id);
            } else {
                set.remove(id);
                model.remove(id);
            }
            assertThat(set.contains(id)).isEqualTo(model.contains(id));
        }
        assertThat(set.stream().boxed()).containsExactlyElementsOf(model);

        set.retain(id -> id % 7 == 0);
        model.removeIf(id -> id % 7 != 0);
        assertThat(set.stream().boxed()).containsExactlyElementsOf(model);

        set.retain(id -> false);
        assertThat(set.isEmpty()).isTrue();
    }
}
