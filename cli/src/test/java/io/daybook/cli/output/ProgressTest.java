package io.daybook.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import org.junit.jupiter.api.Test;

class ProgressTest {
    @Test
    void omitsATotalThatWasTooLow() {
        try (Progress progress = new Progress("copy", "records", 10, SystemClock.INSTANCE)) {
            progress.step(10);
            assertThat(progress.line(0)).startsWith("copy: 10 of 10 records");
            progress.step(1);
            assertThat(progress.line(0)).startsWith("copy: 11 records").doesNotContain("left");
        }
    }
}
