package io.daybook.cli.backup;

import io.daybook.backup.BackupException;
import io.daybook.backup.Reporter;
import io.daybook.backup.archive.ArchivedOffsets;
import io.daybook.backup.reconcile.Findings;
import io.daybook.backup.reconcile.LedgerOutcome;
import io.daybook.backup.reconcile.Reconciliation;
import io.daybook.backup.reconcile.RestoreOptions;
import io.daybook.base.error.DaybookException;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Clock;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.Progress;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.HeartbeatRequests;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.RestoreState;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.metadata.ClusterBinding;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.retention.JanitorConfig;
import io.daybook.proxy.kafka.group.StoredGroups;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.ArchiveGroupOffset;
import io.daybook.stream.writer.WriterConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Connects the commands to the operations of the module {@code backup}. */
public final class BackupCalls {
    /** How long a restore waits for the bookies. */
    static final Duration DEFAULT_WAIT = Duration.ofMinutes(2);

    private BackupCalls() {}

    /** Returns a reporter that prints to standard error. */
    static Reporter reporter(Clock clock) {
        return new Reporter() {
            @Override
            public void message(String text) {
                System.err.println(text);
            }

            @Override
            public Task begin(String task, String unit, long total) {
                Progress progress = new Progress(task, unit, total, clock);
                return new Task(() -> progress.step(1), progress::close);
            }
        };
    }

    /** Waits for an operation, and translates its failures. */
    public static <T extends @Nullable Object> T await(Promise<T> operation) throws IOException {
        try {
            return operation.join();
        } catch (CompletionException failure) {
            if (Futures.cause(failure) instanceof UncheckedIOException file) {
                throw new IOException(FileReason.of(Objects.requireNonNull(file.getCause())), file);
            }
            if (Futures.cause(failure) instanceof BackupException refused) {
                int code = switch (refused.kind()) {
                    case INVALID -> ExitCode.USAGE;
                    case REFUSED -> ExitCode.REFUSED;
                    case CONFLICT -> ExitCode.CONFLICT;
                };
                throw new CommandFailure(code, String.valueOf(refused.getMessage()), refused);
            }
            throw failure;
        }
    }

    /** Returns the quoted command that continues a restore. */
    public static String restoreCommand(RestoreState state) {
        return "'daybook cluster restore %s --yes'".formatted(state.isInPlace() ? "--in-place" : "FILE");
    }

    /** Reads the state of a rollback, after the bookies have had time to detect one. */
    public static Rollback rollback(Connection connection) {
        new HeartbeatRequests(connection.store(), connection.layout())
                .awaitCheck(connection.loop())
                .join();
        return new RestoreReports(connection.store(), connection.layout())
                .rollback(connection.loop())
                .join();
    }

    /**
     * Holds the streams with {@code hold}, which is {@link Reconciliation#holdInPlace} or
     * {@link Reconciliation#forceHoldInPlace}.
     */
    static void holdInPlace(
            Connection connection, WriterConfig settings, Function<Reconciliation, Promise<Void>> hold) {
        try (RepairAccess access = connection.retryingRepairs()) {
            hold.apply(reconciliation(connection, access, List.of(), settings)).join();
        }
        System.err.println("the streams are held");
    }

    /**
     * Reconciles the streams with the running bookies, and prints the rows that concern streams. If a rollback is
     * pending, first holds the streams and waits for the reports of the bookies. Only {@code cluster restore} releases
     * them despite a loss.
     */
    public static void repair(Connection connection, WriterConfig settings, boolean acceptDataLoss) {
        RestoreState restore = RestoreState.read(connection.store(), connection.layout(), connection.loop())
                .join();
        boolean rolledBack = rollback(connection) != Rollback.NONE;
        if (rolledBack) {
            holdInPlace(connection, settings, reconciliation -> reconciliation.holdInPlace(false));
        } else if (restore != null && !restore.reconciled()) {
            System.err.println("streams are still held; finish the restore with " + restoreCommand(restore));
            return;
        }
        RestoreOptions options = new RestoreOptions(
                Map.of(),
                List.of(),
                List.of(),
                rolledBack ? DEFAULT_WAIT : Duration.ZERO,
                rolledBack,
                false,
                acceptDataLoss && !rolledBack);
        try (RepairAccess access = connection.retryingRepairs()) {
            reconcile(connection, reconciliation(connection, access, List.of(), settings), options).outcomes().stream()
                    .filter(row -> !row.stream().isEmpty() || !row.namespace().isEmpty())
                    .forEach(row -> System.err.printf("%s: %s: %s%n", row.subject(), row.outcome(), row.reason()));
        }
    }

