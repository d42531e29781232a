package io.daybook.cli.archive;

import io.daybook.cli.support.CommandGroup;
import picocli.CommandLine.Command;

/** {@code daybook archive}: the commands for the archive of a namespace. */
@Command(
        name = "archive",
        description = "Manages the archive, which keeps closed segments in a bucket or a directory.",
        subcommands = {
            ArchiveInit.class,
            ArchiveStatusCommand.class,
            ArchiveRun.class,
            ArchiveCheck.class,
            ArchiveRestoreCommand.class
        })
public final class ArchiveCommand extends CommandGroup {}
