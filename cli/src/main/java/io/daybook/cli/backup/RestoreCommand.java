package io.daybook.cli.backup;

import io.daybook.backup.BackedUpNamespace;
import io.daybook.backup.BackupFormat;
import io.daybook.backup.BackupLoader;
import io.daybook.backup.BackupLoader.Target;
import io.daybook.backup.BackupSummary;
import io.daybook.backup.archive.ArchiveRestoreOptions;
import io.daybook.backup.reconcile.Findings;
import io.daybook.backup.reconcile.LedgerOutcome;
import io.daybook.backup.reconcile.Reconciliation;
import io.daybook.backup.reconcile.RestoreOptions;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Loop;
import io.daybook.base.objects.ObjectStores;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Mode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook cluster restore}: loads a backup into an empty ZooKeeper, and reconciles it with the bookies. */
@Command(
        name = "restore",
        description = {
            "Loads a backup of the metadata into an empty ZooKeeper, and adds the newer records that the bookies and the archive hold to their streams. Prints what has become of each newer ledger.",
            "With --in-place, does the same for a ZooKeeper that was started from a copy of its own files.",
            "With --bookies-lost, restores the backup's namespaces from their archives into a new cluster, as 'archive restore' does. Streams that were not archived come back empty.",
            "Exits with 7 while streams are held, which means that they reject writers. Run the command again to continue."
        },
        footer = {"", "Example: daybook cluster restore metadata.backup --dry-run"})
