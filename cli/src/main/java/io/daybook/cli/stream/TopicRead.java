package io.daybook.cli.stream;

import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.BufferedOutput;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.Topics;
import io.daybook.stream.AcceptedLosses;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamReader;
import io.daybook.stream.metadata.CompactionState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code daybook topic read}: prints the records of all partitions. Only a few readers are open at a time, so the
 * memory for records does not grow with the number of partitions.
 */
@Command(
        name = "read",
        description =
                "Prints the current records of a topic with their partition and offset, one partition after another. Positions apply to each partition, and times are those of the append.",
        footer = {
            "",
            "Example: daybook topic read orders --last 1",
            "         daybook topic read orders --from -10m --format json",
            "         daybook topic read orders --partition 3 --from 1000 --count 10"
        })
final class TopicRead extends TopicCommand.Base {
    /** Opening a reader takes several round trips, so the next ones are opened in advance. */
    static final int OPEN_READERS_MAX = 16;

    @Parameters(index = "0", paramLabel = "TOPIC", description = "the topic's name")
    private String name = "";

    @Option(names = "--partition", paramLabel = "N", description = "read only this partition")
    private @Nullable Integer only;

    @Option(names = "--from", paramLabel = "POSITION", description = Positions.SYNTAX + " (default: head)")
    private @Nullable ReadPosition from;

    @Mixin
    private final EndOption to = new EndOption();

    @Option(
            names = {"-n", "--last"},
            paramLabel = "N",
            description =
                    "start N records before the tail of each partition, counting those that compaction has removed")
    private @Nullable Long last;

    @Option(
            names = {"--count", "--limit"},
            paramLabel = "N",
            description = "stop after N records in total")
    private long count = Long.MAX_VALUE;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description =
                    "output format, as in 'stream read': 'text' and 'base64' print the partition, the offset and the value, separated by tabs; 'json' and 'ndjson' add the field 'partition'; 'raw' prints only the values (default: text)")
    private @Nullable RecordEncoding format;

    private final BufferedOutput out = new BufferedOutput(System.out);
    private RecordEncoding encoding = RecordEncoding.TEXT;
    private long printed;

    /** A partition, with its head and tail at the start of the command. */
    private record Partition(int index, LogStream stream, long head, long tail, AcceptedLosses losses) {}

    @Override
    protected void check() {
        super.check();
        StreamPrinter.checkStart(from, last);
        encoding = RecordEncoding.forOutput(format, output);
        if (count < 0) {
            throw new CommandFailure(ExitCode.USAGE, "--count is %d; use 0 or more".formatted(count));
        }
        if (from != null) {
            to.checkNotBefore(from.start());
        }
    }

    @Override
    void prepare(Connection connection) {
        super.prepare(connection);
        if (from != null) {
            from = from.corrected(connection, "from");
        }
        to.correct(connection);
    }

    @Override
    int run(Namespace namespace) {
        List<Partition> all = open(namespace);
        checkStartExists(all);
        List<Partition> partitions = all.stream().filter(this::reachesStart).toList();
        // Readers that --count leaves unused are closed with the namespace.
        Deque<CompletableFuture<StreamReader>> readers = new ArrayDeque<>();
        for (int done = 0; done < partitions.size() && printed < count; done++) {
            while (readers.size() < Math.min(OPEN_READERS_MAX, partitions.size() - done)) {
                Partition next = partitions.get(done + readers.size());
                readers.add(next.stream().openReader(start(next), StreamPrinter.ACCEPTING_HOLES));
            }
            Partition partition = partitions.get(done);
            try (StreamReader reader = readers.remove().join()) {
                print(partition, reader);
            } catch (CompletionException e) {
                report(label(partition.index()), e);
            }
        }
        return exitCode();
    }

    private List<Partition> open(Namespace namespace) {
        int partitions = partitionCount(namespace, name).join();
        if (only != null && (only < 0 || only >= partitions)) {
            throw new CommandFailure(
                    ExitCode.NOT_FOUND,
                    "topic '%s' has no partition %d; choose 0 to %d".formatted(name, only, partitions - 1));
        }
        List<Partition> opened = new ArrayList<>();
        PipelinedReads.forEach(
                only != null
                        ? List.of(only)
                        : IntStream.range(0, partitions).boxed().toList(),
                index -> namespace
                        .open(Topics.streamName(name, index))
                        .thenCompose(stream -> stream.describe()
                                .thenCombine(
                                        stream.tail(),
                                        (info, tail) -> new Partition(
                                                index, stream, info.head(), tail, info.acceptedLosses()))),
                (index, opening) -> {
                    try {
                        opened.add(opening.join());
                    } catch (CompletionException e) {
                        report(label(index), e);
                    }
                });
        return opened;
    }

    private void checkStartExists(List<Partition> partitions) {
        long tail = partitions.stream().mapToLong(Partition::tail).max().orElse(Long.MAX_VALUE);
        if (only == null
                && exitCode() == 0
                && from != null
                && from.start().kind() == StartPosition.Kind.OFFSET
                && from.start().value() > tail) {
            throw new CommandFailure(
                    ExitCode.NOT_FOUND,
                    "no partition of topic '%s' has reached offset %d; use --from %d or less"
                            .formatted(name, from.start().value(), tail));
        }
    }

    /** Partitions differ in length, so those that end before a start offset are left out. */
    private boolean reachesStart(Partition partition) {
        StartPosition start = start(partition);
        return only != null || start.kind() != StartPosition.Kind.OFFSET || start.value() < partition.tail();
    }

    private void print(Partition partition, StreamReader reader) {
        long limit = to.isGiven() ? Math.min(partition.tail(), to.endOffset(partition.stream())) : partition.tail();
        print(partition, reader, limit, CompactionState.canSkipHoles(start(partition)));
    }

    private void print(Partition partition, StreamReader reader, long limit, boolean searched) {
        long next = Math.max(reader.offset(), limit);
        long printedWithoutHoles = printed + limit - reader.offset();
        while (printed < count && reader.offset() < limit) {
            Records records =
                    StreamPrinter.readBefore(reader, limit, count - printed).join();
            StreamPrinter.reportLosses(label(partition.index()), records, limit);
            for (ReadRecord record : records) {
                encoding.print(out, partition.index(), record);
                printed++;
            }
            out.flush();
        }
        LogStream stream = partition.stream();
        boolean holes = printed < printedWithoutHoles || searched;
        long end = holes && printed < count ? to.afterHoles(stream, limit) : limit;
        if (end > next) {
            try (StreamReader rest = stream.openReader(
                            StartPosition.offsetIn(stream.id(), next), StreamPrinter.ACCEPTING_HOLES)
                    .join()) {
                print(partition, rest, end, false);
            }
        }
    }

    private StartPosition start(Partition partition) {
        StartPosition head = StartPosition.headOf(partition.stream().id());
        if (last != null) {
            // The current tail may be far ahead of the one at which the output ends.
            long offset = partition.losses().offsetBefore(partition.tail(), last);
            return offset > partition.head()
                    ? StartPosition.offsetIn(partition.stream().id(), offset)
                    : head;
        }
        return from == null || from.start().kind() == StartPosition.Kind.HEAD ? head : from.start();
    }

    private String label(int partition) {
        return "partition %d of topic %s".formatted(partition, name);
    }
}
