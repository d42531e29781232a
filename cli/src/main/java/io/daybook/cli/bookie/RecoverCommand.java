package io.daybook.cli.bookie;

import io.daybook.bookie.repair.Drain;
import io.daybook.cli.cluster.OtherCopiesCheck;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.DryRunOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code daybook bookie recover}: immediately re-replicates the ledgers of a bookie that is down. */
@Command(
        name = "recover",
        description = {
            "Re-replicates the ledgers of a bookie that is down, without waiting for bookie.repair.lost-after.",
            "The bookie may return with the same id afterwards; to also decommission it, use 'bookie replace'. The command first checks that the other bookies have a copy of every entry. If a copy is missing, it lists the entries, changes nothing and exits with 6. If the command is interrupted, the re-replication continues; run the command again to see its progress."
        },
        footer = {"", "Example: daybook bookie recover b1 --dry-run"})
final class RecoverCommand extends SingleBookieCommand {
    @Mixin
    private final DryRunOptions dryRun = new DryRunOptions();

    @Override
    protected int run(Connection connection) {
        BookieId bookie = bookie(connection);
        try (RepairAccess access = connection.repairs()) {
            reReplicate(access, bookie, false, dryRun, output);
            return ExitCode.OK;
        }
    }

    /**
     * Re-replicates all ledgers of a bookie that is down, and waits until that is done. Fails the command if the bookie
     * may have the only copy of an entry.
     *
     * @param permanent whether the bookie will be decommissioned; if so, it is made read-only in case it returns
     *     meanwhile
     * @return false for a dry run, which changes nothing
     */
    static boolean reReplicate(
            RepairAccess access, BookieId bookie, boolean permanent, DryRunOptions dryRun, OutputOptions output) {
        DecommissionCommand.requireDownAndReadCookie(access, bookie);
        OtherCopiesCheck.verifyBookie(access, bookie, output, "delete these ledgers");
        Drain drain = Drain.ofLost(access, bookie);
        Drain.Remaining initial = DrainCommand.printRemainingAndCheckCapacity(drain, bookie, access);
        if (!dryRun.proceed(permanent ? "re-replicate them, and decommission bookie " + bookie : "re-replicate them")) {
            return false;
        }
        DrainCommand.checkRepairIsOn(access);
        new OperatorCommandStore(access.store(), access.store().cluster())
                .update(
                        bookie,
                        // End any maintenance window, which would delay the repair.
                        before -> before.withReadOnly(permanent || before.readOnly())
                                .withMaintenance(0),
                        access.clientLoop().loop())
                .join();
        DrainCommand.follow(drain, initial, access);
        return true;
    }
}