public final class RestoreCommand extends ConnectedCommand {
    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "the file from 'cluster backup', or - for standard input")
    private @Nullable Path file;

    @Option(
            names = "--in-place",
            description = "load no file, because ZooKeeper's own data directories have been restored")
    private boolean inPlace;

    @Option(
            names = "--force",
            description =
                    "with --in-place, hold all streams and stop garbage collection even if no bookie has detected the rollback; not needed to continue a restore, unless the command asks for it")
    private boolean force;

    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    @Option(names = "--load-only", description = "stop before the reconciliation, so that --dry-run can preview it")
    private boolean loadOnly;

    @Option(names = "--wait", paramLabel = "DURATION", description = "how long to wait for the bookies (default: 2m)")
    private @Nullable Duration wait;

    @Option(
            names = "--bookie",
            paramLabel = "ID",
            description = "also wait for this bookie, which has joined after the backup; may be repeated")
    private List<String> bookies = new ArrayList<>();

    @Option(
            names = "--decommissioned",
            paramLabel = "ID",
            description =
                    "do not wait for this bookie, whose data was moved to others after the backup; may be repeated")
    private List<String> decommissioned = new ArrayList<>();

    @Option(
            names = "--accept-data-loss",
            description =
                    "open all streams to writers, even if bookies are missing or records cannot be restored; offsets that only missing bookies know can be used again")
    private boolean acceptDataLoss;

    @Option(
            names = "--archive-lost",
            description =
                    "do not wait for an archive that cannot be read, because it is destroyed; streams that then lack records also need --accept-data-loss")
    private boolean archiveLost;

    @Option(
            names = "--archive-read-only",
            description =
                    "never change the archive, because the bookies are copies of those of a cluster that still uses it; 'archive init --take-over' ends this")
    private boolean archiveReadOnly;

    @Option(
            names = "--bookies-lost",
            description =
                    "all bookies are lost too, and this is a new cluster with running bookies; --accept-data-loss then accepts an incomplete archive, and --archive-read-only makes a rehearsal")
    private boolean bookiesLost;

    @Option(
            names = "--archive",
            paramLabel = "LOCATION",
            description = "with --bookies-lost, where the archive of the backup's only namespace is now")
    private @Nullable String archive;

    @Override
    protected void check() {
        if (archive != null && !bookiesLost) {
            throw new CommandFailure(ExitCode.USAGE, "--archive applies only to --bookies-lost");
        }
        if (bookiesLost
                && (inPlace
                        || loadOnly
                        || archiveLost
                        || wait != null
                        || !bookies.isEmpty()
                        || !decommissioned.isEmpty())) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--bookies-lost uses only the backup and the archive; omit --in-place, --load-only, --archive-lost, --wait, --bookie and --decommissioned");
        }
        if (inPlace == (file != null)) {
            throw new CommandFailure(ExitCode.USAGE, "specify either a FILE or --in-place");
        }
        if (force && !inPlace) {
            throw new CommandFailure(ExitCode.USAGE, "--force applies only to --in-place");
        }
        Stream.concat(bookies.stream(), decommissioned.stream())
                .forEach(bookie -> CommandFailure.checkUsage(() -> new BookieId(bookie)));
        if (loadOnly
                && (wait != null
                        || archiveLost
                        || archiveReadOnly
                        || !bookies.isEmpty()
                        || !decommissioned.isEmpty()
                        || (acceptDataLoss && !inPlace))) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--wait, --bookie, --decommissioned, --archive-lost, --archive-read-only and --accept-data-loss apply to the reconciliation, which --load-only skips");
        }
    }

    @Override
    protected int run(Connection connection) {
        return file == null ? restoreInPlace(connection) : restore(connection, file);
    }

    private int restoreInPlace(Connection connection) {
        boolean due = mustHold(connection);
        if (!due) {
            System.err.println(
                    "no new rollback was detected, so the previous restore continues; if ZooKeeper's files have been restored again, add --force");
        }
        boolean holds =
                due && confirm.proceed("suspend garbage collection, hold all streams and fence their current writers");
        if (due && !holds && BackupCalls.rollback(connection) != Rollback.HELD) {
            return ExitCode.OK;
        }
        if (holds) {
            BackupCalls.holdInPlace(
                    connection,
                    client.read().streams(),
                    reconciliation ->
                            force ? reconciliation.forceHoldInPlace() : reconciliation.holdInPlace(acceptDataLoss));
        }
        return reconcile(connection, Map.of(), List.of(), holds);
    }

    private boolean mustHold(Connection connection) {
        try (RepairAccess access = connection.retryingRepairs()) {
            Reconciliation preview = BackupCalls.reconciliation(
                    connection, access, List.of(), client.read().streams());
            if (force) {
                preview.checkForcedHoldInPlace().join();
                return true;
            }
            return preview.mustHoldInPlace(acceptDataLoss).join();
        }
    }

    private int restore(Connection connection, Path file) {
        try (FileChannel channel = open(file)) {
            BackupSummary backup = BackupFormat.verify(fromStart(channel));
            System.err.println("verified the backup of " + backup.describe());
            if (bookiesLost) {
                return restoreFromArchives(connection, channel, backup);
            }
            BackupLoader loader = new BackupLoader(connection.store(), connection.uri(), backup, connection.loop());
            Target target = BackupCalls.await(loader.inspect());
            if (target != Target.LOADED) {
                String action = target == Target.EMPTY ? "load the backup into" : "resume loading the backup into";
                if (!confirm.proceed("%s the ZooKeeper at %s"
                        .formatted(action, connection.uri().connectString()))) {
                    return ExitCode.OK;
                }
                BackupCalls.await(loader.load(
                        target,
                        fromStart(channel),
                        BackupCalls.reporter(connection.loop().clock())));
            }
            System.err.println("the backup is loaded");
            return reconcile(connection, backup.incarnations(), backup.namespaces(), target != Target.LOADED);
        } catch (IOException failure) {
            throw new CommandFailure(
                    failure instanceof NoSuchFileException ? ExitCode.NOT_FOUND : ExitCode.FAILED,
                    "cannot restore from %s: %s"
                            .formatted(isStandardInput(file) ? "standard input" : file, FileReason.of(failure)),
                    failure);
        }
    }

    private int restoreFromArchives(Connection connection, FileChannel channel, BackupSummary backup)
            throws IOException {
        String moved = archive;
        if (moved != null && backup.namespaces().size() != 1) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--archive needs a backup with one namespace, but this one has %s; run 'daybook archive restore LOCATION --namespace NAME --yes' for each"
                            .formatted(backup.namespaces()));
        }
        Mode mode = archiveReadOnly ? Mode.REHEARSAL : Mode.DISASTER;
        int exitCode = ExitCode.OK;
        for (String path : backup.namespaces()) {
            NamespaceLayout layout = new NamespaceLayout(path);
            BackedUpNamespace namespace = BackedUpNamespace.read(fromStart(channel), layout);
            String uri = moved != null
                    ? CommandFailure.checkUsage(() -> ObjectStores.normalize(moved))
                    : namespace.policy().getArchive().getUri();
            if (uri.isEmpty()) {
                System.err.printf(
                        "%s is not restored, because it has no archive in the backup; if it has got one since, add --archive LOCATION%n",
                        path);
                exitCode =
                        namespace.streams().isEmpty() && backup.namespaces().size() > 1 ? exitCode : ExitCode.PROBLEMS;
                continue;
            }
            boolean dryRun = !confirm.proceed(RestoreFromArchive.action(uri, mode));
            System.err.printf("namespace %s, from %s%n", path, uri);
            ArchiveRestoreOptions options = new ArchiveRestoreOptions(uri, mode, dryRun, acceptDataLoss, namespace);
            exitCode = Math.max(
                    exitCode, RestoreFromArchive.run(connection, layout.streamRoot(), layout.name(), options, output));
        }
        return exitCode;
    }

    private static boolean isStandardInput(Path file) {
        return file.toString().equals("-");
    }

    /** Opens the backup. It is read twice, so standard input is copied to a temporary file, which has mode 600. */
    private static FileChannel open(Path file) throws IOException {
        if (!isStandardInput(file)) {
            return FileChannel.open(file);
        }
        FileChannel copy = FileChannel.open(
                Files.createTempFile("daybook-restore-", ".backup"),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
        try {
            System.in.transferTo(Channels.newOutputStream(copy));
            return copy;
        } catch (IOException | RuntimeException failure) {
            copy.close();
            throw failure;
        }
    }

    private static InputStream fromStart(FileChannel channel) throws IOException {
        return Channels.newInputStream(channel.position(0));
    }

    private int reconcile(
            Connection connection, Map<BookieId, Long> incarnations, List<String> namespaces, boolean justLoaded) {
        if (loadOnly) {
            System.err.println(
                    inPlace
                            ? "held streams reject writers until you run the command without --load-only"
                            : "streams reject writers until you run the command without --load-only");
            return ExitCode.OK;
        }
        Loop loop = connection.loop();
        ClusterLayout cluster = connection.layout();
        if (!new RestoreReports(connection.store(), cluster)
                .collectionStopped(loop)
                .join()) {
            System.err.println("the restore is finished, and garbage collection has been resumed; nothing to do");
            return ExitCode.OK;
        }
        boolean dryRun = !confirm.proceed("fence the newer ledgers and add them to their streams");
        RestoreOptions options = new RestoreOptions(
                incarnations,
                bookies.stream().map(BookieId::new).toList(),
                decommissioned.stream().map(BookieId::new).toList(),
                Objects.requireNonNullElse(wait, BackupCalls.DEFAULT_WAIT),
                justLoaded,
                dryRun,
                acceptDataLoss,
                archiveLost,
                archiveReadOnly);
        Findings findings;
        try (RepairAccess access = connection.retryingRepairs()) {
            findings = BackupCalls.reconcile(
                    connection,
                    BackupCalls.reconciliation(
                            connection, access, namespaces, client.read().streams()),
                    options);
        }
        List<LedgerOutcome> outcomes = findings.outcomes();
        output.print(new Table<>(LedgerOutcome.class, outcomes));
        long held = findings.count(LedgerOutcome.HELD);
        System.err.printf(
                "%s %d ledgers with %d records; ledgers kept: %d, ledgers gone: %d, streams held: %d%n",
                dryRun ? "would restore" : "restored",
                findings.count(LedgerOutcome.RESTORED),
                outcomes.stream().mapToLong(LedgerOutcome::records).sum(),
                findings.count(LedgerOutcome.KEPT),
                findings.count(LedgerOutcome.GONE),
                held);
        long renamed = outcomes.stream()
                .filter(row -> row.outcome().equals(LedgerOutcome.CREATED) && StreamName.isRestored(row.stream()))
                .count();
        if (renamed > 0) {
            System.err.printf(
                    "streams that are newer than the backup: %d; keep this report, which has their former names; rename those below _restored/ that you need, and delete the others%n",
                    renamed);
        }
        long contested = findings.count(LedgerOutcome.CONTESTED);
        if (contested > 0) {
            System.err.printf(
                    "streams whose names had passed to other streams: %d; they reject writers and readers until you rename or delete them; to keep a name, run 'daybook stream rename NAME NAME', and reset the topic's Kafka groups%n",
                    contested);
        }
        if (!dryRun && findings.count(LedgerOutcome.LOST) > 0) {
            System.err.println(
                    "readers stop at a lost segment until you run 'daybook stream force-close NAME --accept-loss --yes'");
        }
        if (held > 0) {
            System.err.println(
                    "held streams reject writers; start all bookies or put missing objects back, and run the command again, or add --accept-data-loss; if all bookies are lost, start a new cluster and use --bookies-lost; an unreadable archive has its own row above");
            return ExitCode.PROBLEMS;
        }
        if (!dryRun) {
            System.err.println(
                    "streams accept writers; garbage collection is stopped until you run 'daybook cluster resume-gc'");
        }
        return ExitCode.OK;
    }
}
