package io.daybook.cli.dev;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/**
 * Placeholder that lists {@code daybook package} in the help. The launcher script of the source tree runs the real
 * command.
 */
@Command(
        name = "package",
        description =
                "Builds the release artifacts: an archive, a Debian package and a Maven repository. Available only in the source tree.",
        footer = {"", "Example: ./daybook package"})
public final class PackageCommand implements Callable<Integer> {

    @Override
    public Integer call() {
        throw new CommandFailure(
                ExitCode.USAGE,
                "packages are built from the source tree; run './daybook package' there, not the packaged program");
    }
}
