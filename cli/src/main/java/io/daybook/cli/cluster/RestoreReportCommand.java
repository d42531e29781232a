package io.daybook.cli.cluster;

import io.daybook.bookie.repair.UnassignedCopies;
import io.daybook.cli.backup.BackupCalls;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.RestoreState;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.ledger.metadata.Versioned;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code daybook cluster restore-report}: after a metadata restore, lists the ledgers that bookies store but the
 * metadata does not account for.
 */
@Command(
        name = "restore-report",
        description = {
            "Lists the ledgers that bookies store but the metadata does not account for, after ZooKeeper was restored from a backup.",
            "Exits with 7 while garbage collection is stopped for that reason."
        },
        footer = {"", "Example: daybook cluster restore-report"})
final class RestoreReportCommand extends ConnectedCommand {
    @Option(
            names = "--repair",
            description =
                    "where a ledger's ensemble lacks entries, assign the ledger to the bookies that hold unassigned copies of them; also give streams the rewritten segments that they lack, and create the streams that the metadata lacks; includes 'cluster restore --in-place' if that is due")
    private boolean repair;

    @Option(
            names = "--accept-data-loss",
            description =
                    "with --repair, continue without the bookies that are missing; only 'cluster restore' releases held streams despite a loss")
    private boolean acceptDataLoss;

    record ReportRow(String bookie, String reason, long count, String ledgers) {}

    @Override
    protected void check() {
        if (acceptDataLoss && !repair) {
            throw new CommandFailure(ExitCode.USAGE, "--accept-data-loss applies only to --repair");
        }
    }

    @Override
    protected int run(Connection connection) {
        List<Versioned<RestoreReport>> reports = read(connection);
        print(connection, reports, output);
        if (reports == null) {
            System.err.println("garbage collection is not stopped: no bookie has detected restored metadata");
            return ExitCode.OK;
        }
        if (repair) {
            BackupCalls.repair(connection, client.read().streams(), acceptDataLoss);
            reassign(connection, Objects.requireNonNullElse(read(connection), reports));
        }
        System.err.println("the metadata was restored from a backup, and garbage collection is stopped; "
                + unfinishedStep(connection) + "salvage what you need, then run 'daybook cluster resume-gc'");
        return ExitCode.PROBLEMS;
    }

    private static String unfinishedStep(Connection connection) {
        RestoreState restore = RestoreState.read(connection.store(), connection.layout(), connection.loop())
                .join();
        Rollback rollback = new RestoreReports(connection.store(), connection.layout())
                .rollback(connection.loop())
                .join();
        if (restore != null && rollback == Rollback.NONE) {
            if (!restore.reconciled()) {
                return "finish the restore with %s, ".formatted(BackupCalls.restoreCommand(restore));
            }
            if (restore.isInPlace()) {
                return "";
            }
        }
        return "if ZooKeeper's own files were restored, run 'daybook cluster restore --in-place --yes'; ";
    }

    private static void reassign(Connection connection, List<Versioned<RestoreReport>> reports) {
        try (RepairAccess access = connection.repairs()) {
            UnassignedCopies copies = new UnassignedCopies(access);
            SortedMap<LedgerId, List<BookieId>> holders = copies.holders(
                            reports.stream().map(Versioned::value).toList())
                    .join();
            int changed = 0;
            for (Map.Entry<LedgerId, List<BookieId>> each : holders.entrySet()) {
                changed += copies.reassign(each.getKey(), each.getValue()).join() ? 1 : 0;
            }
            System.err.printf(
                    "assigned %d ledgers to the bookies that have their entries; 'daybook cluster resume-gc --dry-run' lists the entries that are still at risk%n",
                    changed);
        }
    }

    /** Returns the reports, or null if garbage collection is not stopped. */
    static @Nullable List<Versioned<RestoreReport>> read(Connection connection) {
        return new RestoreReports(connection.store(), connection.layout())
                .list(connection.loop())
                .join();
    }

    /** Prints a row per bookie and reason, and one for each bookie that has not reported. */
    static void print(Connection connection, @Nullable List<Versioned<RestoreReport>> reports, OutputOptions output) {
        Table<ReportRow> table = new Table<>(ReportRow.class);
        if (reports != null) {
            SortedSet<BookieId> unreported =
                    new TreeSet<>(connection.registry().all(connection.loop()).join());
            for (Versioned<RestoreReport> each : reports) {
                RestoreReport report = each.value();
                if (report.complete()) {
                    unreported.remove(report.bookie());
                    if (report.count() == 0) {
                        table.add(new ReportRow(report.bookie().value(), "none", 0, ""));
                    }
                }
                report.ledgers()
                        .forEach((reason, ranges) -> table.add(
                                new ReportRow(report.bookie().value(), reason.label(), ranges.count(), ranges.text())));
            }
            unreported.forEach(bookie -> table.add(new ReportRow(bookie.value(), "unreported", 0, "")));
        }
        output.print(table);
    }
}
