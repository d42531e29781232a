package io.daybook.cli.stream;

import io.daybook.base.exec.Futures;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.metadata.CompactionState;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream read}: prints the records up to the current tail. */
@Command(
        name = "read",
        description = "Prints the records of a stream up to its current tail, one per line.",
        footer = {
            "",
            "Example: daybook stream read numbers --from 1000 --count 10",
            "         daybook stream read numbers --from -1h30m --to -10m --format json",
            "         daybook stream read orders --cursor billing --count 100 --format ndjson"
        })
final class StreamRead extends StreamPrinter {
    @Option(
            names = {"--from", "--at"},
            paramLabel = "POSITION",
            description = Positions.SYNTAX + " (default: head)")
    private @Nullable ReadPosition from;

    @Option(
            names = {"--count", "--limit"},
            paramLabel = "N",
            description = "stop after N records")
    private @Nullable Long count;

    @Option(names = "--follow", description = "continue with new records, as 'stream tail' does")
    private boolean follow;

    @Mixin
    private final ArchiveUriOption archive = new ArchiveUriOption();

    @Override
    ArchiveUriOption archiveUri() {
        return archive;
    }

    @Override
    protected void check() {
        super.check();
        if (count != null && count < 0) {
            throw new CommandFailure(ExitCode.USAGE, "--count is %d; use 0 or more".formatted(count));
        }
        if (count != null && follow) {
            throw new CommandFailure(ExitCode.USAGE, "--count and --follow contradict each other; keep one");
        }
    }

    @Override
    @Nullable
    ReadPosition from() {
        return from;
    }

    @Override
    StartPosition defaultStart() {
        return StartPosition.head();
    }

    @Override
    boolean follows() {
        return follow;
    }

    @Override
    void print(Namespace namespace, StartPosition start, long end) {
        if (follow) {
            follow(namespace, start, end);
            return;
        }
        LogStream stream = stream(namespace);
        long tail;
        try {
            tail = stream.tail().join();
        } catch (CompletionException unknownTail) {
            // The last segment is unreadable, but those before it may be intact.
            if (Futures.cause(unknownTail) instanceof StreamException.Unavailable
                    && printBeforeFailure(stream, start, end, unknownTail)) {
                return;
            }
            throw unknownTail;
        }
        printUpTo(stream, countedFrom(tail, start, stream), Math.min(tail, end), countMax(), true);
    }

    /** A reader would count the last records from a newer tail than the one at which the command stops. */
    private static StartPosition countedFrom(long tail, StartPosition start, LogStream stream) {
        if (start.kind() != StartPosition.Kind.LAST) {
            return start;
        }
        StreamInfo info = stream.describe().join();
        long offset = info.acceptedLosses().offsetBefore(tail, start.value());
        return offset > info.head() ? StartPosition.offsetIn(stream.id(), offset) : StartPosition.head();
    }

    /**
     * Prints the records that are readable without knowing the tail. Returns whether that satisfied {@code --count} or
     * {@code --to}.
     */
    private boolean printBeforeFailure(
            LogStream stream, StartPosition start, long end, CompletionException unknownTail) {
        try {
            return printUpTo(stream, start, end, countMax(), false);
        } catch (CompletionException unreadable) {
            unknownTail.addSuppressed(unreadable);
            return false;
        }
    }

    private long countMax() {
        return count == null ? Long.MAX_VALUE : count;
    }

    /** Prints the records before {@code limit}. Returns false if a read timed out and {@code keepWaiting} is false. */
    private boolean printUpTo(LogStream stream, StartPosition start, long limit, long countMax, boolean keepWaiting) {
        // An operator must be able to save the records of a stream that a restore still holds.
        StartPosition from = start.kind() == StartPosition.Kind.HEAD ? StartPosition.headOf(stream.id()) : start;
        try (StreamReader reader = stream.openReader(from, ACCEPTING_HOLES).join()) {
            long first = reader.offset();
            long printed = 0;
            while (printed < countMax && reader.offset() < limit) {
                long before = reader.offset();
                printed += printNext(reader, readBefore(reader, limit, countMax - printed), limit)
                        .records()
                        .size();
                if (reader.offset() == before && !keepWaiting) {
                    return false;
                }
            }
            boolean holes = printed < limit - first || CompactionState.canSkipHoles(start);
            long next = Math.max(first, limit);
            long end = holes && printed < countMax ? to.afterHoles(stream, limit) : limit;
            return end <= next
                    || printUpTo(
                            stream, StartPosition.offsetIn(stream.id(), next), end, countMax - printed, keepWaiting);
        }
    }
}
