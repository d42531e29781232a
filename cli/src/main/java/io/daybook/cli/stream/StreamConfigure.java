package io.daybook.cli.stream;

import io.daybook.base.config.DataSize;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.Replication;
import io.daybook.namespace.Namespace;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook stream config}: shows or changes a stream's settings. */
@Command(
        name = "config",
        aliases = "configure",
        description =
                "Changes a stream's settings, and prints the result. Without options it only prints. An open writer applies the new settings within seconds.",
        footer = {"", "Example: daybook stream config numbers --retention-age 7d"})
final class StreamConfigure extends StreamCommand.SingleStreamCommand {
    @Mixin
    private final RetentionOptions retention = new RetentionOptions();

    @Mixin
    private final ArchiveOptions archive = new ArchiveOptions();

    @Mixin
    private final CompactionOptions compaction = new CompactionOptions();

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

    @Option(
            names = "--replication",
            paramLabel = "E/Qw/Qa",
            description = "ensemble size, write quorum and ack quorum of new segments")
    private @Nullable Replication replication;

    @Option(
            names = "--property",
            paramLabel = "KEY=VALUE",
            description = "set a property of the application, or remove it with an empty value; may be repeated")
    private Map<String, String> properties = new LinkedHashMap<>();

    @Override
    protected void check() {
        super.check();
        CommandFailure.checkUsage(() -> applyOptions(
                StreamConfig.DEFAULT.withCompaction(CompactionPolicy.ON).withArchive(ArchivePolicy.ON)));
    }

    private StreamConfig applyOptions(StreamConfig config) {
        StreamConfig next = compaction.applyTo(archive.applyTo(retention.applyTo(config)));
        next = replication == null ? next : next.withReplication(replication);
        Map<String, String> merged = new TreeMap<>(next.properties());
        properties.forEach((key, value) -> merged.compute(key, (same, old) -> value.isEmpty() ? null : value));
        next = next.withProperties(merged);
        next = segmentSize == null ? next : next.withSegmentSizeMax(segmentSize);
        return segmentAge == null ? next : next.withSegmentAgeMax(segmentAge);
    }

    @Override
    int run(Namespace namespace) {
        boolean printOnly = retention.isEmpty()
                && archive.isEmpty()
                && compaction.isEmpty()
                && segmentSize == null
                && segmentAge == null
                && replication == null
                && properties.isEmpty();
        if (compaction.hasSettings() || archive.hasLimits()) {
            // Whether these options are valid depends on the stream's other settings.
            StreamConfig current = namespace.describe(name()).join().config();
            CommandFailure.checkUsage(() -> archive.applyTo(compaction.applyTo(current)));
        }
        StreamInfo info =
                (printOnly ? namespace.describe(name()) : namespace.configure(name(), this::applyOptions)).join();
        printStream(info);
        return ExitCode.OK;
    }
}
