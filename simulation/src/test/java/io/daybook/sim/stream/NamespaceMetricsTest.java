package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.retention.Janitor;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.namespace.summary.GroupTopic;
import io.daybook.namespace.summary.NamespaceMetrics;
import io.daybook.namespace.summary.ScanConfig;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the metrics that the active janitor exports for streams, cursors and Kafka consumer groups. */
final class NamespaceMetricsTest {
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final String LAG = "daybook.cursor.lag.records";
    private static final String LAG_TIME = "daybook.cursor.lag.seconds";
    private static final String GROUP_LAG = "daybook.group.lag.records";

    private final StreamWorld world = new StreamWorld(7);
    private final Namespace application = world.process("application");
    private final Janitor janitor = world.janitor();
    private GroupSource groups = GroupSource.NONE;

    private NamespaceMetrics start(int limit) {
        NamespaceMetrics metrics = new NamespaceMetrics(
                world.process("exporter"),
                () -> groups.read(),
                "default",
                new ScanConfig(INTERVAL, limit, limit),
                janitor::isActive,
                world.sim.node("exporter").loops("scan", 1).of(0));
        metrics.start();
        awaitScan();
        return metrics;
    }

    private void awaitScan() {
        world.sim.runFor(INTERVAL.plusSeconds(2));
    }

    /** Creates a stream, and leaves it without an owner. */
    private LogStream create(String name, int records) {
        LogStream stream = world.await(application.create(name));
        StreamWriter writer = world.await(application.openWriter(name));
        for (int i = 0; i < records; i++) {
            world.await(writer.append(LogRecord.of("record " + i)));
        }
        world.await(writer.close());
        return stream;
    }

    private StreamCursor commit(Namespace consumer, String stream, String name, long offset) {
        StreamCursor cursor = world.await(consumer.openCursor(stream, name, CursorOptions.DEFAULT));
        world.await(cursor.commit(offset));
        return cursor;
    }

    private static GroupOffset offset(String group, LogStream stream, long offset) {
        return new GroupOffset(new ConsumerGroups.Group(group, "classic", 0), stream.name(), 0, stream.id(), offset, 0);
    }

    private void setOffsets(GroupOffset... offsets) {
        List<GroupOffset> all = List.of(offsets);
        ConsumerGroups state = new ConsumerGroups(
                all.stream().map(GroupOffset::group).distinct().toList(),
                all.stream()
                        .map(each ->
                                new GroupTopic(each.group(), each.topic(), List.of(each.streamId()), Map.of(0, each)))
                        .toList());
        groups = () -> CompletableFuture.completedFuture(state);
    }

    /** Returns the series of a metric by the value of their last tag. */
    private static Map<String, Long> values(NamespaceMetrics metrics, String name) {
        Metrics snapshot = new Metrics();
        metrics.addTo(snapshot);
        Map<String, Long> values = new TreeMap<>();
        snapshot.series().stream()
                .filter(series -> series.name().equals(name))
                .forEach(series -> values.put(series.tags().getLast(), series.value()));
        return values;
    }

    @Test
    void limitsTheRateAtWhichStreamsAreRead() {
        IntStream.range(0, 2_000).forEach(i -> world.await(application.create("s" + i)));
        MetadataCache cache = world.process("exporter").cache();
        List<String> names = world.await(cache.names());

        var reads = names.stream().map(cache::figures).toList();
        var concurrent = names.stream().map(cache::figures).toList();
        world.sim.runFor(Duration.ofSeconds(2));
        assertThat(reads.stream().filter(CompletableFuture::isDone).count()).isBetween(1_300L, 1_401L);
        reads.forEach(world::await);

        var cached = names.stream().map(cache::figures).toList();
        world.sim.runFor(Duration.ofMillis(500));
        assertThat(concurrent).allMatch(CompletableFuture::isDone);
        assertThat(cached).allMatch(CompletableFuture::isDone);
    }

