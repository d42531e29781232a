package io.daybook.cli.stream;

import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code daybook stream rename}: renames a stream. */
@Command(
        name = "rename",
        description =
                "Renames a stream. Open readers and writers are not affected. After a restore, renaming a stream or topic to its own name confirms that name: the stream keeps it if it was contested, and Kafka groups stop waiting for another stream to get it back.",
        footer = {"", "Example: daybook stream rename numbers figures"})
final class StreamRename extends StreamCommand.SingleStreamCommand {
    @Parameters(index = "1", paramLabel = "NEW", description = "the new name")
    private String newName = "";

    @Override
    int run(Namespace namespace) {
        LogStream stream = open(namespace);
        stream.rename(newName).join();
        printStream(stream.describe().join());
        return ExitCode.OK;
    }
}