    /** Prepares a reconciliation of {@code namespaces}, and of those below the default stream root. */
    public static Reconciliation reconciliation(
            Connection connection, RepairAccess access, List<String> namespaces, WriterConfig settings) {
        List<String> all = new ArrayList<>(namespaces);
        ClusterBinding.namespaces(
                        connection.store(), connection.layout(), NamespaceOptions.DEFAULT_ROOT, connection.loop())
                .join()
                .forEach(layout -> all.add(layout.root()));
        return new Reconciliation(
                access,
                all,
                JanitorConfig.of(settings).mutations(),
                connection.archiveConfig(),
                connection.checkedClock(),
                reporter(connection.loop().clock()));
    }

    /** Runs a reconciliation, corrects the Kafka offsets that it has made stale, and records its end. */
    static Findings reconcile(Connection connection, Reconciliation reconciliation, RestoreOptions options) {
        Findings findings = reconciliation.run(options).join();
        if (options.dryRun()) {
            return findings;
        }
        Map<StreamId, Long> shortened = reconciliation.shortenedStreams().join();
        for (String path : reconciliation.namespaces()) {
            // A row without a stream is that of an unreadable archive, which may have partitions that seem lost.
            boolean groupsHeld = findings.outcomes().stream()
                    .anyMatch(row -> row.outcome().equals(LedgerOutcome.HELD)
                            && row.namespace().equals(path)
                            && (row.stream().isEmpty() || SystemStreams.isSystemName(row.stream())));
            try {
                if (!groupsHeld) {
                    correctOffsets(connection, new NamespaceLayout(path), shortened);
                }
            } catch (CompletionException failure) {
                String problem = "cannot check all offsets of the Kafka groups in %s: %s"
                        .formatted(path, Futures.cause(failure).getMessage());
                // The failure may be temporary, so only a run that has released nothing may give the correction up.
                if (!options.acceptDataLoss() || findings.count(LedgerOutcome.LOST) > 0) {
                    findings.outcomes().add(new LedgerOutcome("", path, "", LedgerOutcome.HELD, 0, problem));
                    continue;
                }
                System.err.println(problem + "; reset the offsets of the groups that skip records");
            }
        }
        reconciliation.finish().join();
        // Group streams can be created only once no stream is held.
        if (options.acceptDataLoss() && !options.archiveLost() && findings.count(LedgerOutcome.HELD) == 0) {
            reconciliation.namespaces().forEach(path -> addArchivedOffsets(connection, new NamespaceLayout(path)));
        }
        return findings;
    }

    /** The group streams may be lost with the bookies, and the janitor would replace the offsets in the archive. */
    private static void addArchivedOffsets(Connection connection, NamespaceLayout layout) {
        try {
            Map<StreamId, List<ArchiveGroupOffset>> offsets = ArchivedOffsets.read(
                            connection.store(), layout, connection.archiveConfig(), connection.loop())
                    .join();
            if (offsets.isEmpty()) {
                return;
            }
            try (Namespace namespace = connection.namespace(layout.streamRoot(), layout.name())) {
                int added = new StoredGroups(namespace, connection.loop())
                        .addMissingOffsets(offsets)
                        .join();
                if (added > 0) {
                    System.err.printf(
                            "restored %d offsets of Kafka groups in %s from the archive%n", added, layout.root());
                }
            }
        } catch (CompletionException failure) {
            if (!(Futures.cause(failure) instanceof DaybookException known)) {
                throw failure;
            }
            System.err.printf(
                    "warning: cannot restore the offsets of the Kafka groups in %s from the archive: %s; repeat this command before you start their consumers or resume garbage collection%n",
                    layout.root(), known.getMessage());
        }
    }

    private static void correctOffsets(Connection connection, NamespaceLayout layout, Map<StreamId, Long> shortened) {
        if (connection.store().get(layout.systemNames(), connection.loop()).join() == null) {
            return;
        }
        try (Namespace namespace = connection.namespace(layout.streamRoot(), layout.name())) {
            int changed = new StoredGroups(namespace, connection.loop())
                    .correctOffsetsAfterRestore(shortened)
                    .join();
            if (changed > 0) {
                System.err.printf(
                        "corrected %d offsets of Kafka groups in %s, whose partitions or records are lost%n",
                        changed, layout.root());
            }
        }
    }
}
