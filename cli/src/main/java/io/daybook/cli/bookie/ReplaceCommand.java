package io.daybook.cli.bookie;

import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.DryRunOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.RepairAccess;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook bookie replace}: what a machine had that is gone for good is made anew on others, and the cluster forgets it. */
@Command(
        name = "replace",
        description = {
            "Has everything that a lost machine had copied to other bookies, then has the cluster forget it: 'bookie decommission' for a bookie that is down and not empty.",
            "It first reads every entry from the other bookies and verifies its checksum. If one has no intact copy, it prints where, changes nothing and exits 6. If it is interrupted, the copying goes on; run it again for the rest."
        },
        footer = {"", "Example: daybook bookie replace b1 --dry-run"})
final class ReplaceCommand extends SingleBookieCommand {
    @Mixin
    private final DryRunOptions dryRun = new DryRunOptions();

    @Option(
            names = "--no-verify",
            description =
                    "do not read all entries of the cluster before the bookie is forgotten; the bookie's own entries are still verified")
    private boolean noVerify;

    @Override
    protected int run(Connection connection) {
        BookieId bookie = bookie(connection);
        try (RepairAccess access = connection.repairs()) {
            if (RecoverCommand.copy(access, bookie, true, dryRun, output)) {
                DecommissionCommand.forget(access, bookie, !noVerify, dryRun, output);
            }
            return ExitCode.OK;
        }
    }
}
