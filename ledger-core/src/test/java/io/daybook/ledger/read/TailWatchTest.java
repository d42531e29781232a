package io.daybook.ledger.read;

import static io.daybook.ledger.client.ClientWorld.payload;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientWorld;
import io.daybook.sim.SimMetadata;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a tailing reader under bookie and metadata faults, in simulated time. */
final class TailWatchTest {
    private static final Duration PACE = Duration.ofMillis(2);
    private static final Duration PAUSE = Duration.ofMillis(300);
    private static final Duration LONG_PAUSE = Duration.ofSeconds(10);

    private final ClientWorld cluster = new ClientWorld(7, 3);
    private final List<Long> acknowledged = new ArrayList<>();
    private final List<Long> delivered = new ArrayList<>();

    /**
     * Polls for each entry in turn. If {@code inCallback} is true, the next poll starts inside the callback of the
     * previous one, and otherwise in a separate task.
     */
    private void follow(LedgerReader reader, boolean inCallback) {
        reader.poll(delivered.size(), Duration.ofMinutes(1)).thenAccept(poll -> {
            LedgerEntry along = poll.entry();
            if (along != null) {
                along.close();
            }
            while (delivered.size() <= poll.lastAddConfirmed()) {
                delivered.add(cluster.world.now());
            }
            if (inCallback) {
                follow(reader, true);
            } else {
                reader.loop().execute(() -> follow(reader, false));
            }
        });
    }

    private void append(LedgerWriter writer, int count) {
        for (int i = 0; i < count; i++) {
            writer.append(payload("x")).thenAccept(id -> acknowledged.add(cluster.world.now()));
            cluster.world.runFor(PACE);
        }
    }

    /**
     * Injects {@code fault} while the reader is tailing, and returns the delivery latencies after the fault has lasted
     * for a while.
     */
    private List<Duration> delays(boolean inCallback, Duration pause, Runnable fault) {
        LedgerClient writing = cluster.client("w");
        LedgerClient reading = cluster.client("r");
        LedgerWriter writer =
                cluster.world.await(writing.create(LedgerOptions.DEFAULT.withReplication(new Replication(3, 3, 2))));
        follow(cluster.world.await(reading.open(writer.ledger(), OpenOptions.DEFAULT)), inCallback);
        append(writer, 50);

        fault.run();
        append(writer, 100);
        cluster.world.runFor(pause);
        int settled = acknowledged.size();
        for (int burst = 0; burst < 100; burst++) {
            append(writer, 20);
            // The last entry must arrive without a further append.
            cluster.world.runFor(pause);
        }

        assertThat(delivered).hasSameSizeAs(acknowledged);
        List<Duration> delays = new ArrayList<>();
        for (int i = settled; i < delivered.size(); i++) {
            delays.add(Duration.ofNanos(delivered.get(i) - acknowledged.get(i)));
        }
        writing.close();
        reading.close();
        cluster.world.runFor(Duration.ofMinutes(1));
        Collections.sort(delays);
        return delays;
    }

    @Test
    void pollsAnIdleLedgerRarelyAndStillDeliversAtOnce() {
        LedgerWriter writer = cluster.world.await(
                cluster.client("w").create(LedgerOptions.DEFAULT.withReplication(new Replication(3, 3, 2))));
        follow(cluster.world.await(cluster.client("r").open(writer.ledger(), OpenOptions.DEFAULT)), false);
        append(writer, 1);
        cluster.world.runFor(Duration.ofSeconds(5));
        int before = polls();

        cluster.world.runFor(Duration.ofSeconds(100));

        // Two bookies are polled every ten seconds, and again when the caller's minute ends.
        assertThat(polls() - before).isBetween(20, 26);
        append(writer, 1);
        cluster.world.runFor(Duration.ofMillis(20));
        assertThat(delivered).hasSize(2);
    }

    @Test
    void deliversPromptlyAndPollsModeratelyIfABookieRejectsIdlePolls() {
        LedgerWriter writer = cluster.world.await(
                cluster.client("w").create(LedgerOptions.DEFAULT.withReplication(new Replication(3, 3, 2))));
        follow(cluster.world.await(cluster.client("r").open(writer.ledger(), OpenOptions.DEFAULT)), false);
        append(writer, 1);
        cluster.world.runFor(Duration.ofSeconds(5));
        cluster.bookies.fakes.values().iterator().next().rejectsPolls = true;
        int before = polls();

        cluster.world.runFor(Duration.ofSeconds(100));

        // No more than two polls every two seconds, and one abandoned round each minute.
        assertThat(polls() - before).isLessThanOrEqualTo(106);
        append(writer, 1);
        cluster.world.runFor(Duration.ofMillis(20));
        assertThat(delivered).hasSize(2);
    }

    private int polls() {
        return cluster.bookies.fakes.values().stream()
                .mapToInt(fake -> fake.polls)
                .sum();
    }

    @Test
    void seesCloseWithReusedVersionAfterMetadataRestore() {
        SimWorld world = cluster.world;
        LedgerWriter writer = world.await(cluster.client("w").create(LedgerOptions.DEFAULT));
        SimMetadata.Backup backup = world.metadata().backup();
        SimNode operator = world.node("operator");
        String path = "/ledgers/00/0000/L0000";
        for (int version = 0; version < 3; version++) {
            byte[] same = world.metadata().node(path).data();
            world.await(operator.metaStore().cas(path, same, version, operator.loop("main")));
        }
        LedgerReader reader = world.await(cluster.client("r").open(writer.ledger(), OpenOptions.DEFAULT));
        reader.poll(0, Duration.ofMinutes(1));

        world.metadata().restore(backup);
        world.runFor(Duration.ofSeconds(1));
        world.await(writer.close());
        world.runFor(Duration.ofSeconds(1));

        assertThat(reader.metadata().closed()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void keepsLatencyLowWithOneDeadBookie(boolean inCallback) {
        List<Duration> delays = delays(inCallback, PAUSE, () -> cluster.kill("b2"));

        assertThat(delays.getLast()).isLessThan(Duration.ofMillis(3));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyOccasionallyWaitsForAnUnresponsiveBookie(boolean inCallback) {
        List<Duration> delays = delays(inCallback, PAUSE, () -> cluster.bookies.fake("b2").silent = true);

        assertThat(delays.get(delays.size() * 95 / 100)).isLessThan(Duration.ofMillis(3));
        // The latency is about the delay before the second poll.
        assertThat(delays.getLast()).isLessThan(Duration.ofMillis(25));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void pollsOtherBookiesWhenLongPollOfIdleLedgerHangs(boolean inCallback) {
        List<Duration> delays = delays(inCallback, LONG_PAUSE, () -> cluster.bookies.fake("b2").silent = true);

        assertThat(delays.getLast()).isLessThan(Duration.ofMillis(70));
    }
}
