package io.daybook.cli.stream;

import io.daybook.base.time.SystemClock;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StartPosition.Kind;
import io.daybook.stream.StreamReader;
import io.daybook.stream.metadata.CompactionState;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --to} option of the commands that print records. It is inclusive, as in {@code ledger read}. */
final class EndOption {
    /** The end offset of a read without {@code --to}. */
    static final long UNBOUNDED = Long.MAX_VALUE;

    @Option(
            names = "--to",
            paramLabel = "POSITION",
            description =
                    "stop after the record at this offset, or the last record up to this time or txid (inclusive); takes the forms of --from, where cursor:NAME is the last record that the cursor has consumed")
    private @Nullable ReadPosition to;

    boolean isGiven() {
        return to != null;
    }

    /** Rejects an end that precedes {@code from}, as far as that can be seen without the stream. */
    void checkNotBefore(StartPosition from) {
        if (to != null && to.start().kind() == from.kind() && to.start().value() < from.value()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--to (%s) is before --from (%s); swap them"
                            .formatted(Positions.text(to.start()), Positions.text(from)));
        }
    }

    /** Rejects a future time for a command that waits for records, because that time has no offset yet. */
    void checkNotInFuture() {
        if (to != null && to.start().kind() == Kind.TXID) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--to cannot wait for a txid; give an offset, or use 'stream read' without --follow");
        }
        if (to != null && to.start().kind() == Kind.TIME && to.start().value() > SystemClock.INSTANCE.millis()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--to %s is in the future; give an offset, or limit the time with the 'timeout' program"
                            .formatted(Positions.text(to.start())));
        }
    }

    /** Converts a relative time to the cluster's clock. */
    void correct(Connection connection) {
        if (to != null) {
            to = to.corrected(connection, "up to");
        }
    }

    /** Returns the offset after the last record to print, which may lie beyond the tail. Requires {@link #isGiven}. */
    long endOffset(LogStream stream) {
        StartPosition last = Objects.requireNonNull(to).start();
        return switch (last.kind()) {
            case OFFSET -> last.value() == Long.MAX_VALUE ? UNBOUNDED : last.value() + 1;
            case TXID ->
                offsetOf(
                        last.value() == Long.MAX_VALUE ? StartPosition.tail() : StartPosition.txid(last.value() + 1),
                        stream);
            case HEAD -> offsetOf(last, stream) + 1;
            case TIME -> offsetOf(StartPosition.time(Instant.ofEpochMilli(last.value() + 1)), stream);
            // The tail and a cursor both point behind a record.
            default -> offsetOf(last, stream);
        };
    }

    /**
     * Returns where a read ends that has skipped holes on its way to {@code limit}. Without {@code --to}, it includes
     * the newer records for which compaction may have removed those in the holes, so that no key is missing.
     */
    long afterHoles(LogStream stream, long limit) {
        return isGiven()
                ? limit
                : CompactionState.endAfterHoles(stream.describe().join(), limit);
    }

    private static long offsetOf(StartPosition position, LogStream stream) {
        try (StreamReader reader = stream.openReader(
                        position, ReaderOptions.skipping(Gap.Reason.TRUNCATED, Gap.Reason.REMOVED))
                .join()) {
            return reader.offset();
        }
    }
}
