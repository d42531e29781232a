package io.daybook.cli.stream;

import io.daybook.namespace.Namespace;
import io.daybook.stream.StartPosition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code daybook stream tail}: follows a stream. */
@Command(
        name = "tail",
        description =
                "Prints records as they are appended, until it is interrupted, reaches --to, or the stream is sealed.",
        footer = {
            "",
            "Example: daybook stream tail numbers -n 10",
            "         daybook stream tail orders --cursor billing --from head --format ndjson"
        })
final class StreamTail extends StreamPrinter {
    @Option(names = "--from", paramLabel = "POSITION", description = Positions.SYNTAX + " (default: tail)")
    private @Nullable ReadPosition from;

    @Override
    @Nullable
    ReadPosition from() {
        return from;
    }

    @Override
    StartPosition defaultStart() {
        return StartPosition.tail();
    }

    @Override
    boolean follows() {
        return true;
    }

    @Override
    void print(Namespace namespace, StartPosition start, long end) {
        follow(namespace, start, end);
    }
}
