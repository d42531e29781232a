package io.daybook.sim;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class RegressionCheckTest {
    private final Lesson<Integer> check = Lesson.of(copies -> {
        if (copies < 2) {
            throw new AssertionError("too few copies: " + copies);
        }
    });

    @Test
    void passesIfOnlyTheFaultyVariantFails() {
        check.holds(2).fails("a copy is missing", 1, "too few copies");
    }

    @Test
    void reportsAFailingProductAnUndetectedBugAndAnUnrelatedFailure() {
        assertThatThrownBy(() -> check.holds(1)).hasMessage("too few copies: 1");
        assertThatThrownBy(() -> check.fails("a copy is missing", 3, "too few copies"))
                .isInstanceOf(AssertionError.class)
                .hasMessage("the test passes in spite of this bug: a copy is missing");
        assertThatThrownBy(() -> check.fails("a copy is missing", 1, "lost"))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("should have failed with 'lost'")
                .hasRootCauseMessage("too few copies: 1");
    }
}
