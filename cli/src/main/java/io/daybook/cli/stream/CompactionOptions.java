package io.daybook.cli.stream;

import io.daybook.base.config.Durations;
import io.daybook.base.error.Check;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.StreamConfig;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that change a stream's key compaction. */
final class CompactionOptions {
    @Option(
            names = "--compact",
            negatable = true,
            description =
                    "keep only the newest record of each key; turning this on drops the retention limits that this command does not set; new records then need a key, and readers must accept holes")
    private @Nullable Boolean enabled;

    @Option(
            names = "--compaction-lag-min",
            paramLabel = "TIME",
            description = "do not compact segments that are younger than this (initially 0)")
    private @Nullable Duration lagMin;

    @Option(
            names = "--compaction-lag-max",
            paramLabel = "TIME",
            description = "compact when an uncompacted segment reaches this age; 0 means no limit (initially 0)")
    private @Nullable Duration lagMax;

    @Option(
            names = "--compaction-dirty-ratio",
            paramLabel = "RATIO",
            description = "compact when this share of the bytes is uncompacted, from 0 to 1 (initially 0.5)")
    private @Nullable Double dirtyRatio;

    @Option(
            names = "--tombstone-retention",
            paramLabel = "TIME",
            description =
                    "keep a tombstone for at least this long after compaction has removed the older values of its key (initially 1d)")
    private @Nullable Duration tombstoneRetention;

    boolean isEmpty() {
        return enabled == null && !hasSettings();
    }

    /** Returns the value of {@code --compact}, or null if it was not given. */
    @Nullable
    Boolean enabled() {
        return enabled;
    }

    boolean hasSettings() {
        return lagMin != null || lagMax != null || dirtyRatio != null || tombstoneRetention != null;
    }

    /** Returns {@code config} with the given options applied. */
    StreamConfig applyTo(StreamConfig config) {
        CompactionPolicy old = config.compaction();
        CompactionPolicy next = new CompactionPolicy(
                Objects.requireNonNullElse(enabled, old.enabled()),
                Objects.requireNonNullElse(lagMin, old.lagMin()),
                Objects.requireNonNullElse(lagMax, old.lagMax()),
                Objects.requireNonNullElse(dirtyRatio, old.dirtyRatio()),
                Objects.requireNonNullElse(tombstoneRetention, old.tombstoneRetention()));
        Check.argument(
                next.enabled() || !hasSettings(),
                "the compaction settings apply only to a compacted stream; use them with --compact");
        return config.withCompaction(next);
    }

    static String text(CompactionPolicy policy) {
        if (!policy.enabled()) {
            return "off";
        }
        return "on (minimum lag %s, maximum lag %s, dirty ratio %s, tombstone retention %s)"
                .formatted(
                        Durations.format(policy.lagMin()),
                        policy.lagMax().isZero() ? "none" : Durations.format(policy.lagMax()),
                        policy.dirtyRatio(),
                        Durations.format(policy.tombstoneRetention()));
    }
}
