package io.daybook.proxy.owned;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.metrics.Metrics;
import org.junit.jupiter.api.Test;

final class WaitingBudgetTest {
    @Test
    void admitsTwoRequestsThatExceedTheWholeBudget() {
        WaitingBudget budget = new WaitingBudget(new Metrics());
        long large = 100 << 20;

        assertThat(budget.tryReserve(large)).isTrue();
        assertThat(budget.tryReserve(large)).isTrue();
        budget.release(large);
        assertThat(budget.tryReserve(large)).isTrue();
        assertThat(budget.tryReserve(1)).isFalse();
    }
}
