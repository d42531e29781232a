package io.daybook.cli.migrate;

import io.daybook.cli.support.CommandGroup;
import picocli.CommandLine.Command;

/** {@code daybook migrate}: the commands that bring existing logs into Daybook. */
@Command(
        name = "migrate",
        description = "Copies logs from DistributedLog to streams.",
        subcommands = {MigrateDistributedLog.class, MigrateOffset.class})
public final class MigrateCommand extends CommandGroup {}
