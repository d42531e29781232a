package io.daybook.cli.stream;

import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.StreamConfig;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code daybook stream defaults}: shows or changes the default settings of new streams in a namespace. */
@Command(
        name = "defaults",
        description =
                "Changes the default settings of new streams in a namespace, and prints the result. Without options it only prints.",
        footer = {"", "Example: daybook stream defaults --retention-age 7d"})
final class StreamDefaults extends StreamCommand.Base {
    @Mixin
    private final StreamCommand.InheritedOptions options = new StreamCommand.InheritedOptions();

    /** The result. {@code eventTimes} is null, and therefore not printed, unless it is true. */
    record Defaults(
            String replication,
            String segmentSize,
            String retention,
            @Nullable Boolean eventTimes,
            @Nullable String archive) {}

    @Override
    protected void check() {
        super.check();
        options.applyTo(StreamConfig.DEFAULT.withArchive(ArchivePolicy.ON));
    }

    @Override
    int run(Namespace namespace) {
        StreamConfig before = namespace.defaults().join();
        StreamConfig after = options.applyTo(before);
        if (!after.equals(before)) {
            namespace.setDefaults(after).join();
        }
        output.printFields(new Defaults(
                after.replication().toString(),
                after.segmentSizeMax().toString(),
                RetentionOptions.text(after.retention()),
                after.eventTimes() ? true : null,
                after.archive().equals(ArchivePolicy.OFF) ? null : ArchiveOptions.text(after.archive())));
        return ExitCode.OK;
    }
}
