package io.daybook.cli;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code daybook stream read}: what is there now. */
@Command(
        name = "read",
        description = "Prints the records of a stream up to its present tail, one per line.",
        footer = {
            "",
            "Example: daybook stream read numbers --from 1000 --count 10",
            "         daybook stream read numbers --from -10m --format json"
        })
final class StreamRead extends StreamPrinter {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

    @Option(
            names = {"--from", "--at"},
            paramLabel = "POSITION",
            defaultValue = "head",
            description = Converters.POSITIONS + " (default head)")
    private ReadPosition from = new ReadPosition(StartPosition.head(), false);

    @Option(names = "--count", paramLabel = "N", description = "stop after so many records")
    private @Nullable Long count;

    @Option(names = "--follow", description = "go on with what is appended from now on, as 'tail' does")
    private boolean follow;

    @Override
    void check() {
        super.check();
        if (count != null && count < 0) {
            throw new CommandFailure(ExitCode.USAGE, "--count is %d; give 0 or more".formatted(count));
        }
        if (count != null && follow) {
            throw new CommandFailure(ExitCode.USAGE, "--count and --follow contradict each other; keep one");
        }
    }

    @Override
    void prepare(Connection connection) {
        from = from.corrected(connection);
    }

    @Override
    int run(Namespace namespace) {
        if (follow) {
            return follow(namespace, from.start());
        }
        LogStream stream = namespace.open(name()).join();
        long tail;
        try {
            tail = stream.tail().join();
        } catch (CompletionException unknownTail) {
            // The last segment is unreadable, but those before it may be intact.
            if (Futures.cause(unknownTail) instanceof StreamException.Unavailable
                    && printBeforeFailure(stream, unknownTail)) {
                return ExitCode.OK;
            }
            throw unknownTail;
        }
        printUpTo(stream, tail, true);
        return ExitCode.OK;
    }

    /** Prints what is readable without knowing the tail. Returns whether that was all that --count asked for. */
    private boolean printBeforeFailure(LogStream stream, CompletionException unknownTail) {
        try {
            return printUpTo(stream, Long.MAX_VALUE, false);
        } catch (CompletionException unreadable) {
            unknownTail.addSuppressed(unreadable);
            return false;
        }
    }

    /** Returns false if no record arrived in time and {@code keepWaiting} is false. */
    private boolean printUpTo(LogStream stream, long tail, boolean keepWaiting) {
        Results out = new Results(System.out);
        try (StreamReader reader = stream.openReader(from.start()).join()) {
            long end = count == null || count > tail - reader.offset() ? tail : reader.offset() + count;
            while (reader.offset() < end) {
                int most = (int) Math.min(10_000, end - reader.offset());
                Records records = reader.next(most, 4 << 20, READ_TIMEOUT).join();
                if (records.isEmpty() && !keepWaiting) {
                    return false;
                }
                records.forEach(record -> print(out, record));
                out.flush(); // the next read may have to wait
            }
            return true;
        } finally {
            out.flush(); // also after a failure: the records before it are good
        }
    }
}
