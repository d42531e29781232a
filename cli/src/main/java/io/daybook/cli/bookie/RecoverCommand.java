package io.daybook.cli.bookie;

import io.daybook.bookie.repair.Drain;
import io.daybook.cli.cluster.OtherCopiesCheck;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.DryRunOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.BookieOrderStore;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code daybook bookie recover}: what a bookie had that is down is made anew on others at once. */
@Command(
        name = "recover",
        description = {
            "Has everything that a bookie had copied to other bookies now, without waiting until it has been away for 'bookie.repair.lost-after'.",
            "The bookie may return under its name afterwards; 'bookie replace' has the cluster forget it, too. It first asks the other bookies for a copy of every entry. If one is missing, it prints where, changes nothing and exits 6. If it is interrupted, the copying goes on; run it again to see how far it is."
        },
        footer = {"", "Example: daybook bookie recover b1 --dry-run"})
final class RecoverCommand extends SingleBookieCommand {
    @Mixin
    private final DryRunOptions dryRun = new DryRunOptions();

    @Override
    protected int run(Connection connection) {
        BookieId bookie = bookie(connection);
        try (RepairAccess access = connection.repairs()) {
            copy(access, bookie, false, dryRun, output);
            return ExitCode.OK;
        }
    }

    /**
     * Has everything copied that a bookie had which is down; fails the command if it may have the only copy of an entry. Returns false, with nothing done, for a dry run.
     *
     * @param forGood whether the bookie is forgotten then, and takes nothing new should it come back meanwhile
     */
    static boolean copy(
            RepairAccess access, BookieId bookie, boolean forGood, DryRunOptions dryRun, OutputOptions output) {
        DecommissionCommand.cookie(access, bookie);
        OtherCopiesCheck.prove(access, bookie, output, "delete these ledgers");
        Drain drain = Drain.ofLost(access, bookie);
        Drain.Left all = DrainCommand.survey(drain, bookie, access);
        if (!dryRun.proceed(forGood ? "copy them, and forget bookie " + bookie : "copy them")) {
            return false;
        }
        DrainCommand.checkRepairIsOn(access);
        new BookieOrderStore(access.store(), access.store().cluster())
                .change(
                        bookie,
                        before -> before.withReadOnly(forGood || before.readOnly())
                                .withMaintenance(0), // nobody waits for it any more
                        access.home().loop())
                .join();
        DrainCommand.follow(drain, all, access);
        return true;
    }
}
