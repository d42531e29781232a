package io.daybook.cli.backup;

import io.daybook.backup.archive.ArchiveRestore;
import io.daybook.backup.archive.ArchiveRestoreOptions;
import io.daybook.backup.archive.ArchiveRestoreReport;
import io.daybook.backup.archive.ArchiveRestoreReport.Outcome;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.proxy.kafka.group.StoredGroups;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Mode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Runs an {@link ArchiveRestore} for {@code archive restore} and {@code cluster restore}, and prints its report. */
public final class RestoreFromArchive {
    private RestoreFromArchive() {}

    /** The output for one stream; see {@link ArchiveRestoreReport.Row}. */
    record Restored(
            String stream,
            String id,
            @Nullable Long lastOffset,
            @Nullable String lastTime,
            @Nullable Long nextOffset,
            int cursors) {}

    /** Returns what the operator confirms. */
    public static String action(String uri, Mode mode) {
        return switch (mode) {
            case REHEARSAL -> "fill the namespace with read-only streams from " + uri;
            case MOVE -> "take the archive %s over from its cluster".formatted(uri);
            default ->
                "take the archive %s over from its cluster, and give up the records that it lacks".formatted(uri);
        };
    }

    /** Restores one namespace, and returns the exit code. */
    public static int run(
            Connection connection, String root, String name, ArchiveRestoreOptions options, OutputOptions output)
            throws IOException {
        ArchiveRestoreReport report;
        try (Namespace namespace = connection.namespace(root, name);
                SameClusterStore store = connection.openBoundStore()) {
            NamespaceLayout layout = connection.binding(root, name).resolve().join();
            report = BackupCalls.await(new ArchiveRestore(
                            store,
                            layout,
                            namespace,
                            new StoredGroups(namespace, connection.loop())::addMissingOffsets,
                            connection.archiveConfig(),
                            new SecureEntropy(),
                            BackupCalls.reporter(connection.loop().clock()),
                            connection.loop())
                    .run(options));
        }
        if (report.outcome() == Outcome.FINISHED_EARLIER) {
            System.err.println("the restore from this archive has already finished");
            printNextSteps(report, options.mode());
            return ExitCode.OK;
        }
        output.print(new Table<>(
                Restored.class,
                report.streams().stream()
                        .map(row -> new Restored(
                                row.stream(),
                                row.id(),
                                row.lastOffset(),
                                Objects.toString(row.lastTime(), null),
                                row.nextOffset(),
                                row.cursors()))
                        .toList()));
        report.warnings().forEach(warning -> System.err.println("warning: " + warning));
        report.problems().forEach(problem -> System.err.println("incomplete: " + problem));
        if (report.outcome() == Outcome.INCOMPLETE) {
            System.err.println(
                    "no stream was restored, because the archive is incomplete or damaged; finish its copy or put the objects back, and repeat the command, or add --accept-data-loss");
            return ExitCode.PROBLEMS;
        }
        System.err.printf(
                "%s %d streams and %d offsets of Kafka groups%n",
                options.dryRun() ? "would restore" : "restored",
                report.streams().size(),
                report.groupOffsets());
        if (options.mode() != Mode.REHEARSAL) {
            checkBookies(connection, report);
        }
        if (!options.dryRun()) {
            printNextSteps(report, options.mode());
        }
        return ExitCode.OK;
    }

    private static void checkBookies(Connection connection, ArchiveRestoreReport report) {
        try (BookieRegistry registry = connection.registry()) {
            int writable = registry.follow(connection.loop()).join().writable().size();
            if (writable < report.bookiesNeeded()) {
                System.err.printf(
                        "warning: the replication of some streams needs %d bookies, but %d are writable; add bookies, or lower it with 'daybook stream config NAME'%n",
                        report.bookiesNeeded(), writable);
            }
        }
    }

    private static void printNextSteps(ArchiveRestoreReport report, Mode mode) {
        System.err.println("next steps:");
        nextSteps(report, mode).forEach(step -> System.err.println("- " + step));
    }

    private static List<String> nextSteps(ArchiveRestoreReport report, Mode mode) {
        List<String> steps = new ArrayList<>();
        String readers =
                "Let readers pass the skipped offsets: ReaderOptions.skipping(Gap.Reason.REMOVED) in Java, REMOVED in the gRPC field skip, or skip=removed over HTTP. Kafka consumers and 'daybook stream read NAME' need nothing.";
        if (mode == Mode.REHEARSAL) {
            steps.add(readers);
            steps.add(
                    "Discard this cluster after the rehearsal. Its streams reject appends, and lose the copies that the original cluster deletes.");
            return steps;
        }
        if (mode == Mode.DISASTER) {
            steps.add(
                    "Stop the old cluster if it still runs. It no longer changes the archive, but its writers continue, and their records are lost.");
            steps.add(
                    "Check the access rules and revoked tokens%s. A rule that was removed later, or a token that was revoked later, works again."
                            .formatted(
                                    report.settingsTime() == null ? "" : ", which are from " + report.settingsTime()));
            steps.add(
                    "Repeat recent changes of retention and compaction, because older settings could delete records.");
            steps.add(readers);
            steps.add(
                    "Check the offsets with 'daybook group describe NAME' and 'daybook stream cursor list NAME'. A consumer that began shortly before the loss may have none, and then starts as a new one does.");
            steps.add(
                    "Delete the local state of Kafka Streams applications, and of other programs that have processed lost records.");
            steps.add("Let applications raise their fencing tokens, because the latest ones may be lost.");
        }
        steps.add(
                "Run 'daybook cluster resume-gc --yes' soon. Until then, nothing is archived, compacted or deleted, and topics are not created automatically.");
        steps.add("Run 'daybook cluster backup FILE', and connect the applications to this cluster.");
        return steps;
    }
}
