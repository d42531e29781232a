package io.daybook.cli.bench;

import java.time.Duration;
import picocli.CommandLine.Option;

/** The options that set how long a benchmark warms up and measures. */
final class DurationOptions {
    @Option(
            names = "--duration",
            paramLabel = "TIME",
            defaultValue = "10s",
            description = "duration of the measurement (default: ${DEFAULT-VALUE})")
    private Duration duration = Duration.ofSeconds(10);

    @Option(
            names = "--warmup",
            paramLabel = "TIME",
            defaultValue = "10s",
            description =
                    "duration of the warm-up before the measurement, for JIT compilation (default: ${DEFAULT-VALUE})")
    private Duration warmup = Duration.ofSeconds(10);

    Duration duration() {
        return duration;
    }

    Duration warmup() {
        return warmup;
    }
}
