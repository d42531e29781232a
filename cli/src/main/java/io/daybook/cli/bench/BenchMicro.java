package io.daybook.cli.bench;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Placeholder that lists {@code daybook bench micro} in the help. The launcher script of the source tree runs the real
 * command, because the microbenchmarks are not packaged.
 */
@Command(
        name = "micro",
        description = "Runs the JMH microbenchmarks of the hot paths. Available only in the source tree.",
        footer = {"", "Example: ./daybook bench micro Codecs -f 1 -prof gc"})
final class BenchMicro implements Callable<Integer> {

    @Parameters(paramLabel = "OPTION", description = "a JMH option, or part of a benchmark's name")
    private List<String> options = new ArrayList<>();

    @Override
    public Integer call() {
        throw new CommandFailure(
                ExitCode.USAGE,
                "the microbenchmarks%s need the source tree; run './daybook bench micro' there, not the packaged program"
                        .formatted(options.isEmpty() ? "" : " (" + String.join(" ", options) + ")"));
    }
}
