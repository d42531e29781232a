package io.daybook.cli.archive;

import io.daybook.base.seam.ObjectStoreException;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FailureCodes;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.archive.LocationLog;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.proto.MoveRecord;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code daybook archive status}: probes the store, and prints the progress that the workers have recorded. */
@Command(
        name = "status",
        description = {
            "Prints the archive's location, the store's response, and how much of each stream is copied and evicted. The exposure is the age of a stream's oldest record that is not in the archive. A deleted stream is listed until its objects are gone.",
            "Exits with 5 if the store is unavailable, with 6 if it denies access or is read-only for this cluster, and with 7 if the archiving of a stream fails."
        },
        footer = {"", "Example: daybook archive status"})
final class ArchiveStatusCommand extends ConnectedCommand {
    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Parameters(
            arity = "0..1",
            paramLabel = "NAME",
            description = "the name of a stream, or of a topic with all its partitions (default: all archived streams)")
    private @Nullable String name;

    record Overview(String location, String store, int workers, boolean restoring, List<ArchiveRow> streams) {}

    @Override
    protected void check() {
        namespace.check();
    }

    @Override
    protected int run(Connection connection) {
        try (ArchiveSession session = new ArchiveSession(connection, namespace);
                Namespace opened = connection.namespace(namespace.root, namespace.name)) {
            List<ArchiveRow> rows = rows(session, opened);
            int exitCode = rows.stream().anyMatch(row -> row.failure() != null) ? ExitCode.PROBLEMS : ExitCode.OK;
            String response = "ok";
            try {
                session.await(session.archive()::checkOwnership);
            } catch (ObjectStoreException failure) {
                response = String.valueOf(failure.getMessage());
                exitCode = FailureCodes.exitCode(failure);
            }
            print(new Overview(session.location(), response, session.workers(), session.isRestoring(), rows));
            printWarnings(session.policy());
            return exitCode;
        }
    }

    private List<ArchiveRow> rows(ArchiveSession session, Namespace opened) {
        if (name != null) {
            return session.rows(session.find(name), opened);
        }
        List<ArchiveRow> rows = new ArrayList<>();
        List<StreamMetadata> streams = new ArrayList<>();
        session.forEachArchived(streams::add, (id, failure) -> rows.add(ArchiveRow.unreadable(id, failure)));
        rows.addAll(session.rows(streams, opened));
        rows.sort(ArchiveRow.BY_NAME);
        return rows;
    }

    private static void printWarnings(NamespacePolicy policy) {
        if (policy.getUnloggedLocationsCount() > 0) {
            System.err.println("warning: " + LocationLog.UNLOGGED);
        }
        if (policy.hasMove()) {
            System.err.println(
                    policy.getMove().getPhase() == MoveRecord.Phase.FINAL
                            ? "warning: appends are blocked for a move to another cluster; 'daybook archive run --cancel-final' admits them again"
                            : "warning: appends are blocked, and the command for that has not finished; run 'daybook archive run --final' or 'daybook archive run --cancel-final'");
        }
    }

    private void print(Overview overview) {
        output.printFields(overview);
        if (!output.json() && !overview.streams().isEmpty()) {
            System.out.println();
            output.print(new Table<>(ArchiveRow.class, overview.streams()));
        }
        if (overview.workers() == 0) {
            System.err.println("warning: " + ArchiveRun.NO_WORKER);
        }
        if (overview.restoring()) {
            System.err.println(
                    "warning: archiving is paused after a restore, until 'daybook cluster resume-gc'; a rehearsal never archives");
        }
    }
}
