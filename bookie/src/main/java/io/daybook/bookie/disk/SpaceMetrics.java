package io.daybook.bookie.disk;

import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Disk;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/**
 * Exports the results of {@link DiskWatch}. A scrape does not query the file system itself, because a disk that hangs
 * would then hide all metrics of the bookie.
 *
 * <p>Thread safety: confined to the loop of the watch.
 */
public final class SpaceMetrics {
    private final Metrics metrics;
    private final Map<String, SpaceGauges> byDirectory = new TreeMap<>();

    private record SpaceGauges(Gauge free, Gauge total, Gauge reserved) {}

    public SpaceMetrics(Metrics metrics) {
        this.metrics = metrics;
    }

    /** Records the result of a successful check. */
    public void record(Path directory, Disk.Space space, DiskWatch.Limits limits) {
        SpaceGauges gauges = byDirectory.computeIfAbsent(
                directory.toString(),
                name -> new SpaceGauges(
                        metrics.gauge("daybook.directory.free.bytes", "directory", name),
                        metrics.gauge("daybook.directory.size.bytes", "directory", name),
                        metrics.gauge("daybook.directory.reserved.bytes", "directory", name)));
        gauges.free().set(space.usable());
        gauges.total().set(space.total());
        gauges.reserved().set(limits.readOnlyBelow().bytes());
    }
}