    @Test
    @Tag("kafka")
    void checksAnIdleStreamAmongManyOnceItIsMarkedActive() {
        List<StreamWriter> writers = IntStream.rangeClosed(0, 1_000)
                .mapToObj(i -> {
                    world.await(application.create("s" + i));
                    return world.await(application.openWriter("s" + i));
                })
                .toList();
        writers.forEach(writer -> world.await(writer.append(LogRecord.of("first"))));
        MetadataCache cache = world.process("exporter").cache();
        world.sim.runFor(Duration.ofSeconds(2));
        world.await(cache.names()).forEach(name -> world.await(cache.figures(name)));
        world.sim.runFor(INTERVAL);
        world.await(cache.figures("s0"));
        world.await(writers.get(0).append(LogRecord.of("second")));
        world.sim.runFor(Duration.ofSeconds(2));
        assertThat(world.await(cache.figures("s0")).info().tail()).isEqualTo(1);

        world.await(cache.markActive(List.of("unknown", "s0")));

        assertThat(world.await(cache.figures("s0")).info().tail()).isEqualTo(2);
    }

    @Test
    void reportsTheLagOfADeadConsumerOnAStreamWithoutOwner() {
        create("s", 10);
        commit(application, "s", "live", 10);
        commit(world.process("consumer"), "s", "dead", 4);
        world.sim.node("consumer").crash();
        NamespaceMetrics metrics = start(10);
        world.sim.runFor(Duration.ofMinutes(2));

        assertThat(values(metrics, LAG)).containsExactly(entry("dead", 6L), entry("live", 0L));
        assertThat(values(metrics, "daybook.cursor.expired")).containsExactly(entry("dead", 1L), entry("live", 0L));
        assertThat(values(metrics, "daybook.cursor.held")).containsExactly(entry("dead", 0L), entry("live", 1L));
        assertThat(values(metrics, LAG_TIME).get("dead")).isBetween(120L, 140L);
        // The last record is old too, but a consumer of an idle stream is not behind.
        assertThat(values(metrics, LAG_TIME)).containsEntry("live", 0L);
        assertThat(values(metrics, "daybook.stream.tail.offset")).containsExactly(entry("s", 10L));
    }

    @Test
    void reportsAGroupWithoutMembersInPlaceOfItsCursor() {
        LogStream stream = create("s", 10);
        setOffsets(offset("dead", stream, 4), offset("ahead", stream, 11));
        commit(application, "s", "kafka/dead", 2);
        commit(application, "s", "dead", 9);
        NamespaceMetrics metrics = start(10);
        world.sim.runFor(Duration.ofMinutes(2));

        assertThat(values(metrics, GROUP_LAG)).containsExactly(entry("ahead", 0L), entry("dead", 6L));
        assertThat(values(metrics, "daybook.group.lag.seconds").get("dead")).isBetween(120L, 140L);
        assertThat(values(metrics, "daybook.group.members")).containsEntry("dead", 0L);
        assertThat(values(metrics, LAG)).containsExactly(entry("dead", 1L));
    }

    @Test
    void ignoresTheGroupOffsetsOfARecreatedOrRenamedStream() {
        setOffsets(offset("g", create("recreated", 2), 1), offset("h", create("renamed", 2), 1));
        NamespaceMetrics metrics = start(10);
        assertThat(values(metrics, GROUP_LAG)).hasSize(2);

        world.await(application.delete("recreated"));
        create("recreated", 5);
        world.await(application.rename("renamed", "other"));
        awaitScan();

        assertThat(values(metrics, GROUP_LAG)).isEmpty();
    }

