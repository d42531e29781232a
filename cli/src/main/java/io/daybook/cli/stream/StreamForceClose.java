package io.daybook.cli.stream;

import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream force-close}: abandons a segment whose bookies are permanently lost. */
@Command(
        name = "force-close",
        description =
                "Abandons a segment whose bookies are permanently lost, so that the stream can be written again. The segment's records are lost, and readers are notified of the gap.",
        footer = {"", "Example: daybook stream force-close numbers --segment 7 --yes"})
final class StreamForceClose extends StreamCommand.SingleStreamCommand {
    @Option(
            names = "--segment",
            required = true,
            paramLabel = "SEQ",
            description = "the segment's number, as shown by 'stream info'")
    private long segment;

    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    @Override
    int run(Namespace namespace) {
        LogStream stream = open(namespace);
        if (confirm.proceed("abandon segment %d of stream %s and its records".formatted(segment, name()))) {
            stream.forceClose(segment).join();
        }
        printStream(stream.describe().join());
        return ExitCode.OK;
    }
}
