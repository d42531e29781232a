package io.daybook.cli.backup;

import io.daybook.backup.BackupFormat;
import io.daybook.backup.BackupHeader;
import io.daybook.backup.BackupSummary;
import io.daybook.backup.ClusterBackup;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Loop;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.LastBackup;
import io.daybook.namespace.metadata.NamespaceLayout;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook cluster backup}: saves the metadata of a running cluster in a file. */
@Command(
        name = "backup",
        description =
                "Saves the metadata of a running cluster: ledgers, streams, cursors, access rules and bookie identities, but no records. The file contains secrets, so only its owner can read it.",
        footer = {"", "Example: daybook cluster backup metadata.backup"})
public final class BackupCommand extends ConnectedCommand {
    @Parameters(paramLabel = "FILE", description = "the file to create, or - for standard output")
    private Path file = Path.of("-");

    @Option(
            names = "--overwrite",
            description =
                    "replace FILE if it exists, once the new backup is complete; a file that is not a backup of this cluster is renamed instead")
    private boolean overwrite;

    @Option(
            names = "--stream-root",
            paramLabel = "PATH",
            description =
                    "another ZooKeeper path with namespaces; may be repeated. The namespaces below /daybook, and all that have a ledger, are always saved")
    private List<String> streamRoots = new ArrayList<>();

    /** The result of {@code cluster backup}. */
    record Saved(
            String file,
            String instanceId,
            String started,
            List<String> namespaces,
            long streams,
            long ledgers,
            long nodes,
            String checksum) {}

    @Override
    protected void check() {
        streamRoots.forEach(
                root -> CommandFailure.checkUsage(() -> NamespaceLayout.of(root, NamespaceOptions.DEFAULT_NAME)));
        if (toStandardOutput()) {
            if (output.json() || overwrite) {
                throw new CommandFailure(
                        ExitCode.USAGE, "-o json and --overwrite need a file name, because - selects standard output");
            }
            if (System.console() != null) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "a backup is binary, and a terminal would damage it; redirect standard output, and do not use -t with kubectl or docker");
            }
        } else if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "%s is not a regular file; name a file, or - for standard output".formatted(file));
            }
            if (!overwrite) {
                throw new CommandFailure(
                        ExitCode.CONFLICT, "%s exists; choose another name, or add --overwrite".formatted(file));
            }
        }
    }

    private boolean toStandardOutput() {
        return file.toString().equals("-");
    }

    @Override
    protected int run(Connection connection) {
        try {
            if (toStandardOutput()) {
                BackupSummary saved = save(connection, System.out);
                if (System.out.checkError()) {
                    throw new IOException("standard output was closed, or is full");
                }
                record(connection, saved);
                System.err.println("saved " + saved.describe());
                return ExitCode.OK;
            }
            BackupSummary saved = saveAtomically(connection);
            record(connection, saved);
            output.print(
                    new Saved(
                            file.toString(),
                            saved.header().instanceId(),
                            saved.header().started().toString(),
                            saved.namespaces(),
                            saved.streams(),
                            saved.ledgers(),
                            saved.nodes(),
                            saved.checksum()),
                    "saved %s in %s".formatted(saved.describe(), file));
            return ExitCode.OK;
        } catch (IOException failure) {
            throw new CommandFailure(
                    ExitCode.FAILED, "cannot write the backup %s: %s".formatted(file, FileReason.of(failure)), failure);
        }
    }

    private static void record(Connection connection, BackupSummary saved) {
        LastBackup.record(
                        connection.store(), connection.layout(), saved.header().started(), connection.loop())
                .join();
    }

    private BackupSummary saveAtomically(Connection connection) throws IOException {
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());

        // A temporary file has mode 600 from its creation.
        Path partial = Files.createTempFile(directory, "." + file.getFileName() + ".", ".partial");
        partial.toFile().deleteOnExit();
        try {
            BackupSummary saved;
            try (FileChannel channel = FileChannel.open(partial, StandardOpenOption.WRITE)) {
                saved = save(connection, Channels.newOutputStream(channel));
                channel.force(true);
            }
            if (overwrite) {
                keepBackupOfAnotherCluster(saved.header(), directory);
                Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
            } else {
                // Without options, the move fails if the file has been created meanwhile.
                Files.move(partial, file);
            }
            try (FileChannel parent = FileChannel.open(directory)) {
                parent.force(true);
            }
            return saved;
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    /** If a cluster is initialized by mistake after a loss, a scheduled backup must not replace the one that is needed. */
    private void keepBackupOfAnotherCluster(BackupHeader current, Path directory) throws IOException {
        if (!Files.exists(file) || Files.size(file) == 0) {
            return;
        }
        String reason;
        try (InputStream in = Files.newInputStream(file)) {
            String cluster = BackupFormat.readHeader(in).instanceId();
            if (cluster.equals(current.instanceId())) {
                return;
            }
            reason = "it is a backup of another cluster, " + cluster;
        } catch (IOException unreadable) {
            reason = FileReason.of(unreadable);
        }
        Path kept =
                directory.resolve(file.getFileName() + "." + current.started().toEpochMilli());
        Files.move(file, kept);
        System.err.printf("warning: the previous %s is kept as %s: %s%n", file, kept, reason);
    }

    private BackupSummary save(Connection connection, OutputStream to) throws IOException {
        List<String> roots = Stream.concat(Stream.of(NamespaceOptions.DEFAULT_ROOT), streamRoots.stream())
                .toList();
        Loop loop = connection.loop();
        return BackupCalls.await(ClusterBackup.write(
                connection.store(), connection.uri(), roots, to, BackupCalls.reporter(loop.clock()), loop));
    }
}
