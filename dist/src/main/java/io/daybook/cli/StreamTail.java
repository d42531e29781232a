package io.daybook.cli;

import io.daybook.namespace.Namespace;
import io.daybook.stream.StartPosition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code daybook stream tail}: what comes. */
@Command(
        name = "tail",
        description =
                "Prints what is appended to a stream from now on, until it is interrupted or the stream is sealed.",
        footer = {"", "Example: daybook stream tail numbers --from head"})
final class StreamTail extends StreamPrinter {
    @Option(
            names = "--from",
            paramLabel = "POSITION",
            defaultValue = "tail",
            description = Converters.POSITIONS + " (default tail)")
    private ReadPosition from = new ReadPosition(StartPosition.tail(), false);

    @Override
    void prepare(Connection connection) {
        from = from.corrected(connection);
    }

    @Override
    int run(Namespace namespace) {
        return follow(namespace, from.start());
    }
}
