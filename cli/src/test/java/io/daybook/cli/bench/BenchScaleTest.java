package io.daybook.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the argument checks of {@code bench scale}, which run before any process is started. */
final class BenchScaleTest {
    @Test
    void rejectsSizesThatCannotBeMeasured() {
        scale("--streams", "99").assertFailed(ExitCode.USAGE, "streams", "99");
        scale("--clients", "3").assertFailed(ExitCode.USAGE, "even");
        scale("--partitions", "0").assertFailed(ExitCode.USAGE, "partitions");
        scale("--duration", "0s").assertFailed(ExitCode.USAGE, "duration");
    }

    @Test
    void rejectsAnUnknownPart() {
        assertThat(scale("--only", "streams,speed").code()).isEqualTo(ExitCode.USAGE);
    }

    @Test
    void rejectsAMissingDataDirectory(@TempDir Path directory) {
        scale("--data", directory.resolve("none").toString()).assertFailed(ExitCode.USAGE, "--data", "none");
    }

    private static CommandOutcome scale(String option, String value) {
        return CommandOutcome.daybook("bench", "scale", option, value);
    }
}
