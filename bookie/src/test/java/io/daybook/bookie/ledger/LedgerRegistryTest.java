package io.daybook.bookie.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class LedgerRegistryTest {
    @Test
    void evictsUnusedLedgers() {
        evictsConsecutiveLedgers(1_000);
    }

    @Test
    void keepsLedgersApartWhoseIdsHaveTheSameLowBits() {
        LedgerBench bench = new LedgerBench(1);
        bench.loop.enter(() -> {
            for (long id : new long[] {7, 7, 7 + (1L << 32), 7 + (1L << 32), 7}) {
                assertThat(bench.registry.ledger(id).id()).isEqualTo(id);
            }
        });
    }

    /** A sweep blocks its loop, so it must stay linear. It normally takes a tenth of a second. */
    @Test
    @Tag("benchmark")
    @Timeout(value = 10, unit = TimeUnit.SECONDS)
    void evictsManyLedgersQuickly() {
        evictsConsecutiveLedgers(200_000);
    }

    private static void evictsConsecutiveLedgers(int ledgers) {
        LedgerBench bench = new LedgerBench(1);
        LedgerRegistry registry = new LedgerRegistry(
                bench.loop, new LedgerServices(bench.store, bench.log, bench.firstTouch, bench.gate), ledgers, 1);
        HostedLedger[] first = new HostedLedger[1];
        bench.loop.enter(() -> {
            first[0] = registry.ledger(0);
            // The second lookup also enters the ledger into the cache of recent ones.
            assertThat(registry.ledger(0)).isSameAs(first[0]);
            for (long id = 1; id < ledgers; id++) {
                registry.ledger(id);
            }
        });
        bench.settle();

        bench.loop.enter(() -> {
            // The first sweep only clears the flags for recent use.
            registry.sweep();
            registry.sweep();
            assertThat(registry.ledger(0)).isNotSameAs(first[0]);
        });
    }
}
