package io.daybook.cli.stream;

import io.daybook.base.exec.Futures;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FailureCodes;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.RecordDeletion;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream force-close}: abandons a segment whose bookies are permanently lost, and accepts losses. */
@Command(
        name = "force-close",
        description =
                "Abandons a segment whose bookies are permanently lost, so that the stream can be written again. The segment's records are lost, and readers are notified of the gap. Without --yes, the command reads the segment and reports what is readable. It refuses if the archive has an intact copy, or a bookie denies access.",
        footer = {"", "Example: daybook stream force-close numbers --segment 7 --dry-run"})
final class StreamForceClose extends StreamCommand.SingleStreamCommand {
    private static final long DESCRIBE_TIMEOUT_SECONDS = 35;

    @Option(
            names = "--segment",
            paramLabel = "SEQ",
            description = "the segment's number, as shown by 'stream info'; required without --accept-loss")
    private @Nullable Long sequence;

    @Option(
            names = "--accept-loss",
            description =
                    "let Kafka consumers and readers that accept holes pass the segment; without --segment, all segments that are lost already")
    private boolean acceptLoss;

    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    // Null if the command connects through a proxy.
    private @Nullable StreamNodes nodes;

    @Override
    protected void check() {
        super.check();
        if (sequence == null && !acceptLoss) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "name the segment to abandon with --segment SEQ, or accept the existing losses with --accept-loss");
        }
    }

    @Override
    void prepare(Connection connection) {
        nodes = streamNodes(connection);
    }

    @Override
    int run(Namespace namespace) {
        LogStream stream = open(namespace);
        return sequence == null ? acceptLosses(stream) : abandon(stream, sequence);
    }

    private int acceptLosses(LogStream stream) {
        StreamInfo info = stream.describe().join();
        List<String> lost = info.segments().stream()
                .filter(found -> found.state().equals("LOST"))
                .map(found -> "segment %d (offsets %d to %d)"
                        .formatted(found.sequence(), found.startOffset(), found.endOffset() - 1))
                .toList();
        if (lost.isEmpty()) {
            System.err.printf(
                    "stream %s has no segment in the state LOST; to abandon an unreadable segment, add --segment SEQ%n",
                    name());
        } else if (confirm.proceed("accept the loss of %s of stream %s".formatted(String.join(", ", lost), name()))) {
            info = stream.acceptLosses().join();
        }
        printStream(info);
        return ExitCode.OK;
    }

    private int abandon(LogStream stream, long segment) {
        if (confirm.isDryRun()) {
            checkNoIntactCopy(stream, segment);
        }
        String action = "abandon segment %d of stream %s and its records%s"
                .formatted(segment, name(), acceptLoss ? ", and accept the loss" : "");
        if (confirm.isConfirmed()) {
            printStream((acceptLoss ? stream.acceptLoss(segment) : stream.forceClose(segment)).join());
            return ExitCode.OK;
        }
        StreamInfo info = null;
        try {
            info = stream.describe()
                    .orTimeout(DESCRIBE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .join();
            printWhatIsReadable(stream, info, segment);
        } catch (CommandFailure | CompletionException unknown) {
            Throwable cause = Futures.cause(unknown);
            String reason = cause instanceof TimeoutException
                    ? "the stream's tail cannot be found; 'daybook cluster status' shows which bookies are down"
                    : cause.getMessage();
            if (FailureCodes.isDeniedByBookie(cause)) {
                throw new CommandFailure(ExitCode.REFUSED, "segment %d may be intact: %s".formatted(segment, reason));
            }
            System.err.printf(
                    "cannot check segment %d, so abandon it only if an error has named it: %s%n", segment, reason);
        }
        confirm.proceed(action);
        if (info == null) {
            return ExitCode.UNAVAILABLE;
        }
        printStream(info);
        return ExitCode.OK;
    }

    /** Reads the segment, so that the operator notices a wrong segment number, or bookies that have returned. */
    private static void printWhatIsReadable(LogStream stream, StreamInfo info, long segment) {
        for (StreamInfo.Segment found : info.segments()) {
            long from = Math.max(info.head(), found.startOffset());
            long to = found.state().equals("OPEN") ? info.tail() : found.endOffset();
            if (found.sequence() == segment && Set.of("OPEN", "CLOSED").contains(found.state()) && from < to) {
                RecordScan scan = RecordScan.of(stream, StartPosition.offset(from), to);
                System.err.println(
                        scan.damage() == null
                                ? "warning: all %,d known records of segment %d can be read; do not abandon it unless an error has named it"
                                        .formatted(scan.records(), segment)
                                : "%,d records of segment %d can be read and saved; then %s"
                                        .formatted(scan.records(), segment, scan.damage()));
            }
        }
    }

    private void checkNoIntactCopy(LogStream stream, long segment) {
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
