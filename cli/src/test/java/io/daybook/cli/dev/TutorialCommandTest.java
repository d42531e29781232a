package io.daybook.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.CommandOutcome;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the tutorial for which the command starts a janitor. {@code TutorialsTest} runs the others. */
@Tag("cli")
class TutorialCommandTest {
    @Test
    @Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aTableIsTheSameAfterCompaction() {
        CommandOutcome outcome = CommandOutcome.daybook("tutorial", "11");

        assertThat(outcome.lines())
                .as(outcome.err())
                .containsExactly(
                        "{apple=996, plum=998} from 1000 records",
                        "waiting for a janitor",
                        "{apple=996, plum=998} from 3 records");
    }
}
