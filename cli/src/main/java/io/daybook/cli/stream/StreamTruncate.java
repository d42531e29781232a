package io.daybook.cli.stream;

import io.daybook.base.time.SystemClock;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.DryRunOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.SpaceNotes;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.namespace.Namespace;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamInfo;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream truncate}: deletes the oldest records of a stream. */
@Command(
        name = "truncate",
        description =
                "Deletes the records before a position. Their disk space is freed later, one segment at a time; 'daybook cluster free-space' frees it now.",
        footer = {
            "",
            "Example: daybook stream truncate numbers --before 1000",
            "         daybook stream truncate numbers --before -7d"
        })
final class StreamTruncate extends StreamCommand.SingleStreamCommand {
    @Option(names = "--before", required = true, paramLabel = "POSITION", description = Positions.SYNTAX)
    private StartPosition before = StartPosition.head();

    @Mixin
    private final DryRunOptions confirm = new DryRunOptions();

    /** Whether no bookie is read-only. It stays false through a proxy, which does not report the state of bookies. */
    private boolean allWritable;

    @Override
    void prepare(Connection connection) {
        try (BookieRegistry registry = connection.registry()) {
            allWritable = registry.follow(connection.loop()).join().readOnly().isEmpty();
        }
    }

    @Override
    int run(Namespace namespace) {
        LogStream stream = open(namespace);
        StreamInfo now = stream.describe().join();
        if (confirm.dryRun()) {
            checkPosition(stream, before, throughProxy(), SystemClock.INSTANCE.millis());
        }
        if (confirm.proceed("delete records of stream %s, which has offsets %d to %d, before %s"
                .formatted(name(), now.head(), now.tail(), Positions.text(before)))) {
            now = stream.truncate(before).join();
            if (!allWritable) {
                System.err.println(SpaceNotes.TRUNCATED_STREAM);
            }
        }
        printStream(now);
        return ExitCode.OK;
    }

    /** Validates {@code before} for a dry run: fails as the truncation would, but deletes nothing. */
    static void checkPosition(LogStream stream, StartPosition before, boolean throughProxy, long localMillis) {
        if (before.kind() != StartPosition.Kind.TIME) {
            stream.openReader(before, ReaderOptions.skipping(Gap.Reason.TRUNCATED, Gap.Reason.REMOVED))
                    .join()
                    .close();
        } else {
            // An older proxy would treat this request as a real truncation. Through a proxy, therefore, send the time
            // 0, which deletes no records.
            stream.truncationOffset(throughProxy ? 0 : before.value(), OptionalLong.of(localMillis))
                    .join();
        }
    }
}
