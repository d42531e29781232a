package io.daybook.cli.stream;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.writer.TailCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook stream check}: checks that a stream's metadata is consistent with its ledgers. */
@Command(
        name = "check",
        description =
                "Checks a stream's metadata against its ledgers, and against the archive for evicted segments. It also reads the data that the next writer needs to open the stream. Exits with 7 if it finds a problem.",
        footer = {"", "Example: daybook stream check numbers --records"})
final class StreamCheck extends ConnectedCommand {
    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Parameters(index = "0", paramLabel = "NAME", description = "the stream's name")
    private String name = "";

    @Option(names = "--records", description = "also read every record")
    private boolean records;

    record Findings(String stream, int segments, long records, List<String> problems) {}

    @Override
    protected void check() {
        namespace.check();
    }

    @Override
    protected int run(Connection connection) {
        List<String> problems = new ArrayList<>();
        long read = 0;
        try (Namespace opened = connection.namespace(namespace.root, namespace.name)) {
            LogStream stream = opened.open(name).join();
            StreamInfo info = stream.describe().join();
            PartitionNotice.print(info);
            for (StreamInfo.Segment segment : info.segments()) {
                check(segment, connection, problems);
            }
            StreamNodes nodes = connection.streamNodes(namespace.root, namespace.name);
            if (info.archive() != null) {
                problems.addAll(checkEvicted(stream, nodes, connection.loop()));
            }
            boolean readable = problems.isEmpty();
            if (readable) {
                if (records) {
                    RecordScan scan = RecordScan.of(stream, StartPosition.headOf(stream.id()), info.tail());
                    read = scan.records();
                    if (scan.damage() != null) {
                        problems.add(scan.damage());
                    }
                }
                problems.addAll(TailCheck.run(
                                readMetadata(stream, nodes, connection.loop()),
                                connection.ledgers(),
                                connection.checkedClock(),
                                connection.loop())
                        .join());
            }
            if (output.json()) {
                JsonOutput.print(new Findings(name, info.segments().size(), read, problems));
            } else {
                problems.forEach(output::printLine);
                System.err.printf(
                        "segments checked: %d, records read: %,d, problems: %d%s%n",
                        info.segments().size(),
                        read,
                        problems.size(),
                        records && !readable ? "; the records are read only if the segments have no problem" : "");
            }
        }
        return problems.isEmpty() ? ExitCode.OK : ExitCode.PROBLEMS;
    }

    private static void check(StreamInfo.Segment segment, Connection connection, List<String> problems) {
        if (segment.lossAccepted()) {
            System.err.printf(
                    "the loss of segment %d is accepted, with offsets %d to %d%n",
                    segment.sequence(), segment.startOffset(), segment.endOffset() - 1);
            return;
        }
        if (segment.state().equals("LOST")) {
            problems.add("segment %d is lost, with offsets %d to %d"
                    .formatted(segment.sequence(), segment.startOffset(), segment.endOffset() - 1));
            return;
        }
        if (segment.ledger() < 0) {
            return;
        }
        LedgerMetadata ledger =
                Connection.joinUnlessDeleted(connection.ledgers().metadata(new LedgerId(segment.ledger())));
        if (ledger == null) {
            problems.add("ledger %d of segment %d does not exist".formatted(segment.ledger(), segment.sequence()));
        } else if (segment.state().equals("CLOSED") && ledger.state() != LedgerState.CLOSED) {
            problems.add("segment %d is closed, but its ledger %d is %s"
                    .formatted(segment.sequence(), segment.ledger(), ledger.state()));
        } else if (segment.state().equals("CLOSED") && ledger.length() != segment.bytes()) {
            problems.add("segment %d has %d bytes, but its ledger %d has %d"
                    .formatted(segment.sequence(), segment.bytes(), segment.ledger(), ledger.length()));
        }
    }

    private List<String> checkEvicted(LogStream stream, StreamNodes nodes, Loop loop) {
        List<SegmentInfo> evicted = evicted(readMetadata(stream, nodes, loop));
        if (evicted.isEmpty()) {
            return List.of();
        }
        ArchiveCatalog catalog = new ArchiveCatalog(Objects.requireNonNull(nodes.archive()));
        Map<String, String> problems;
        try {
            problems = Async.on(loop, () -> catalog.copies(stream.id(), copy -> true))
                    .join()
                    .problems(evicted);
        } catch (CompletionException failure) {
            if (Futures.cause(failure) instanceof ObjectStoreException refused) {
                return List.of("the evicted segments cannot be read now: " + refused.getMessage());
            }
            throw failure;
        }
        // Read the metadata again: a segment that was removed during the check has rightly lost its copy.
        return evicted(readMetadata(stream, nodes, loop)).stream()
                .filter(segment -> problems.containsKey(segment.copy()))
                .map(segment -> "segment %d is evicted, but %s".formatted(segment.seq(), problems.get(segment.copy())))
                .toList();
    }

    private static List<SegmentInfo> evicted(StreamMetadata stream) {
        return stream.segments().stream()
                .filter(segment ->
                        segment.evicted() && segment.copy() != null && ArchiveState.isRetained(stream, segment))
                .toList();
    }

    private StreamMetadata readMetadata(LogStream stream, StreamNodes nodes, Loop loop) {
        Versioned<StreamMetadata> found =
                nodes.readLinearizable(stream.id(), loop).join();
        if (found == null) {
            throw new CommandFailure(ExitCode.NOT_FOUND, "stream %s was deleted during the check".formatted(name));
        }
        return found.value();
    }
}
