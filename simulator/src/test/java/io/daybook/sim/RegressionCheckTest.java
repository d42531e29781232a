package io.daybook.sim;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class RegressionCheckTest {
    private final RegressionCheck<Integer> check = RegressionCheck.of(copies -> {
        if (copies < 2) {
            throw new AssertionError("too few copies: " + copies);
        }
    });

    @Test
    void passesIfOnlyTheFaultyVariantFails() {
        check.passesWith(2).failsWith("a copy is missing", 1, "too few copies");
    }

    @Test
    void reportsFailingCorrectVariantUndetectedBugAndUnrelatedFailure() {
        assertThatThrownBy(() -> check.passesWith(1)).hasMessage("too few copies: 1");
        assertThatThrownBy(() -> check.failsWith("a copy is missing", 3, "too few copies"))
                .isInstanceOf(AssertionError.class)
                .hasMessage("the test passes in spite of this bug: a copy is missing");
        assertThatThrownBy(() -> check.failsWith("a copy is missing", 1, "lost"))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("should have failed with 'lost'")
                .hasRootCauseMessage("too few copies: 1");
    }
}
