package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.ObjectStore;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.Janitor;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.suite.NumberProperty;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Measures an archive in a directory. */
@Tag("benchmark")
@Timeout(value = 1, unit = TimeUnit.HOURS)
class ArchiveRateTest extends JanitorBenchmark {
    private static final int RECORDS = NumberProperty.asInt("daybook.records", 5_000_000) / 1000 * 1000;
    private static final int READERS = 1_000;
    private static final int SEGMENTS = 20_000;
    private static final ArchivePolicy EVICTING = ArchivePolicy.ON.withKeepLocal(Duration.ZERO);
    private static final NamespaceLayout LAYOUT = NamespaceLayout.of("/daybook", "default");

    private Path archive;

    private void startWithArchive(String rate) throws Exception {
        start(rate);
        archive = directory.resolve("archive");
        try (DaybookProcess init = DaybookProcess.start(
                directory.resolve("init.log"),
                List.of("archive", "init", archive.toString(), "--metadata", metadata))) {
            assertThat(init.exitCode()).as(init.errors()).isZero();
        }
    }

    @Test
    void comparesReads() throws Exception {
        startWithArchive(UNLIMITED);
        fill("local", RECORDS, 1);
        evict("evicted", RECORDS);
        try (Stream<Path> files = Files.walk(archive.resolve("streams"))) {
            double puts = files.filter(Files::isRegularFile).count()
                    * (double) (1 << 30)
                    / daybook.describe("evicted").archive().copiedBytes();
            System.out.printf("puts per GiB: %.1f%n", puts);
            assertThat(puts).isLessThanOrEqualTo(40);
        }
        replay("local", ObjectStores.INSTALLED);
        replay("evicted", ObjectStores.INSTALLED);
        for (int round = 0; round < ROUNDS; round++) {
            double local = replay("local", ObjectStores.INSTALLED);
            double evicted = replay("evicted", ObjectStores.INSTALLED);
            double parallel = replay("evicted", (location, file) -> new DistantStore(location, false));
            double serial = replay("evicted", (location, file) -> new DistantStore(location, true));
            System.out.printf(
                    "round %d: bookies %.2f s, directory %.2f s (ratio %.2f); with 50 ms, parallel %.2f s, serial %.2f s (ratio %.2f)%n",
                    round, local, evicted, local / evicted, parallel, serial, serial / parallel);
        }
        for (int round = 0; round < ROUNDS; round++) {
            double parallel = replayBatches(false);
            double serial = replayBatches(true);
            System.out.printf(
                    "round %d: undecoded with 50 ms, parallel %.2f s, serial %.2f s (ratio %.2f)%n",
                    round, parallel, serial, serial / parallel);
        }
        measureMemory();
        measureOpening();
    }

    @Test
    void comparesAppends() throws Exception {
        startWithArchive(Janitor.REWRITE_RATE.toString());
        daybook.create("load");
        fillSeconds("warm-up", ArchivePolicy.OFF);
        for (int round = 0; round < ROUNDS; round++) {
            String name = "history-" + round;
            long start = System.nanoTime();
            fill(name, RECORDS, 1);
            long intervalNanos = 4 * (System.nanoTime() - start) / (RECORDS / APPEND_RECORDS);
            double idle = p99Millis(intervalNanos);
            Path objects = archive.resolve("streams/"
                    + daybook.configure(name, config -> config.withArchive(ArchivePolicy.ON))
                            .id());
            Awaitility.await().atMost(Duration.ofMinutes(2)).until(() -> Files.exists(objects));
            double copying = p99Millis(intervalNanos);
            assertThat(daybook.describe(name).archive().uncopiedBytes())
                    .as("the copy has lasted")
                    .isPositive();
            await(name, status -> status.uncopiedBytes() == 0);
            System.out.printf(
                    "round %d: p99 %.1f ms, copying %.1f ms (ratio %.2f)%n", round, idle, copying, copying / idle);
        }
        Files.move(archive, directory.resolve("unmounted"));
        for (int round = 0; round < ROUNDS; round++) {
            double off = fillSeconds("a" + round, ArchivePolicy.OFF);
            double unreachable = fillSeconds("b" + round, EVICTING) + fillSeconds("c" + round, EVICTING);
            off += fillSeconds("d" + round, ArchivePolicy.OFF);
            System.out.printf("round %d: append rate, unreachable / off %.2f%n", round, off / unreachable);
        }
        await("b0", status -> status.failure() != null);
    }