    @Test
    void limitsGroupOffsetsWithoutDisplacingCursors() {
        LogStream stream = create("s", 9);
        setOffsets(offset("near", stream, 5), offset("far", stream, 0));
        commit(application, "s", "current", 9);

        NamespaceMetrics metrics = start(1);

        assertThat(values(metrics, GROUP_LAG)).containsExactly(entry("far", 9L));
        assertThat(values(metrics, "daybook.group.members")).containsOnlyKeys("far");
        assertThat(values(metrics, "daybook.janitor.omitted.group.offsets")).containsValue(1L);
        assertThat(values(metrics, LAG)).containsOnlyKeys("current");
    }

    @Test
    void keepsTheLastOffsetsWhileTheGroupsCannotBeRead() {
        setOffsets(offset("g", create("s", 3), 1));
        NamespaceMetrics metrics = start(10);

        groups = () -> CompletableFuture.failedFuture(
                new StreamException.Unavailable(StreamException.Outcome.NOT_APPLIED, "no bookie responds", null));
        commit(application, "s", "fresh", 2);
        awaitScan();
        awaitScan();

        assertThat(values(metrics, GROUP_LAG)).containsExactly(entry("g", 2L));
        assertThat(values(metrics, LAG)).containsExactly(entry("fresh", 1L));
        assertThat(values(metrics, "daybook.janitor.scan.failed.streams")).containsValue(1L);
    }

    @Test
    void dropsTheSeriesOfDeletedCursorsAndStreams() {
        create("a", 1);
        create("b", 1);
        commit(application, "a", "deleted", 0);
        commit(application, "a", "kept", 0);
        commit(application, "b", "orphaned", 0);
        NamespaceMetrics metrics = start(10);
        assertThat(values(metrics, LAG)).hasSize(3);

        world.await(application.deleteCursor("a", "deleted"));
        world.await(application.delete("b"));
        awaitScan();

        assertThat(values(metrics, LAG)).containsOnlyKeys("kept");
        assertThat(values(metrics, "daybook.stream.size.bytes")).containsOnlyKeys("a");
    }

    @Test
    void exportsNothingAboutStreamsAfterLosingTheLeadership() {
        create("s", 1);
        commit(application, "s", "c", 0);
        NamespaceMetrics metrics = start(10);
        assertThat(values(metrics, "daybook.janitor.active")).containsExactly(entry("default", 1L));

        janitor.close();

        Metrics snapshot = new Metrics();
        metrics.addTo(snapshot);
        assertThat(snapshot.series()).singleElement().matches(active -> active.value() == 0);
    }

    @Test
    void keepsTheLargestStreamsAndTheWorstCursorsWithinTheLimit() {
        create("a-small", 1);
        create("b-large", 9);
        commit(application, "a-small", "near", 0);
        commit(application, "b-large", "current", 9);
        commit(application, "b-large", "far", 0);

        NamespaceMetrics metrics = start(1);

        assertThat(values(metrics, LAG)).containsExactly(entry("far", 9L));
        assertThat(values(metrics, "daybook.stream.size.bytes")).containsOnlyKeys("b-large");
        assertThat(values(metrics, "daybook.janitor.omitted.cursors")).containsValue(2L);
        assertThat(values(metrics, "daybook.janitor.omitted.streams")).containsValue(1L);
    }

    @Test
    void keepsTheLastValuesOfAStreamThatCannotBeRead() {
        LogStream broken = create("broken", 3);
        create("intact", 2);
        commit(application, "broken", "stale", 0);
        NamespaceMetrics metrics = start(10);

        commit(application, "intact", "fresh", 1);
        world.unreadable = broken.id().toString();
        world.sim.runFor(Duration.ofMinutes(1));
        assertThat(values(metrics, LAG)).containsExactly(entry("fresh", 1L), entry("stale", 3L));
        assertThat(values(metrics, "daybook.janitor.scan.failed.streams")).containsValue(1L);

        world.unreadable = "nothing";
        world.sim.runFor(Duration.ofMinutes(1));
        assertThat(values(metrics, "daybook.janitor.scan.failed.streams")).containsValue(0L);
    }
}
