package io.daybook.cli.dev;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Placeholder that lists {@code daybook test} in the help. The launcher script of the source tree runs the real
 * command.
 */
@Command(
        name = "test",
        description = "Builds Daybook with all checks and runs its tests. Available only in the source tree.",
        footer = {"", "Example: ./daybook test"})
public final class TestCommand implements Callable<Integer> {

    @Option(
            names = "--all",
            description =
                    "also run the long tests, the tests that need external tools, and the benchmarks that have thresholds")
    private boolean all;

    @Override
    public Integer call() {
        throw new CommandFailure(
                ExitCode.USAGE,
                "the tests%s need the source tree; run './daybook test' there, not the packaged program"
                        .formatted(all ? ", the long ones too," : ""));
    }
}
