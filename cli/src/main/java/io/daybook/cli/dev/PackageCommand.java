package io.daybook.cli.dev;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code daybook package} is the source tree's own; it is listed here so that help knows it. */
@Command(
        name = "package",
        description = "Builds what others install: an archive, a Debian package and a Maven repository.",
        footer = {"", "Example: ./daybook package"})
public final class PackageCommand implements Callable<Integer> {

    @Override
    public Integer call() {
        throw new CommandFailure(
                ExitCode.USAGE,
                "packages are built from the source tree; run './daybook package' there, not the packaged program");
    }
}
