package io.daybook.cli.cluster;

import io.daybook.backup.reconcile.Findings;
import io.daybook.backup.reconcile.LedgerOutcome;
import io.daybook.backup.reconcile.Reconciliation;
import io.daybook.base.seam.MetaException;
import io.daybook.bookie.repair.UnassignedCopies;
import io.daybook.cli.backup.BackupCalls;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.RestoreState;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord;
import java.util.List;
import java.util.SortedMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook cluster resume-gc}: resumes garbage collection after a metadata restore. */
@Command(
        name = "resume-gc",
        description =
                "Resumes the garbage collection that bookies stopped after ZooKeeper was restored from a backup. They then delete the ledgers that 'cluster restore-report' lists. Exits with 6 if that would delete the last copy of an entry of an existing ledger, or of a record that no stream has.",
        footer = {"", "Example: daybook cluster resume-gc --dry-run"})
final class ResumeGcCommand extends ConnectedCommand {
    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    @Option(
            names = "--accept-data-loss",
            description = "resume even if the last copies of entries or records are then deleted")
    private boolean acceptDataLoss;

    @Override
    protected int run(Connection connection) {
        List<Versioned<RestoreReport>> reports = RestoreReportCommand.read(connection);
        RestoreReportCommand.print(connection, reports, output);
        if (reports == null) {
            System.err.println("garbage collection is not stopped; nothing to do");
            return ExitCode.OK;
        }
        boolean rolledBack = BackupCalls.rollback(connection) != Rollback.NONE;
        RestoreState restore = RestoreState.read(connection.store(), connection.layout(), connection.loop())
                .join();
        if (restore != null && !restore.reconciled()) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "streams are still held, and garbage collection would delete their newer records; finish the restore with %s first"
                            .formatted(BackupCalls.restoreCommand(restore)));
        }
        reports.forEach(report -> requireComplete(connection, report.value()));
        verifyUnassigned(connection, reports);
        try (RepairAccess access = connection.retryingRepairs()) {
            Reconciliation reconciliation = BackupCalls.reconciliation(
                    connection, access, List.of(), client.read().streams());
            reconciliation.namespaces().forEach(path -> checkArchiveRestore(connection, new NamespaceLayout(path)));
            Findings findings = reconciliation.check().join();
            // Only the restore examines all streams, and waits for all bookies.
            if (rolledBack && !reconciliation.namespaces().isEmpty()) {
                throw new CommandFailure(
                        ExitCode.REFUSED,
                        "ZooKeeper was started from older files, so streams may lack their newest records; run 'daybook cluster restore --in-place --yes' first");
            }
            verifyStreams(findings);
            findings.outcomes().stream()
                    .filter(row -> row.outcome().equals(LedgerOutcome.CONTESTED))
                    .forEach(row -> System.err.printf(
                            "stream %s will accept clients, although %s; unless you want that, rename or delete it first%n",
                            row.stream(), row.reason()));
            long copies =
                    reports.stream().mapToLong(report -> report.value().count()).sum();
            if (confirm.proceed("resume garbage collection and delete %d ledger copies".formatted(copies))) {
                reconciliation.discardUnreferenced().join();
                reconciliation.confirmNames().join();
                resume(connection, reports);
                System.err.println("garbage collection is resumed");
            }
        }
        return ExitCode.OK;
    }

    private static void checkArchiveRestore(Connection connection, NamespaceLayout layout) {
        ArchiveRestoreRecord restore = new NamespaceFeatures(connection.store(), layout, connection.loop())
                .currentPolicy()
                .join()
                .getRestore();
        if (restore.getPhase() == ArchiveRestoreRecord.Phase.FILLING) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "the restore of %s from the archive %s has not finished; repeat its command first"
                            .formatted(layout.root(), restore.getLocation().getUri()));
        }
    }

    /**
     * Fails if ledgers or archived segments outside the streams hold the only copies of records, unless
     * {@code --accept-data-loss} is given.
     */
    private void verifyStreams(Findings findings) {
        findings.needed().forEach(row -> System.err.printf("%s: %s%n", row.subject(), row.reason()));
        if (!findings.needed().isEmpty() && !acceptDataLoss) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "garbage collection would delete the only copies of records; if ZooKeeper's own files were restored, run 'daybook cluster restore --in-place'; otherwise start any bookies that are down, make any archive readable, and run 'daybook cluster restore-report --repair', or accept the loss with --accept-data-loss");
        }
    }

    /**
     * Fails if a running bookie has not finished its report. A bookie that is down cannot finish, and must not block
     * the cluster.
     */
    private static void requireComplete(Connection connection, RestoreReport report) {
        if (!report.complete()
                && connection
                                .registry()
                                .find(report.bookie(), connection.loop())
                                .join()
                        != null) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "bookie %s is still comparing its ledgers with the metadata; retry when 'daybook cluster restore-report' lists them"
                            .formatted(report.bookie()));
        }
    }

    /**
     * Lists the entries whose last copies are on bookies outside the ledger's ensemble (unassigned copies), which
     * garbage collection would delete. Fails if there are such entries, unless {@code --accept-data-loss} is given.
     */
    private void verifyUnassigned(Connection connection, List<Versioned<RestoreReport>> reports) {
        int failed;
        try (RepairAccess access = connection.repairs()) {
            UnassignedCopies copies = new UnassignedCopies(access);
            SortedMap<LedgerId, List<BookieId>> holders = copies.holders(
                            reports.stream().map(Versioned::value).toList())
                    .join();
            failed = OtherCopiesCheck.search(
                    access,
                    List.copyOf(holders.keySet()),
                    ledger -> copies.lastCopies(ledger, holders.getOrDefault(ledger, List.of())),
                    output);
        }
        if (failed == 0) {
            return;
        }
        String problem = "garbage collection may delete the last copies of entries of %d ledgers".formatted(failed);
        if (!acceptDataLoss) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    problem
                            + "; start the bookies that do not respond and run 'daybook cluster restore-report --repair', or accept the loss with --accept-data-loss");
        }
        System.err.println(problem);
    }

    private static void resume(Connection connection, List<Versioned<RestoreReport>> reports) {
        new RestoreReports(connection.store(), connection.layout())
                .resumeCollection(reports, connection.loop())
                .recoverWith(MetaException.class, failure -> connection.loop().failed(explain(failure)))
                .join();
    }

    private static RuntimeException explain(MetaException failure) {
        return switch (failure.kind()) {
            case BAD_VERSION, NO_NODE, NOT_EMPTY ->
                new CommandFailure(
                        ExitCode.CONFLICT,
                        "garbage collection was not resumed, because a bookie has just changed its report; run the command again");
            default -> failure;
        };
    }
}
