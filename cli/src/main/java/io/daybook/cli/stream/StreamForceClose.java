package io.daybook.cli.stream;

import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.RecordDeletion;
import io.daybook.stream.LogStream;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream force-close}: abandons a segment whose bookies are permanently lost. */
@Command(
        name = "force-close",
        description =
                "Abandons a segment whose bookies are permanently lost, so that the stream can be written again. The segment's records are lost, and readers are notified of the gap. A segment with an intact copy in the archive is refused.",
        footer = {"", "Example: daybook stream force-close numbers --segment 7 --yes"})
final class StreamForceClose extends StreamCommand.SingleStreamCommand {
    @Option(
            names = "--segment",
            required = true,
            paramLabel = "SEQ",
            description = "the segment's number, as shown by 'stream info'")
    private long segment;

    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    // Null through a proxy.
    private @Nullable StreamNodes nodes;

    @Override
    void prepare(Connection connection) {
        nodes = streamNodes(connection);
    }

    @Override
    int run(Namespace namespace) {
        LogStream stream = open(namespace);
        if (confirm.isDryRun()) {
            checkNoIntactCopy(stream);
        }
        if (confirm.proceed("abandon segment %d of stream %s and its records".formatted(segment, name()))) {
            stream.forceClose(segment).join();
        }
        printStream(stream.describe().join());
        return ExitCode.OK;
    }

    private void checkNoIntactCopy(LogStream stream) {
        if (nodes == null) {
            if (stream.describe().join().archive() != null) {
                System.err.println(
                        "a dry run through a proxy does not check the archive; a segment with an intact copy will be refused");
            }
            return;
        }
        Archive archive = Objects.requireNonNull(nodes.archive());
        Versioned<StreamMetadata> found =
                nodes.readLinearizable(stream.id(), archive.loop()).join();
        if (found != null) {
            RecordDeletion.checkNoIntactCopy(found.value(), segment, archive, archive.loop())
                    .join();
        }
    }
}
