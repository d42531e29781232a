package io.daybook.ledger.read;

import static io.daybook.ledger.client.ClientWorld.payload;
import static io.daybook.ledger.client.ClientWorld.texts;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.metrics.Metrics;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.ClientWorld;
import io.daybook.ledger.client.FakeBookies;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads a ledger that has a copy in each of three zones, in simulated time. Each bookie is named after its zone. */
final class ZoneLocalReadsTest {
    private static final List<String> ZONES = List.of("a", "b", "c");
    private static final int ENTRIES = 2000;

    private enum Fault {
        DEAD,
        HUNG,
        EMPTY,
        REJECTS_POLLS,
        LAGS
    }

    /** A cluster with one writer and one reading client. */
    private static final class Run {
        final ClientWorld cluster = new ClientWorld(7, 0);
        final LedgerWriter writer;
        final LedgerClient reading;
        final List<Long> acknowledged = new ArrayList<>();
        final List<Long> delivered = new ArrayList<>();

        Run(String zone) {
            ZONES.forEach(each -> cluster.register(each, Map.of(BookieServiceInfo.LABELS, "zone=" + each)));
            writer = cluster.world.await(
                    cluster.client("w").create(LedgerOptions.DEFAULT.withReplication(new Replication(3, 3, 2))));
            reading = cluster.client("r", ClientConfig.builder().zone(zone).build());
        }

        LedgerReader open() {
            return cluster.world.await(reading.open(writer.ledger(), OpenOptions.DEFAULT));
        }

        /** Writes and closes the ledger, runs {@code fault}, and reads all entries in small ranges. */
        void catchUp(Runnable fault) {
            cluster.fill(writer, ENTRIES);
            cluster.world.await(writer.close());
            LedgerReader reader = open();
            fault.run();
            List<String> read = new ArrayList<>();
            for (int first = 0; first < ENTRIES; first += 20) {
                read.addAll(texts(cluster.world.await(reader.read(first, first + 19))));
            }
            assertThat(read)
                    .isEqualTo(IntStream.range(0, ENTRIES)
                            .mapToObj(id -> "entry " + id)
                            .toList());
        }

        /** Receives each entry with a poll, or else reads it. */
        void follow(LedgerReader reader) {
            long next = delivered.size();
            reader.poll(next, Duration.ofMinutes(1)).thenAccept(poll -> {
                Runnable deliver = () -> {
                    delivered.add(cluster.world.now());
                    follow(reader);
                };
                LedgerEntry entry = poll.entry();
                if (entry != null) {
                    entry.close();
                    deliver.run();
                } else if (poll.lastAddConfirmed() >= next) {
                    reader.readBytes(next, next).thenRun(deliver);
                } else {
                    follow(reader);
                }
            });
        }

        void append(int count, Duration pause) {
            for (int i = 0; i < count; i++) {
                writer.append(payload("x".repeat(1000))).thenAccept(id -> acknowledged.add(cluster.world.now()));
                cluster.world.runFor(pause);
            }
            cluster.world.runFor(Duration.ofSeconds(1));
            assertThat(delivered).hasSameSizeAs(acknowledged);
        }

        Duration longestDelay() {
            return Duration.ofNanos(IntStream.range(0, delivered.size())
                    .mapToLong(i -> delivered.get(i) - acknowledged.get(i))
                    .max()
                    .orElseThrow());
        }

        void inject(Fault fault, String bookie) {
            FakeBookies.Fake fake = cluster.bookies.fake(bookie);
            switch (fault) {
                case DEAD -> cluster.kill(bookie);
                case HUNG -> fake.silent = true;
                case EMPTY -> {
                    fake.ledgers.clear();
                    fake.addStatus = Status.BUSY;
                }
                case REJECTS_POLLS -> fake.rejectsPolls = true;
                case LAGS -> fake.latencyNanos = Duration.ofSeconds(1).toNanos();
            }
        }

        long count(String metric) {
            return reading.metrics().read().stream()
                    .filter(each -> each.name().equals(metric))
                    .mapToLong(each -> ((Metrics.Reading.Count) each).value())
                    .sum();
        }

        double localShare() {
            long total = count("daybook.client.read.bytes");
            assertThat(total).isPositive();
            return 1 - (double) count("daybook.client.read.cross.zone.bytes") / total;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void catchesUpWithinItsZone(String zone) {
        Run run = new Run(zone);

        run.catchUp(() -> {});

        assertThat(run.localShare()).isGreaterThanOrEqualTo(0.95);
    }

    @Test
    void countsAllBytesAsCrossingIfNoCopyIsLocal() {
        Run run = new Run("d");

        run.catchUp(() -> {});

        assertThat(run.localShare()).isZero();
    }

    @Test
    void countsNoBytesAsCrossingWithoutAZone() {
        Run run = new Run("");

        run.catchUp(() -> {});

        assertThat(run.localShare()).isOne();
    }

    @ParameterizedTest
    @EnumSource(names = {"DEAD", "HUNG", "EMPTY", "LAGS"})
    void catchesUpFromOtherZonesIfTheLocalBookieFails(Fault fault) {
        Run run = new Run("a");

        run.catchUp(() -> run.inject(fault, "a"));

        assertThat(run.localShare()).isLessThan(0.05);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 50, 700, 25_000})
    void followsTheTailWithinItsZone(int pauseMillis) {
        Run run = new Run("a");
        // The local bookie is a little slower than the others, so it never wins a race.
        run.cluster.bookies.fake("a").latencyNanos *= 10;
        run.follow(run.open());

        run.append(60, Duration.ofMillis(pauseMillis));

        assertThat(run.localShare()).isGreaterThanOrEqualTo(0.95);
    }

    @ParameterizedTest
    @EnumSource
    void losingItsOwnZoneDelaysAFollowerAboutAsLongAsLosingAnyBookie(Fault fault) {
        Duration withoutZone = ZONES.stream()
                .map(bookie -> longestDelay("", fault, bookie))
                .max(Duration::compareTo)
                .orElseThrow();

        Duration withZone = longestDelay("a", fault, "a");

        // A poll in another zone gives the local bookie 10 ms, and then needs another round trip.
        assertThat(withZone).isLessThanOrEqualTo(withoutZone.plusMillis(11));
    }

    private static Duration longestDelay(String zone, Fault fault, String bookie) {
        Run run = new Run(zone);
        run.follow(run.open());
        run.append(20, Duration.ofMillis(50));
        run.inject(fault, bookie);
        run.append(50, Duration.ofMillis(2));
        run.append(100, Duration.ofMillis(70));
        return run.longestDelay();
    }

    @Test
    void returnsToItsZoneWhenTheLocalBookieHasRecovered() {
        Run run = new Run("a");
        run.follow(run.open());
        run.inject(Fault.REJECTS_POLLS, "a");
        run.append(20, Duration.ofMillis(50));
        run.cluster.bookies.fake("a").rejectsPolls = false;
        run.append(20, Duration.ofMillis(500));
        long crossed = run.count("daybook.client.read.cross.zone.bytes");

        run.append(20, Duration.ofMillis(50));

        assertThat(run.count("daybook.client.read.cross.zone.bytes"))
                .isPositive()
                .isEqualTo(crossed);
    }
}
