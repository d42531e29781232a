package io.daybook.cli.stream;

import io.daybook.base.error.Advice;
import io.daybook.base.exec.Futures;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.BufferedOutput;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Base class of the commands that print the records of a stream, and optionally commit their offsets to a cursor. */
abstract class StreamPrinter extends StreamCommand.SingleStreamCommand {
    static final ReaderOptions ACCEPTING_HOLES = ReaderOptions.skipping(Gap.Reason.REMOVED);

    private static final long RETRY_BACKOFF_MILLIS = 500;
    private static final int BATCH_RECORDS_MAX = 10_000;
    private static final int BATCH_BYTES_MAX = 4 << 20;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

    @Mixin
    final EndOption to = new EndOption();

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description =
                    "output format: 'text' prints one value per line; 'ndjson' one record per line, as in the HTTP API; 'json' one record per line, with text values; 'base64' one encoded value per line; 'raw' the values without separators (default: text)")
    private @Nullable RecordEncoding format;

    @Option(
            names = {"-n", "--last"},
            paramLabel = "N",
            description = "start N records before the tail, counting those that compaction has removed")
    private @Nullable Long last;

    @Option(
            names = "--cursor",
            paramLabel = "CURSOR",
            description =
                    "resume at this cursor, and commit the records that have been printed; a new cursor is created at the start position")
    private @Nullable String cursorName;

    @Option(names = "--take-over", description = "take over the cursor even if another consumer holds it")
    private boolean takeOver;

    private final BufferedOutput out = new BufferedOutput(System.out);
    private RecordEncoding encoding = RecordEncoding.TEXT;
    private @Nullable StartPosition start;
    private @Nullable LogStream stream;
    private @Nullable ConsumedCursor cursor;

    /** Returns the value of {@code --from}, if it was given. */
    abstract @Nullable ReadPosition from();

    abstract StartPosition defaultStart();

    /** Returns whether the command waits for new records at the tail. */
    abstract boolean follows();

    /** Prints records from {@code start} on, but none at or after the offset {@code end}. */
    abstract void print(Namespace namespace, StartPosition start, long end);

    @Override
    protected void check() {
        super.check();
        ReadPosition from = from();
        checkStart(from, last);
        if (takeOver && cursorName == null) {
            throw new CommandFailure(ExitCode.USAGE, "--take-over applies to a cursor; add --cursor NAME");
        }
        encoding = RecordEncoding.forOutput(format, output);
        if (from != null) {
            to.checkNotBefore(from.start());
        }
        if (follows()) {
            to.checkNotInFuture();
        }
        start = from != null ? from.start() : last != null ? StartPosition.last(last) : null;
    }

    /** Validates the values of {@code --from} and {@code --last}. */
    static void checkStart(@Nullable ReadPosition from, @Nullable Long last) {
        if (last != null && from != null) {
            throw new CommandFailure(ExitCode.USAGE, "--last and --from both set the start position; keep one");
        }
        if (last != null && last < 0) {
            throw new CommandFailure(ExitCode.USAGE, "--last is %d; use 0 or more".formatted(last));
        }
    }

    @Override
    final void prepare(Connection connection) {
        ReadPosition from = from();
        if (from != null) {
            start = from.corrected(connection, "from").start();
        }
        to.correct(connection);
    }

    @Override
    final int run(Namespace namespace) throws InterruptedException {
        // The notice must not delay or fail the reading, which reports a missing or unavailable stream itself.
        CompletableFuture<Void> notice = namespace
                .describe(name())
                .thenAccept(StreamPrinter::mentionFurtherPartitions)
                .exceptionally(reportedByTheRead -> null);
        printRecords(namespace);
        notice.join();
        return ExitCode.OK;
    }

    private static void mentionFurtherPartitions(StreamInfo stream) {
        StreamInfo.TopicPartition topic = stream.topic();
        if (topic != null && topic.partition() == 0) {
            int last = topic.partitionCount() - 1;
            System.err.printf(
                    "reading only partition 0 of topic %1$s; its further partitions are in %2$s, and 'daybook topic read %1$s' reads all%n",
                    topic.name(),
                    last == 1 ? topic.name() + "/1" : "%1$s/1 to %1$s/%2$d".formatted(topic.name(), last));
        }
    }

    private void printRecords(Namespace namespace) throws InterruptedException {
        StartPosition position = Objects.requireNonNullElse(start, defaultStart());
        long end = to.isGiven() ? to.endOffset(stream(namespace)) : EndOption.UNBOUNDED;
        String name = cursorName;
        if (name == null) {
            print(namespace, position, end);
            return;
        }
        LogStream found = stream(namespace);
        boolean startOverridden = start != null
                && found.cursors().join().stream().anyMatch(each -> each.name().equals(name));
        CursorOptions options = CursorOptions.DEFAULT.withTakeOver(takeOver).withStart(position);
        try (ConsumedCursor consumed = new ConsumedCursor(StreamCursors.acquire(found, name, options))) {
            consumed.stopOnExit();
            cursor = consumed;
            if (startOverridden) {
                System.err.printf(
                        "resuming cursor %s at offset %d; the start position applies only to a new cursor%n",
                        name, consumed.offset());
            }
            print(namespace, StartPosition.offsetIn(found.id(), consumed.offset()), end);
        }
    }

    /**
     * Returns the stream. Its name is resolved only once, because the offsets would not apply to a new stream that
     * reuses the name.
     */
    final LogStream stream(Namespace namespace) {
        if (stream == null) {
            stream = open(namespace);
        }
        return stream;
    }

    /**
     * Starts to read at most {@code countMax} records before the offset {@code end}. The batch is empty if the read
     * times out or finds only a hole. If {@code end} is in a hole, the reader moves beyond it.
     */
    static CompletableFuture<Records> readBefore(StreamReader reader, long end, long countMax) {
        int count = (int) Math.min(BATCH_RECORDS_MAX, Math.min(countMax, end - reader.offset()));
        return reader.next(count, BATCH_BYTES_MAX, READ_TIMEOUT)
                .thenApply(read -> new Records(
                        read.records().stream()
                                .filter(record -> record.offset() < end)
                                .toList(),
                        read.endOfStream(),
                        read.gaps(),
                        read.batches()));
    }

    /**
     * Waits for a read of {@code reader}, prints and flushes its records, and commits up to {@code end} if there is a
     * cursor.
     */
    final Records printNext(StreamReader reader, CompletableFuture<Records> read, long end) {
        ConsumedCursor consumed = cursor;
        if (consumed == null) {
            Records records = read.join();
            write(records, end);
            return records;
        }
        Records records = consumed.await(read);
        consumed.printAndCommit(() -> write(records, end), Math.min(end, reader.offset()));
        return records;
    }

    /** Warns of the accepted losses that a read has passed before the offset {@code end}. */
    static void reportLosses(String source, Records records, long end) {
        for (Gap gap : records.gaps()) {
            if (gap.reason() == Gap.Reason.LOST && gap.from() < end) {
                System.err.printf(
                        "warning: skipped the offsets %d to %d of %s, whose loss is accepted%n",
                        gap.from(), gap.to() - 1, source);
            }
        }
    }

    private void write(Records records, long end) {
        reportLosses("stream " + name(), records, end);
        records.forEach(record -> encoding.print(out, record));
        out.flush();
    }

    /** Prints records until {@code end} or the end of a sealed stream, and waits while the cluster is unavailable. */
    final void follow(Namespace namespace, StartPosition from, long end) {
        StartPosition position = from;
        boolean disconnected = false;
        StreamReader reader = null;
        try {
            while (true) {
                try {
                    if (reader == null) {
                        reader = stream(namespace)
                                .openReader(position, ACCEPTING_HOLES)
                                .join();
                    } else if (disconnected) {
                        stream(namespace).tail().join();
                    }
                    if (disconnected) {
                        disconnected = false;
                        System.err.println("the cluster is available again; resuming at offset " + reader.offset());
                    }
                    position = StartPosition.token(reader.position());
                    if (reader.offset() >= end) {
                        return;
                    }
                    CompletableFuture<Records> read =
                            to.isGiven() ? readBefore(reader, end, Long.MAX_VALUE) : reader.next();
                    if (printNext(reader, read, end).endOfStream()) {
                        return;
                    }
                } catch (CompletionException e) {
                    if (!(Futures.cause(e) instanceof StreamException problem) || !isTransient(problem.advice())) {
                        throw e;
                    }
                    // Keep the reader if possible, because a new one could not detect that the metadata was restored
                    // from a backup in the meantime.
                    if (reader != null && problem.advice() != Advice.RETRY) {
                        reader.close();
                        reader = null;
                    }
                    if (!disconnected) {
                        disconnected = true;
                        System.err.println(problem.getMessage() + "; waiting for it to come back");
                    }
                    new CompletableFuture<@Nullable Void>()
                            .completeOnTimeout(null, RETRY_BACKOFF_MILLIS, TimeUnit.MILLISECONDS)
                            .join();
                }
            }
        } finally {
            if (reader != null) {
                reader.close();
            }
        }
    }

    private static boolean isTransient(Advice advice) {
        return advice == Advice.RETRY || advice == Advice.RETRY_ELSEWHERE || advice == Advice.REOPEN;
    }
}
