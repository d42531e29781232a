package io.daybook.cli.dev;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Placeholder that lists {@code daybook test} in the help. The launcher script of the source tree runs the real
 * command.
 */
@Command(
        name = "test",
        description = "Builds Daybook with all checks and runs its tests. Available only in the source tree.",
        footer = {"", "Example: ./daybook test --suite kafka"})
public final class TestCommand implements Callable<Integer> {

    @Parameters(paramLabel = "CLASS[#METHOD]", description = "run only these tests, without the static checks")
    List<String> names = new ArrayList<>();

    @Option(
            names = "--suite",
            paramLabel = "NAME",
            description =
                    "the suite to run: default, extended, cli, process, interop, kafka, deploy, soak or benchmark")
    List<String> suites = new ArrayList<>();

    @Option(names = "--all", description = "run every suite, even if an earlier one fails")
    boolean all;

    @Option(
            names = "--duration",
            paramLabel = "TIME",
            description = "the time that the searches of the soak suite share (default: 10m)")
    @Nullable
    String duration;

    @Option(
            names = "--seed",
            paramLabel = "N",
            description =
                    "the seed of property tests and kill tests (default: 1), and the first seed of soak tests (default: a fresh one)")
    @Nullable
    Long seed;

    @Override
    public Integer call() {
        throw new CommandFailure(
                ExitCode.USAGE, "the tests need the source tree; run './daybook test' there, not the packaged program");
    }
}
