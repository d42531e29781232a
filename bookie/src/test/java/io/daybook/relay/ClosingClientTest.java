package io.daybook.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.repair.RepairBench;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.protocol.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests closing a client as soon as its entries are acknowledged, while the slowest of three bookies has not yet
 * received them.
 */
@Timeout(60)
// Initialized in @BeforeAll.
@SuppressWarnings("NullAway.Init")
final class ClosingClientTest {
    private static final int ENTRIES = 20;
    private static final int PAYLOAD = 100;

    private static EmbeddedBookies cluster;
    private static BookieRelay slow;

    @BeforeAll
    static void start() {
        // Auto-recovery is off, because it would re-replicate the missing entries and remove their repair hints.
        cluster = EmbeddedBookies.start(RepairBench.idle(3));
        slow = BookieRelay.start(cluster.address(0));
    }

    @AfterAll
    static void stop() {
        slow.close();
        cluster.close();
    }

    @Test
    void waitsUntilEachCopyHasArrived() {
        slow.heal();

        try (ClientSession reading = ClientSession.open(cluster.uri(), ClientConfig.DEFAULT, Map.of());
                CopyReader copies = new CopyReader(
                        reading.transport(), reading.loops().loops().of(0), cluster.address(0))) {
            // The add timeout also determines how long closing waits, so a stall of the machine cannot end that wait.
            ClientConfig config =
                    ClientConfig.builder().addTimeout(Duration.ofMinutes(1)).build();
            LedgerId ledger = writeAndClose(config, created -> {
                // A bookie that looks a ledger up for the first time after its close refuses the adds.
                Awaiting.until(
                        "the slow bookie has the first entry",
                        () -> copies.copies(created, 0).get(0));
                slow.delay(Match.requests().of(Operation.ADD), Duration.ofMillis(300));
            });

            assertThat(copies.copies(ledger, ENTRIES - 1).cardinality()).isEqualTo(ENTRIES);
            assertThat(Awaiting.real(reading.client().repairHints(ledger))).isEmpty();
        }
    }

    @Test
    void recordsARepairHintForCopiesThatDoNotArrive() {
        slow.heal();
        slow.hold(Match.requests().of(Operation.ADD));

        LedgerId ledger = writeAndClose(ClientConfig.DEFAULT, created -> {});

        try (ClientSession reading = ClientSession.open(cluster.uri(), ClientConfig.DEFAULT, Map.of())) {
            List<RepairHint> hints = Awaiting.real(reading.client().repairHints(ledger));
            assertThat(hints).singleElement().satisfies(hint -> {
                assertThat(cluster.numberOf(hint.bookie())).isZero();
                assertThat(hint.firstEntry()).isZero();
                assertThat(hint.lastEntry()).isEqualTo(ENTRIES - 1);
            });
        }
    }

    private static LedgerId writeAndClose(ClientConfig config, Consumer<LedgerId> afterFirstEntry) {
        try (ClientSession writing =
                ClientSession.open(cluster.uri(), config, new LinkedHashMap<>(Map.of(slow.bookie(), slow.address())))) {
            LedgerWriter writer = Awaiting.real(
                    writing.client().create(LedgerOptions.DEFAULT.withReplication(new Replication(3, 3, 2))));
            Awaiting.real(writer.append(RelayPayloads.of(0, PAYLOAD)));
            afterFirstEntry.accept(writer.ledger());
            List<CompletableFuture<Long>> appends = new ArrayList<>();
            for (int entry = 1; entry < ENTRIES; entry++) {
                appends.add(writer.append(RelayPayloads.of(entry, PAYLOAD)));
            }
            appends.forEach(Awaiting::real);
            Awaiting.real(writer.close());
            return writer.ledger();
        }
    }
}
