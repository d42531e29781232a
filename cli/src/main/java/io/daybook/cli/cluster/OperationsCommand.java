package io.daybook.cli.cluster;

import io.daybook.admin.cluster.BookieOperation;
import io.daybook.bookie.repair.Drain;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.RepairAccess;
import java.time.Instant;
import picocli.CommandLine.Command;

/** {@code daybook cluster operations}: what bookies were told and still do. */
@Command(
        name = "operations",
        description =
                "Prints what bookies were told to do and still do: drains and read-only bookies with what is left on them, maintenance, suspended garbage collection, lost disks to start without.",
        footer = {"", "Example: daybook cluster operations"})
final class OperationsCommand extends ConnectedCommand {

    @Override
    protected int run(Connection connection) {
        Table table = new Table("bookie", "operation", "until", "ledgersLeft", "undoneBy");
        try (RepairAccess access = connection.repairs()) {
            Drain drain = null;
            for (BookieOperation operation : BookieOperation.read(
                            access.store(),
                            access.store().cluster(),
                            access.home().loop())
                    .join()) {
                Object left = "";
                if (operation.kind() == BookieOperation.Kind.READ_ONLY) {
                    drain = drain == null ? new Drain(access, operation.bookie()) : drain.of(operation.bookie());
                    left = drain.step(true).join().ledgers();
                }
                table.row(
                        operation.bookie(),
                        operation.kind().words(),
                        operation.untilMillis() == 0 ? "" : Instant.ofEpochMilli(operation.untilMillis()),
                        left,
                        operation.undoneBy());
            }
        }
        table.print(System.out, output.json());
        return ExitCode.OK;
    }
}
