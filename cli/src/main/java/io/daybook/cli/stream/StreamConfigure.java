package io.daybook.cli.stream;

import io.daybook.base.config.DataSize;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream config}: shows or changes a stream's settings. */
@Command(
        name = "config",
        aliases = "configure",
        description =
                "Changes a stream's retention and segment settings, and prints the result. Without options it only prints. A writer applies the new settings when it is next opened.",
        footer = {"", "Example: daybook stream config numbers --retention-age 7d"})
final class StreamConfigure extends StreamCommand.SingleStreamCommand {
    @Mixin
    private final RetentionOptions retention = new RetentionOptions();

    @Option(
            names = "--segment-size",
            paramLabel = "SIZE",
            description = "start a new segment when the current one reaches this size")
    private @Nullable DataSize segmentSize;

    @Option(
            names = "--segment-age",
            paramLabel = "TIME",
            description = "start a new segment when the current one has records and reaches this age")
    private @Nullable Duration segmentAge;

    @Override
    protected void check() {
        super.check();
        CommandFailure.checkUsage(() -> applyOptions(StreamConfig.DEFAULT));
    }

    private StreamConfig applyOptions(StreamConfig config) {
        StreamConfig next = retention.applyTo(config);
        next = segmentSize == null ? next : next.withSegmentSizeMax(segmentSize);
        return segmentAge == null ? next : next.withSegmentAgeMax(segmentAge);
    }

    @Override
    int run(Namespace namespace) {
        boolean printOnly = retention.isEmpty() && segmentSize == null && segmentAge == null;
        StreamInfo info =
                (printOnly ? namespace.describe(name()) : namespace.configure(name(), this::applyOptions)).join();
        printStream(info);
        return ExitCode.OK;
    }
}
