package io.daybook.cli.stream;

import io.daybook.cli.support.DryRunOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream seal}: permanently closes a stream for appends. */
@Command(
        name = "seal",
        description =
                "Seals a stream permanently. No more records can be appended, and readers receive an end-of-stream signal.",
        footer = {"", "Example: daybook stream seal numbers"})
final class StreamSeal extends StreamCommand.SingleStreamCommand {
    private static final Duration OWNERSHIP_TIMEOUT = Duration.ofSeconds(30);

    @Option(
            names = "--take-over",
            description =
                    "fence the current owner of the stream, instead of waiting up to 30 s for it to release the stream")
    private boolean takeOver;

    @Mixin
    private final DryRunOptions confirm = new DryRunOptions();

    @Override
    int run(Namespace namespace) {
        LogStream stream = open(namespace);
        if (confirm.proceed("seal stream " + name())) {
            stream.seal(takeOver ? WriterOptions.takingOver() : WriterOptions.waiting(OWNERSHIP_TIMEOUT))
                    .join();
        }
        printStream(stream.describe().join());
        return ExitCode.OK;
    }
}
