package io.daybook.cli;

import io.daybook.base.seam.MetaException;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Versioned;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code daybook cluster resume-gc}: resumes garbage collection after a metadata restore. */
@Command(
        name = "resume-gc",
        description =
                "Resumes the garbage collection that bookies stopped after ZooKeeper was restored from a backup. They then delete the ledgers that 'cluster restore-report' lists.",
        footer = {"", "Example: daybook cluster resume-gc --dry-run"})
final class ResumeGcCommand extends OnCluster {
    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    @Override
    int run(Connection connection) {
        List<Versioned<RestoreReport>> reports = RestoreReportCommand.read(connection);
        RestoreReportCommand.print(connection, reports, output);
        if (reports == null) {
            System.err.println("garbage collection is not stopped; nothing to do");
            return ExitCode.OK;
        }
        reports.forEach(report -> requireComplete(connection, report.value()));
        long copies =
                reports.stream().mapToLong(report -> report.value().count()).sum();
        if (confirm.proceed("resume garbage collection and delete %d ledger copies".formatted(copies))) {
            resume(connection, reports);
            System.err.println("garbage collection is resumed");
        }
        return ExitCode.OK;
    }

    /** A bookie that is down cannot finish its report, and must not block the cluster. */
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
