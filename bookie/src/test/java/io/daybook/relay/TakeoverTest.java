package io.daybook.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.protocol.Operation;
import io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures how long it takes to recover a ledger whose writer was killed with a full window of unacknowledged entries.
 */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class TakeoverTest {
    private static final int ENTRIES = 10_000;
    private static final Duration LIMIT = Duration.ofSeconds(1);
    private static final int WARM_UPS = 5;

    @TempDir
    private Path directory;

    @Test
    @Tag("benchmark")
    void recoversFullWindowOfUnconfirmedEntriesWithinOneSecond() throws Exception {
        var detection = ResourceLeakDetector.getLevel();
        try (RelayedCluster cluster = RelayedCluster.start(directory, 3);
                ClientSession successor = cluster.direct(ClientConfig.DEFAULT)) {
            // This test measures performance, so it uses the production level of leak detection.
            ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
            for (int i = 0; i < WARM_UPS; i++) {
                System.out.println("takeover, warming up: "
                        + timeTakeover(cluster, successor).toMillis() + " ms");
            }

            Duration taken = timeTakeover(cluster, successor);

            System.out.println("takeover: " + taken.toMillis() + " ms");
            assertThat(taken).isLessThan(LIMIT);
        } finally {
            ResourceLeakDetector.setLevel(detection);
        }
    }

    /** Kills a writer with a full window, and returns the time that {@code openAndRecover} then takes. */
    private Duration timeTakeover(RelayedCluster cluster, ClientSession successor) throws Exception {
        LedgerId ledger = createAbandonedLedger(cluster);
        long began = System.nanoTime();
        try (LedgerReader reader = Awaiting.real(successor.client().openAndRecover(ledger, OpenOptions.DEFAULT))) {
            Duration taken = Duration.ofNanos(System.nanoTime() - began);
            assertThat(reader.closed()).isTrue();
            assertThat(reader.lastAddConfirmed()).isEqualTo(ENTRIES - 1);
            assertThat(reader.metadata().lastEntry()).isEqualTo(ENTRIES - 1);
            verify(reader);
            return taken;
        }
    }

    /**
     * Creates a ledger whose entries are stored on all bookies, but whose writer was killed before it received any
     * acknowledgement.
     */
    private LedgerId createAbandonedLedger(RelayedCluster cluster) throws Exception {
        List<HoldRule> responses = new ArrayList<>();
        for (BookieRelay relay : cluster.relays()) {
            responses.add(relay.hold(Match.responses().of(Operation.ADD)));
        }
        List<String> arguments = new ArrayList<>(List.of(cluster.uri().toString(), "" + ENTRIES));
        arguments.addAll(ClientSession.formatRoutes(cluster.routes()));
        JvmProcess writer = JvmProcess.start(directory, WriterMain.class, arguments);
        LedgerId ledger = new LedgerId(Long.parseLong(writer.readResponse("ledger")));
        responses.forEach(held -> held.await(ENTRIES));
        writer.kill();
        responses.forEach(HoldRule::drop);
        return ledger;
    }

    private static void verify(LedgerReader reader) {
        for (long first = 0; first < ENTRIES; first += 1000) {
            try (LedgerEntries read = Awaiting.real(reader.read(first, first + 999))) {
                long expected = first;
                for (LedgerEntry entry : read) {
                    assertThat(entry.entryId()).isEqualTo(expected);
                    assertThat(entry.payload().readableBytes()).isEqualTo(1024);
                    assertThat(RelayPayloads.matches(entry.payload(), expected++))
                            .isTrue();
                }
                assertThat(expected).isEqualTo(first + 1000);
            }
        }
    }
}
