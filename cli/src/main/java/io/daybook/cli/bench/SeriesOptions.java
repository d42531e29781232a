package io.daybook.cli.bench;

import io.daybook.base.error.FileReason;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.compare.ComparisonSeries;
import io.daybook.benchmarks.compare.ComparisonWorkspace;
import io.daybook.benchmarks.compare.DataDisk;
import io.daybook.benchmarks.compare.SavedRounds;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code bench compare} that control its rounds. */
final class SeriesOptions {
    @Option(
            names = "--reps",
            paramLabel = "N",
            defaultValue = "3",
            description = "number of runs on each system (default: ${DEFAULT-VALUE})")
    private int reps = 3;

    @Option(
            names = "--steady",
            description =
                    "extend each warm-up until the JIT compilers are quiet, delete old data, and repeat a round in which the disk's speed changes; takes minutes per run")
    private boolean steady;

    @Option(
            names = "--resume",
            paramLabel = "FILE",
            description = "save each round in this file, and skip the rounds that it already has")
    private @Nullable Path resume;

    void check() {
        if (reps < 1 || reps > 100) {
            throw new CommandFailure(ExitCode.USAGE, "--reps %d is out of range; use 1 to 100".formatted(reps));
        }
    }

    int reps() {
        return reps;
    }

    boolean steady() {
        return steady;
    }

    /** @param comparison describes everything that affects the results */
    ComparisonSeries open(ComparisonWorkspace workspace, String comparison) {
        try {
            return new ComparisonSeries(
                    reps,
                    steady
                            ? () -> workspace.run(
                                    directory -> DataDisk.measureBandwidth(directory, SystemClock.INSTANCE))
                            : null,
                    resume == null ? null : new SavedRounds(resume, comparison));
        } catch (IllegalArgumentException foreign) {
            throw new CommandFailure(ExitCode.USAGE, "--resume " + foreign.getMessage(), foreign);
        } catch (IOException failure) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "cannot use --resume %s (%s); choose a file in a writable directory"
                            .formatted(resume, FileReason.of(failure)),
                    failure);
        }
    }
}
