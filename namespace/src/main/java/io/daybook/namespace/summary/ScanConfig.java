package io.daybook.namespace.summary;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import java.time.Duration;

/**
 * The settings of the metrics of streams and cursors, from the section {@code janitor.metrics}.
 *
 * @param interval the minimum time from the end of one scan to the start of the next
 * @param streamsMax how many streams get metrics; the largest ones are chosen
 * @param cursorsMax how many cursors get metrics, and how many offsets of Kafka consumer groups; those
 *     with the most unread records are chosen
 */
public record ScanConfig(Duration interval, int streamsMax, int cursorsMax) {
    private static final int LIMIT_MAX = 100_000;

    /** The default settings. */
    public static final ScanConfig DEFAULT = new ScanConfig(Duration.ofSeconds(30), 1_000, 1_000);

    public ScanConfig {
        Check.positive("interval", interval);
        Check.argument(streamsMax >= 0, "streamsMax must not be negative, but is %d", streamsMax);
        Check.argument(cursorsMax >= 0, "cursorsMax must not be negative, but is %d", cursorsMax);
    }

    /**
     * Parses the settings.
     *
     * @param janitor the section {@code janitor}, to which invalid values are reported
     */
    public static ScanConfig from(ConfigSection janitor) {
        ConfigSection section = janitor.section("metrics");
        return new ScanConfig(
                section.duration("interval", DEFAULT.interval, Duration.ofSeconds(1), Duration.ofMinutes(10)),
                section.integer("streams-max", DEFAULT.streamsMax, 0, LIMIT_MAX),
                section.integer("cursors-max", DEFAULT.cursorsMax, 0, LIMIT_MAX));
    }
}
