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

/** {@code daybook stream seal}: ends a stream for good. */
@Command(
        name = "seal",
        description = "Ends a stream for good: nothing can be appended any more, and readers are told the end.",
        footer = {"", "Example: daybook stream seal numbers"})
final class StreamSeal extends StreamCommand.OnStream {
    private static final Duration OWNER_WAIT = Duration.ofSeconds(30);

    @Option(names = "--take-over", description = "also if a living process owns the stream")
    private boolean takeOver;

    @Mixin
    private final DryRunOptions confirm = new DryRunOptions();

    @Override
    int run(Namespace namespace) {
        LogStream stream = open(namespace);
        if (confirm.proceed("seal stream " + name())) {
            stream.seal(takeOver ? WriterOptions.takingOver() : WriterOptions.waiting(OWNER_WAIT))
                    .join();
        }
        StreamCommand.print(stream.describe().join(), output.json());
        return ExitCode.OK;
    }
}
