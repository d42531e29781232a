package io.daybook.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.RepairHint;
import io.daybook.relay.LoadProcess.Role;
import io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a writer with replication 3/3/2 is not affected by a laggard: one bookie whose link carries only a
 * hundredth of the write rate. If the cluster has a fourth bookie, that bookie replaces the laggard. Otherwise, a
 * repair hint must cover every missing copy.
 *
 * <p>The client's memory use is measured in a separate process that runs only the clients and their load.
 */
final class LaggardTest {
    // The approximate size of an add request.
    private static final int FRAME_BYTES = LoadMain.PAYLOAD + 64;
    private static final Duration WARM_UP = Duration.ofSeconds(10);
    private static final Duration HEALTHY_PHASE = Duration.ofSeconds(20);
    // The time after which the client's backlog for the laggard has reached its maximum.
    private static final Duration BACKLOG_FILL_TIME = Duration.ofSeconds(20);
    private static final Duration STEP = Duration.ofSeconds(5);
    // The time allowed for queued adds to reach the laggard after its link is restored.
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);
    private static final LinkSpeed SLOW = new LinkSpeed(LoadMain.RATE * FRAME_BYTES / 100, Duration.ofMillis(100));

    /** The limit on the client's buffer memory. During the test, more than ten times this amount is appended. */
    private static final long BUFFER_BYTES_MAX =
            LoadMain.CONFIG.bookieBudget().bytes() + DataSize.mebibytes(2).bytes();

    /**
     * The limit on the additional heap or buffer memory that a laggard may cause, which allows for the adds within the
     * bookie budget.
     */
    private static final long OVERHEAD_BYTES_MAX = DataSize.mebibytes(2).bytes();

    /**
     * The limit on heap growth after the backlog has reached its maximum. A leak of 20 bytes per entry exceeds it in
     * about 25 seconds.
     */
    private static final long GROWTH_BYTES_MAX = DataSize.kibibytes(256).bytes();

    @TempDir
    private Path directory;

    @Test
    @Tag("benchmark")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void replacesSlowBookieOrRecordsRepairHints() throws Exception {
        run(Duration.ofMinutes(10));
    }

    private void run(Duration slow) throws Exception {
        var detection = ResourceLeakDetector.getLevel();
        // This test measures performance, so it uses the production level of leak detection.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        try (Load four = new Load(directory, 4, slow);
                Load three = new Load(directory, 3, slow)) {
            List<Load> both = List.of(four, three);
            four.waitFor(WARM_UP);
            for (Load load : both) {
                load.process.mark();
            }
            four.waitFor(HEALTHY_PHASE);
            for (Load load : both) {
                load.process.mark();
                load.measureHeap();
                load.beginSlow();
            }
            for (Duration spent = Duration.ZERO; spent.compareTo(slow) < 0; spent = spent.plus(STEP)) {
                if (spent.equals(BACKLOG_FILL_TIME)) {
                    for (Load load : both) {
                        load.measureHeap();
                    }
                }
                four.waitFor(STEP);
                for (Load load : both) {
                    load.measureBuffers();
                }
            }
            for (Load load : both) {
                load.measureHeap();
                load.endSlow();
            }
            for (Load load : both) {
                load.seal();
                load.assertBounded();
            }
            four.assertReplaced();
            three.assertHinted();
            for (Load load : both) {
                load.assertNothingFailed();
                load.assertUndisturbed();
            }
        } finally {
            ResourceLeakDetector.setLevel(detection);
        }
    }

    /**
     * One cluster with two writers. The measured writer has a laggard. The control writer reaches the same bookies
     * through separate relays, none of which is slow.
     */
    private static final class Load implements AutoCloseable {
        private final int bookies;
        private final RelayedCluster cluster;
        private final List<BookieRelay> controlRelays;
        private final LoadProcess process;
        private final ClientSession direct;
        private final BookieId laggard;
        // Heap use at three points: without a laggard, once the backlog is full, and at the end.
        private final List<Long> heap = new ArrayList<>();
        // Buffer memory, sampled once per step while the laggard is slow.
        private final List<Long> buffers = new ArrayList<>();
        private LedgerMetadata closed;

        Load(Path directory, int bookies, Duration slow) throws Exception {
            this.bookies = bookies;
            Duration longest = slow.plus(WARM_UP).plus(HEALTHY_PHASE).plusMinutes(2);
            cluster = RelayedCluster.start(directory, bookies);
            controlRelays = cluster.moreRelays();
            process = LoadProcess.start(
                    directory, cluster, controlRelays, Math.toIntExact(longest.toSeconds()) * LoadMain.RATE);
            direct = cluster.direct(LoadMain.CONFIG);
            closed = Awaiting.real(direct.client().metadata(process.ledger()));
            laggard = closed.lastFragment().bookies().get(1);
        }

        void waitFor(Duration time) throws Exception {
            Loop loop = direct.loops().loops().all().get(0);
            Promise<Boolean> over = loop.promise();
            loop.schedule(time.toNanos(), () -> over.complete(true));
            over.get(time.toSeconds() + 30, TimeUnit.SECONDS);
        }

        void beginSlow() throws Exception {
            process.mark();
            for (Direction direction : Direction.values()) {
                cluster.relay(laggard).speed(direction, SLOW);
            }
        }

        void measureHeap() throws Exception {
            heap.add(process.heapBytes());
        }

        void measureBuffers() throws Exception {
            buffers.add(process.bufferBytes());
        }

        void endSlow() throws Exception {
            process.mark();
            process.stop();
            cluster.relay(laggard).heal();
        }

        void seal() throws Exception {
            process.seal();
            closed = Awaiting.real(direct.client().metadata(process.ledger()));
            System.out.printf(
                    "laggard among %d: p50 %s healthy, %s slow, %s control; p99 %s healthy, %s slow, %s control; heap %s, buffers %s; decisions: %s%n",
                    bookies,
                    process.millis(Role.MEASURED, 0, 0.5),
                    process.millis(Role.MEASURED, 2, 0.5),
                    process.millis(Role.CONTROL, 2, 0.5),
                    process.millis(Role.MEASURED, 0, 0.99),
                    process.millis(Role.MEASURED, 2, 0.99),
                    process.millis(Role.CONTROL, 2, 0.99),
                    heap,
                    buffers,
                    Awaiting.real(direct.client().decisions(process.ledger())));
        }

        /**
         * Asserts that the client's memory stays within the bookie budget, and does not grow with entries that are
         * complete or were never sent to the laggard.
         */
        void assertBounded() {
            int quarter = Math.max(1, buffers.size() / 4);
            long early = Collections.max(buffers.subList(0, quarter * 2));
            long late = Collections.max(buffers.subList(buffers.size() - quarter, buffers.size()));
            assertThat(Collections.max(buffers)).as("bytes in buffers").isLessThan(BUFFER_BYTES_MAX);
            assertThat(late - early).as("growth of buffer memory: %s", buffers).isLessThan(OVERHEAD_BYTES_MAX);
            assertThat(heap.get(2) - heap.get(0))
                    .as("additional heap bytes caused by the laggard: %s", heap)
                    .isLessThan(OVERHEAD_BYTES_MAX);
            assertThat(heap.get(2) - heap.get(1))
                    .as("growth of the heap while there is a laggard: %s", heap)
                    .isLessThan(GROWTH_BYTES_MAX);
        }

        void assertNothingFailed() throws Exception {
            assertThat(process.failures()).isEqualTo("[null, null]");
        }

        /** Asserts that the p99 append latency is at most twice as high as without a laggard. */
        void assertUndisturbed() throws Exception {
            double before = process.millis(Role.MEASURED, 0, 0.99);
            double healthyNow = process.millis(Role.CONTROL, 2, 0.99);
            assertThat(process.millis(Role.MEASURED, 2, 0.99))
                    .as("p99 with a laggard among %s", bookies)
                    .isLessThanOrEqualTo(2 * Math.max(before, healthyNow));
        }

        void assertReplaced() throws Exception {
            assertThat(closed.fragments()).hasSize(2);
            assertThat(closed.lastFragment().bookies()).doesNotContain(laggard);
            long deadline = System.nanoTime() + CATCH_UP_TIMEOUT.toNanos();
            Map<BookieId, BitSet> missing = missing();
            while (!missing.isEmpty() && System.nanoTime() < deadline) {
                waitFor(Duration.ofMillis(100));
                missing = missing();
            }
            assertThat(missing)
                    .as("copies that the metadata lists but the bookies lack")
                    .isEmpty();
        }

        void assertHinted() throws Exception {
            assertThat(closed.fragments()).hasSize(1);
            waitFor(CATCH_UP_TIMEOUT.dividedBy(10));
            BitSet missing = missing().getOrDefault(laggard, new BitSet());
            assertThat(missing().keySet()).containsExactly(laggard);
            assertThat(missing.cardinality()).isGreaterThan(LoadMain.RATE);
            for (RepairHint hint : Awaiting.real(direct.client().repairHints(process.ledger()))) {
                assertThat(hint.bookie()).isEqualTo(laggard);
                missing.clear(Math.toIntExact(hint.firstEntry()), Math.toIntExact(hint.lastEntry()) + 1);
            }
            assertThat(missing).as("missing copies without a hint").isEqualTo(new BitSet());
        }

        /**
         * Reads from each bookie directly, and returns the entries that the metadata assigns to a bookie but that the
         * bookie does not store.
         */
        private Map<BookieId, BitSet> missing() {
            Map<BookieId, BitSet> missing = new LinkedHashMap<>();
            int last = Math.toIntExact(closed.lastEntry());
            List<Fragment> fragments = closed.fragments();
            for (int i = 0; i < fragments.size(); i++) {
                int from = Math.toIntExact(fragments.get(i).firstEntry());
                int end = i + 1 < fragments.size()
                        ? Math.toIntExact(fragments.get(i + 1).firstEntry())
                        : last + 1;
                for (BookieId bookie : fragments.get(i).bookies()) {
                    // The write quorum equals the ensemble size, so each bookie must store every entry of the fragment.
                    missing.computeIfAbsent(bookie, b -> new BitSet()).set(from, end);
                }
            }
            for (Map.Entry<BookieId, BitSet> wanted : missing.entrySet()) {
                try (CopyReader reader = new CopyReader(
                        direct.transport(),
                        direct.loops().loops().all().get(0),
                        cluster.relay(wanted.getKey()).bookie())) {
                    wanted.getValue().andNot(reader.copies(process.ledger(), last));
                }
            }
            missing.values().removeIf(BitSet::isEmpty);
            return missing;
        }

        @Override
        public void close() throws Exception {
            process.close();
            controlRelays.forEach(BookieRelay::close);
            direct.close();
            cluster.close();
        }
    }
}
