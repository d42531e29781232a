package io.daybook.cli.stream;

import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FailureCodes;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.summary.StreamSummary;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@code stream list --long}. A stream that cannot be read does not hide the others: its row has only the
 * name, and the command reports the failure and exits with its code. Not thread-safe.
 */
final class StreamTable {
    private static final List<String> SIZE_UNITS = List.of("KiB", "MiB", "GiB", "TiB", "PiB", "EiB");

    /** A row in text output. */
    record SummaryRow(String name, String records, String size, String cursors, String lag, String retention) {}

    /** A row in JSON output. {@code lag} is null for a stream without cursors. */
    record SummaryJson(
            String name,
            long head,
            long tail,
            long records,
            long bytes,
            int cursors,
            @Nullable Long lag,
            String retention,
            boolean sealed) {}

    /** The JSON row of a stream that could not be read. */
    record UnreadableStream(String name, String error) {}

    private final Table<SummaryRow> textRows = new Table<>(SummaryRow.class);
    private final List<Record> jsonRows = new ArrayList<>();
    private int exitCode = ExitCode.OK;

    private StreamTable() {}

    /** Reads the summaries of the named streams. Omits streams that have been deleted or renamed meanwhile. */
    static StreamTable read(Namespace namespace, List<String> names) {
        StreamTable table = new StreamTable();
        PipelinedReads.forEach(
                names,
                name -> namespace.open(name).thenCompose(stream -> StreamSummary.of(stream, SystemClock.INSTANCE)),
                (name, reading) -> table.add(name, reading));
        return table;
    }

    /** Prints the table, and returns the exit code of the command. */
    int print(OutputOptions output) {
        if (output.json()) {
            jsonRows.forEach(JsonOutput::print);
        } else {
            output.print(textRows);
        }
        return exitCode;
    }

    private void add(String name, CompletableFuture<StreamSummary> reading) {
        try {
            add(name, reading.join());
        } catch (CompletionException e) {
            if (!(Futures.cause(e) instanceof DaybookException failure)) {
                throw e;
            }
            if (!(failure instanceof StreamException.NotFound || failure instanceof StreamException.Deleted)) {
                System.err.printf("daybook: cannot describe stream %s: %s%n", name, failure.getMessage());
                textRows.add(new SummaryRow(name, "?", "?", "?", "?", "?"));
                jsonRows.add(new UnreadableStream(name, String.valueOf(failure.getMessage())));
                exitCode = FailureCodes.exitCode(failure);
            }
        }
    }

    private void add(String name, StreamSummary summary) {
        StreamInfo info = summary.info();
        int cursors = summary.cursors().size();
        Long lag = cursors == 0 ? null : summary.lagMax();
        String retention = RetentionOptions.text(info.config().retention());
        textRows.add(new SummaryRow(
                name,
                Long.toString(info.recordCount()),
                roundedSize(summary.bytes()),
                Integer.toString(cursors),
                lag == null ? "-" : lag.toString(),
                retention));
        jsonRows.add(new SummaryJson(
                name,
                info.head(),
                info.tail(),
                info.recordCount(),
                summary.bytes(),
                cursors,
                lag,
                retention,
                info.sealed()));
    }

    /** Formats a size as one word, such as {@code 1.5GiB}, so that the columns can be split at spaces. */
    static String roundedSize(long bytes) {
        if (bytes < 1024) {
            return bytes + "B";
        }
        int power = (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes)) / 10;
        return String.format(Locale.ROOT, "%.1f%s", (double) bytes / (1L << (10 * power)), SIZE_UNITS.get(power - 1));
    }
}
