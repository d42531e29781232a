package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.namespace.summary.NamespaceMetrics;
import io.daybook.namespace.summary.ScanConfig;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The age and size of the records that are not in the archive, in simulated time. */
final class ExposureTest extends ArchiveFixture {
    private static final Duration LIMIT = Duration.ofMinutes(1);

    private NamespaceMetrics metrics;

    @Test
    void countsFromTheFirstRecordOfTheOpenSegment() {
        start(ArchivePolicy.ON);
        StreamWriter writer = world.await(namespace.openWriter("s"));
        run(10);
        assertThat(gauge("seconds")).isZero();

        append(writer, 0, 1_000);
        run(5);
        assertThat(gauge("seconds")).isBetween(290L, 310L);
        assertThat(gauge("bytes")).isBetween(1_000L, 2_000L);
        assertThat(gauge("exceeded.streams")).isZero();

        world.await(writer.close());
        run(1);
        assertThat(gauge("seconds")).isZero();
        assertThat(gauge("bytes")).isZero();
    }

    @Test
    void staysWithinItsLimitWhileTheStoreWorks() {
        start(ArchivePolicy.ON.withExposureMax(LIMIT));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (int second = 0; second < 200; second++) {
            append(writer, 0, 1);
            world.sim.runFor(Duration.ofSeconds(1));
            assertThat(tail - status().copiedOffset()).isLessThan(LIMIT.toSeconds());
        }
        assertThat(gauge("exceeded.streams")).isZero();

        store.unavailable(true);
        append(writer, 0, 1);
        run(2);
        assertThat(gauge("exceeded.streams")).isOne();
    }

    @Test
    void reportsAStreamWhoseRecordsCannotBeRead() {
        create(CONFIG.withArchive(ArchivePolicy.ON.withExposureMax(LIMIT)));
        janitor.close();
        segments(1);
        world.ledgers.gateBatchReads(
                metadata().segments().getFirst().ledger().value(), bytes -> new CompletableFuture<>());
        janitor = world.janitor();
        startMetrics();

        run(3);

        assertThat(gauge("exceeded.streams")).isOne();
    }

    @Test
    void keepsCountingAStreamWhoseOpenSegmentIsUnreachable() {
        start(ArchivePolicy.ON.withExposureMax(LIMIT));
        append(world.await(namespace.openWriter("s")), 0, 1);
        world.sim.runFor(Duration.ofSeconds(8));
        assertThat(gauge("bytes")).isPositive();

        world.ledgers.cutOff(any -> true);
        run(3);

        assertThat(gauge("exceeded.streams")).isOne();
    }

    @Test
    void doesNotCountAReplacementWhoseRecordsAreInOlderCopies() {
        start(ArchivePolicy.ON);
        segments(3);
        run(2);
        store.unavailable(true);
        world.await(stream.configure(config -> config.withCompaction(CompactionPolicy.ON)));
        run(3);

        assertThat(status().uncopiedBytes()).isPositive();
        assertThat(gauge("seconds")).isZero();
    }

    private void start(ArchivePolicy policy) {
        create(CONFIG.withArchive(policy));
        startMetrics();
    }

    private void startMetrics() {
        metrics = new NamespaceMetrics(
                world.process("exporter"),
                GroupSource.NONE,
                "default",
                new ScanConfig(Duration.ofSeconds(5), 1, 1),
                janitor::isActive,
                world.sim.node("exporter").loops("scan", 1).of(0));
        metrics.start();
    }

    private long gauge(String name) {
        Metrics snapshot = new Metrics();
        metrics.addTo(snapshot);
        return snapshot.series().stream()
                .filter(series -> series.name().equals("daybook.archive.exposure." + name))
                .findFirst()
                .orElseThrow()
                .value();
    }
}
