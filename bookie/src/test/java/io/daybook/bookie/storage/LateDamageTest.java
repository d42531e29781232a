package io.daybook.bookie.storage;

import static io.daybook.bookie.storage.StoreFixture.body;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.StoredLedger;
import io.daybook.sim.SimDisk;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Tests entry logs that were intact when an earlier loss was handled, and are damaged afterwards. */
final class LateDamageTest {
    private static final Path FIRST = StoreFixture.DATA.resolve("entries/entries-000000000001.log");

    private final StoreFixture fixture = new StoreFixture(1).start();

    /**
     * Writes ledgers 7 and 8 to the first file, which is the only one with the fence, and completes the handling of a
     * loss.
     */
    private void writeAndHandleLoss() {
        fixture.world.await(fixture.store.markSuspect(fixture.node.loop("main")));
        fixture.mustPut(7, 0, body(7, 0, 1, 100));
        fixture.fence(8);
        fixture.state(8, new StoredLedger(null, true, true, null, -1, -1));
        fixture.flush();
        clearSuspect();
    }

    private void clearSuspect() {
        fixture.world.await(fixture.store.clearSuspect(fixture.node.loop("main")));
    }

    private void damage() {
        SimDisk disk = fixture.node.disk();
        // Damage the data.
        disk.flipBit(FIRST, 60);
        // Damage the trailer.
        disk.flipBit(FIRST, disk.content(FIRST).length - 20);
    }

    @Test
    void rebuildingTheIndexDoesNotSilentlyLoseAFence() {
        writeAndHandleLoss();
        fixture.crash();
        damage();
        fixture.loseIndex();

        fixture.start();

        assertThat(fixture.store.suspect()).isTrue();
        assertThat(fixture.load(8).suspect()).isTrue();
        assertThat(fixture.load(7).suspect()).isTrue();
    }

    @Test
    void lateDamageIsHandledLikeAnyOtherLoss() {
        writeAndHandleLoss();
        fixture.crash();
        damage();
        fixture.loseIndex();
        fixture.start();
        clearSuspect();
        for (int life = 0; life < 2; life++) {
            fixture.crash();
            fixture.start();

            assertThat(fixture.store.suspect()).isFalse();
            assertThat(fixture.load(9))
                    .as("a ledger that this bookie never stored")
                    .isNull();
        }
    }
}
