package io.daybook.cli.migrate;

import io.daybook.base.config.DataSize;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.DryRunOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.migrate.copy.CopyContext;
import io.daybook.migrate.copy.LogStatus;
import io.daybook.migrate.copy.Migration;
import io.daybook.migrate.copy.Migration.Phase;
import io.daybook.migrate.source.SourceConfig;
import io.daybook.migrate.source.SourceException;
import io.daybook.migrate.source.SourceNamespace;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.StreamName;
import io.daybook.stream.StreamException;
import io.daybook.stream.reader.ReaderConfig;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook migrate distributedlog}: copies logs to streams. */
@Command(
        name = "distributedlog",
        description =
                "Copies the logs of a DistributedLog namespace to streams, and verifies the copies. It never changes the source, and continues where an earlier run stopped. Exits with 7 if a log failed. See docs/migrate/distributedlog.md.",
        footer = {"", "Example: daybook migrate distributedlog distributedlog://127.0.0.1:2181/messaging --dry-run"})
final class MigrateDistributedLog extends ConnectedCommand {
    /** Many streams are read concurrently, and a search for a DLSN needs only one batch of each reader. */
    private static final ReaderConfig READERS = ReaderConfig.DEFAULT.withReadAheadSize(DataSize.mebibytes(2));

    @Mixin
    private final SourceOptions source = new SourceOptions();

    @Option(names = "--log", paramLabel = "NAME", description = "a log to migrate; may be repeated (default: all logs)")
    private List<String> logs = List.of();

    @Option(
            names = "--prefix",
            paramLabel = "TEXT",
            description = "text to put before the name of each stream, such as 'billing/'")
    private String prefix = "";

    @Mixin
    private final DryRunOptions confirm = new DryRunOptions();

    @Option(
            names = "--follow",
            description = "keep copying new records and logs, until another run has cut all logs over")
    private boolean follow;

    @Option(
            names = "--cutover",
            description =
                    "finish the copy of each log that has no writer, and hand its stream to the applications; no later run changes that stream")
    private boolean cutover;

    @Option(
            names = "--verify",
            description = "only compare all records of the streams with the logs, and change nothing")
    private boolean verify;

    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Override
    protected void check() {
        namespace.check();
        source.check();
        if (Stream.of(confirm.dryRun(), follow, cutover, verify)
                        .filter(given -> given)
                        .count()
                > 1) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--dry-run, --follow, --cutover and --verify are separate steps; give only one of them");
        }
        // DistributedLog accepts a leading slash, which is not part of the name.
        logs = logs.stream().map(log -> log.replaceFirst("^/", "")).toList();
        try {
            (logs.isEmpty() ? List.of("LOG") : logs).forEach(log -> new StreamName(prefix + log).value());
        } catch (StreamException.Invalid invalid) {
            throw new CommandFailure(ExitCode.USAGE, invalid.getMessage() + "; correct --prefix or --log", invalid);
        }
    }

    @Override
    protected int run(Connection connection) throws IOException {
        SourceConfig config = source.read();
        AtomicLong records = new AtomicLong();
        try (SourceNamespace from = new SourceNamespace(config);
                Namespace to = connection.namespace(namespace.root, namespace.name, READERS, Migration.OWNER_NAME)) {
            System.err.println("reading " + config.uri());
            Migration migration = new Migration(
                    new CopyContext(from, to, prefix, records::addAndGet, message -> System.err.println(message)),
                    logs,
                    SystemClock.INSTANCE);
            // After a signal, the process exits when the streams have been released.
            try (ShutdownSignal signal = new ShutdownSignal();
                    to;
                    from;
                    migration) {
                if (migration.statuses().isEmpty()) {
                    throw new CommandFailure(
                            ExitCode.NOT_FOUND, "%s has no logs; check its path".formatted(config.uri()));
                }
                runPhases(new MigrationProgress(migration, records, signal));
                return report(migration.statuses());
            }
        } catch (SourceException failure) {
            int exitCode = switch (failure.kind()) {
                case INVALID -> ExitCode.USAGE;
                case NOT_FOUND -> ExitCode.NOT_FOUND;
                case UNREADABLE -> ExitCode.UNAVAILABLE;
            };
            throw new CommandFailure(
                    exitCode, "cannot read %s: %s".formatted(config.uri(), failure.getMessage()), failure);
        }
    }

    private void runPhases(MigrationProgress progress) {
        progress.runCountingLogs("plan", confirm.dryRun() ? Phase.DRY_RUN : Phase.PLAN);
        if (verify) {
            progress.runCountingRecords("verify", Phase.VERIFY_ALL);
        } else if (!confirm.dryRun()) {
            progress.runCountingRecords("copy", Phase.COPY);
            progress.runCountingRecords("verify", Phase.VERIFY_NEW);
        }
        if (follow) {
            progress.follow();
        } else if (cutover) {
            progress.runCountingLogs("cutover", Phase.CUT_OVER);
        }
    }

    private int report(List<LogStatus> statuses) {
        output.print(new Table<>(LogStatus.class, statuses));
        System.err.println(MigrationProgress.countStates(statuses));
        return statuses.stream().anyMatch(status -> status.problem() != null) ? ExitCode.PROBLEMS : ExitCode.OK;
    }
}
