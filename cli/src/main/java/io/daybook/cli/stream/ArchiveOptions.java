package io.daybook.cli.stream;

import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.base.error.Check;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.StreamConfig;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that set the {@link ArchivePolicy} of a stream. */
final class ArchiveOptions {
    private static final String FOREVER = "forever";
    private static final String UNLIMITED = "unlimited";

    enum Switch {
        ON,
        OFF
    }

    @Option(
            names = "--archive",
            paramLabel = "MODE",
            description =
                    "'on' copies closed segments to the namespace's archive; 'off' stops copies and evictions, but not reads")
    private @Nullable Switch mode;

    @Option(
            names = "--keep-local",
            paramLabel = "TIME",
            description =
                    "evict archived segments from the bookies at this age, such as 1d or 0s, or keep them 'forever' (initially forever)")
    private @Nullable String keepLocal;

    @Option(
            names = "--keep-local-size",
            paramLabel = "SIZE",
            description =
                    "keep this much of the newest closed segments on the bookies and evict the other archived ones, such as 10GiB or 'unlimited' (initially unlimited)")
    private @Nullable String keepLocalSize;

    @Option(
            names = "--exposure-max",
            paramLabel = "TIME",
            description =
                    "close segments early enough that records reach the archive within this time, such as 5m or 'unlimited' (initially unlimited)")
    private @Nullable String exposureMax;

    boolean isEmpty() {
        return mode == null && !hasLimits();
    }

    boolean hasLimits() {
        return keepLocal != null || keepLocalSize != null || exposureMax != null;
    }

    /** Throws IllegalArgumentException for an invalid value, and for a limit that would have no effect. */
    StreamConfig applyTo(StreamConfig config) {
        ArchivePolicy old = config.archive();
        Duration age = parseLimit("--keep-local", keepLocal, FOREVER, Durations::parse);
        DataSize size = parseLimit("--keep-local-size", keepLocalSize, UNLIMITED, DataSize::parse);
        Duration exposure = parseLimit("--exposure-max", exposureMax, UNLIMITED, Durations::parse);
        boolean enabled = mode == null ? old.enabled() : mode == Switch.ON;
        Check.argument(
                enabled || (age == null && size == null),
                "--keep-local and --keep-local-size apply only to an archived stream; use them with --archive on");
        Check.argument(
                enabled || exposure == null,
                "--exposure-max applies only to an archived stream; use it with --archive on");
        return config.withArchive(new ArchivePolicy(
                enabled,
                keepLocal == null ? old.keepLocal() : age,
                keepLocalSize == null ? old.keepLocalSize() : size,
                exposureMax == null ? old.exposureMax() : exposure));
    }

    private static <T> @Nullable T parseLimit(
            String option, @Nullable String value, String none, Function<String, T> parser) {
        try {
            return value == null || value.equalsIgnoreCase(none) ? null : parser.apply(value);
        } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException(
                    "%s: %s; '%s' means no limit".formatted(option, invalid.getMessage(), none), invalid);
        }
    }

    static String text(ArchivePolicy policy) {
        if (policy.equals(ArchivePolicy.OFF)) {
            return "off";
        }
        Duration age = policy.keepLocal();
        Duration exposure = policy.exposureMax();
        return "%s (keep local %s, size %s%s)"
                .formatted(
                        policy.enabled() ? "on" : "off",
                        age == null ? FOREVER : Durations.format(age),
                        Objects.toString(policy.keepLocalSize(), UNLIMITED),
                        exposure == null ? "" : ", exposure max " + Durations.format(exposure));
    }
}