    private double fillSeconds(String name, ArchivePolicy policy) {
        daybook.create(
                name,
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.mebibytes(64)).withArchive(policy));
        long start = System.nanoTime();
        fill(name, RECORDS / 2000 * 1000, 1);
        return (System.nanoTime() - start) / 1e9;
    }

    private void evict(String name, int records) {
        daybook.create(name, StreamConfig.DEFAULT.withArchive(EVICTING));
        fill(name, records, 1);
        daybook.seal(name);
        await(name, status -> status.localOffset() == records);
    }

    private void await(String name, Predicate<ArchiveStatus> condition) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(10))
                .until(() -> daybook.describe(name).archive(), condition);
    }

    @SuppressWarnings("deprecation") // only this method accepts another store
    private Daybook connect(NamespaceConfig config) {
        return Daybook.of(Namespaces.connect(metadata, config).join());
    }

    private double replay(String name, ObjectStore.Opener stores) {
        try (Daybook client = connect(NamespaceConfig.DEFAULT.withArchive(ArchiveConfig.DEFAULT.withStores(stores)))) {
            return replaySeconds(client, name, RECORDS);
        }
    }

    /** Reads the batches without decoding their records, as a proxy does for Kafka clients. */
    private double replayBatches(boolean serial) {
        ArchiveConfig distant =
                ArchiveConfig.DEFAULT.withStores((location, file) -> new DistantStore(location, serial));
        try (Daybook client = connect(NamespaceConfig.DEFAULT.withArchive(distant))) {
            long start = System.nanoTime();
            try (StreamReader reader = client.namespace()
                    .openReader("evicted", StartPosition.head(), ReaderOptions.DEFAULT.withStored(true))
                    .join()) {
                while (reader.offset() < RECORDS) {
                    assertThat(reader.next(Integer.MAX_VALUE, 1 << 20, Duration.ofMinutes(2))
                                    .join()
                                    .batches())
                            .isNotEmpty();
                }
            }
            return (System.nanoTime() - start) / 1e9;
        }
    }

    /** Measures the heap of readers at different offsets, and that of the archive's cache, which outlives them. */
    private void measureMemory() {
        try (Daybook client = Daybook.connect(metadata)) {
            long before = liveHeap();
            List<CompletableFuture<StreamReader>> readers = IntStream.range(0, READERS)
                    .mapToObj(index -> client.namespace()
                            .openReader("evicted", StartPosition.offset((long) index * RECORDS / READERS)))
                    .toList();
            for (int read = 0; read < 3; read++) {
                readers.stream()
                        .map(reader -> reader.join().next(100, 1 << 20, Duration.ofMinutes(2)))
                        .toList()
                        .forEach(records -> assertThat(records.join()).isNotEmpty());
            }
            long total = liveHeap() - before;
            readers.forEach(reader -> reader.join().close());
            Awaitility.await().until(() -> client.namespace().memory().usedBytes() == 0);
            long cache = liveHeap() - before;

            long cacheBudget = ArchiveConfig.DEFAULT.memoryBytes();
            long budgets = cacheBudget + client.namespace().memory().bytesMax();
            System.out.printf(
                    "%d readers: heap %d MiB (%.2f of both budgets), of which the cache %d MiB (%.2f of its budget)%n",
                    READERS, total >> 20, total / (double) budgets, cache >> 20, cache / (double) cacheBudget);
            assertThat(total).isLessThan(budgets * 11 / 10);
            assertThat(cache).isLessThan(cacheBudget * 11 / 10);
        }
    }

    private static long liveHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    /** Only the first segment has records. The others are descriptors, which is all that a reader loads of them. */
    private void measureOpening() {
        evict("long", APPEND_RECORDS);
        StreamId id = daybook.configure("long", config -> config.withArchive(ArchivePolicy.OFF))
                .id();
        try (Cluster cluster =
                Cluster.open(MetadataUri.parse(metadata), ClientConfig.DEFAULT).join()) {
            StreamNodes nodes = new StreamNodes(cluster.store(), LAYOUT);
            for (int step = 0; step < SEGMENTS / 2_000; step++) {
                Versioned<StreamMetadata> found =
                        nodes.readLinearizable(id, cluster.loops().of(0)).join();
                nodes.replace(
                                extended(found.value(), 2_000),
                                found.version(),
                                cluster.loops().of(0))
                        .join();
            }
        }
        for (int round = 0; round < ROUNDS; round++) {
            try (Daybook client = Daybook.connect(metadata)) {
                long start = System.nanoTime();
                try (LogReader reader = client.openReader("long")) {
                    assertThat(reader.next().offset()).isZero();
                }
                System.out.printf(
                        "round %d: first record of %d segments after %.2f s%n",
                        round, SEGMENTS, (System.nanoTime() - start) / 1e9);
            }
        }
    }

    private static StreamMetadata extended(StreamMetadata stream, int count) {
        List<SegmentInfo> segments = new ArrayList<>(stream.segments());
        long end = stream.endOfEnded();
        for (int i = 0; i < count; i++) {
            segments.add(StreamMetadataFormat.segment(stream.stored().getSegments(0).toBuilder()
                    .setSeq(stream.nextSeq() + i)
                    .setStartOffset(end + i)
                    .setEndOffset(end + i + 1)
                    .build()));
        }
        return new StreamMetadata(
                stream.id(),
                stream.name(),
                stream.createdMillis(),
                stream.config(),
                stream.state(),
                stream.epoch(),
                null,
                stream.nextSeq() + count,
                segments,
                0,
                stream.tail().at(end + count),
                stream.garbage(),
                end + count,
                stream.stored());
    }

    /** Adds 50 ms to each read, and optionally serves only one at a time. */
    private static final class DistantStore implements ObjectStore {
        private final ObjectStore store;
        private final boolean serial;
        private CompletableFuture<?> previous = CompletableFuture.completedFuture(null);

        DistantStore(String location, boolean serial) {
            this.store = ObjectStores.INSTALLED.open(location, null);
            this.serial = serial;
        }

        @Override
        public Promise<byte[]> get(String key, long position, int lengthMax, Loop loop) {
            Promise<byte[]> response = loop.adopt(previous)
                    .thenCompose(free -> Async.delay(loop, Duration.ofMillis(50)))
                    .thenCompose(delayed -> store.get(key, position, lengthMax, loop));
            previous = serial ? response : previous;
            return response;
        }

        @Override
        public Promise<Void> put(String key, List<byte[]> parts, Loop loop) {
            return store.put(key, parts, loop);
        }

        @Override
        public Promise<Page> list(String prefix, String token, Loop loop) {
            return store.list(prefix, token, loop);
        }

        @Override
        public Promise<Page> listDirectories(String prefix, String token, Loop loop) {
            return store.listDirectories(prefix, token, loop);
        }

        @Override
        public Promise<Void> delete(String key, Loop loop) {
            return store.delete(key, loop);
        }

        @Override
        public void close() {
            store.close();
        }
    }
}
