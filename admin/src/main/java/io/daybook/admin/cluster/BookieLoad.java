package io.daybook.admin.cluster;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The load of all bookies whose admin ports respond. Latencies cover the last minute. A component is null if
 * no bookie reports it.
 *
 * @param syncP50Millis the highest median sync latency of a journal
 * @param syncP99Millis the highest 99th percentile of the sync latency of a journal
 * @param diskUsedPercent the used share of the fullest disk
 */
public record BookieLoad(
        @Nullable Double syncP50Millis,
        @Nullable Double syncP99Millis,
        @Nullable Double diskUsedPercent) {

    static BookieLoad of(List<BookieSummary> bookies) {
        List<BookieReport> reports = bookies.stream()
                .map(BookieSummary::report)
                .filter(Objects::nonNull)
                .toList();
        List<BookieReport.JournalSyncs> activeJournals = reports.stream()
                .flatMap(report -> report.journals().stream())
                .filter(journal -> journal.syncsPerSecond() > 0)
                .toList();
        Stream<Double> diskUse = reports.stream()
                .flatMap(report -> report.directories().stream())
                .filter(disk -> disk.totalBytes() > 0)
                .map(disk -> 100 - 100.0 * disk.freeBytes() / disk.totalBytes());
        return new BookieLoad(
                highest(activeJournals.stream().map(BookieReport.JournalSyncs::syncP50Millis)),
                highest(activeJournals.stream().map(BookieReport.JournalSyncs::syncP99Millis)),
                highest(diskUse));
    }

    private static @Nullable Double highest(Stream<Double> values) {
        return values.reduce(Math::max)
                .map(value -> Math.round(value * 100) / 100.0)
                .orElse(null);
    }
}
