package io.daybook.cli.stream;

import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream force-close}: goes on without a segment whose bookies are gone. */
@Command(
        name = "force-close",
        description =
                "Gives up a segment whose bookies are gone for good, so that the stream can be written again. Its records are lost, and readers are told.",
        footer = {"", "Example: daybook stream force-close numbers --segment 7 --yes"})
final class StreamForceClose extends StreamCommand.OnStream {
    @Option(
            names = "--segment",
            required = true,
            paramLabel = "SEQ",
            description = "its number, as 'stream info' prints it")
    private long segment;

    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    @Override
    int run(Namespace namespace) {
        LogStream stream = open(namespace);
        if (confirm.proceed("give up segment %d of stream %s and what is in it".formatted(segment, name()))) {
            stream.forceClose(segment).join();
        }
        StreamCommand.print(stream.describe().join(), output.json());
        return ExitCode.OK;
    }
}
