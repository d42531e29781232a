package io.daybook.bookie.storage;

import static io.daybook.bookie.storage.StoreFixture.body;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.index.ScarceIndex;
import io.daybook.bookie.storage.StoreFixture.Logged;
import io.daybook.sim.SimDisk;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests compaction on a full disk, where neither a flush nor the index can write until dead files are deleted. */
final class FullDiskCompactionTest {
    private final StoreFixture fixture =
            new StoreFixture(new SimWorld(1), StoreFixture.config(DataSize.mebibytes(2), DataSize.mebibytes(1)));
    private final SimDisk disk = fixture.node.disk();
    private long size = Long.MAX_VALUE;

    /** Writes ledgers 2 to 9 to the first file, and ledger 1 to the second. */
    @BeforeEach
    void fill() {
        fixture.index = ScarceIndex.open(() -> disk.usedBytes() >= size);
        fixture.start();
        for (long ledger = 2; ledger < 10; ledger++) {
            for (long entry = 0; entry < 8; entry++) {
                fixture.mustPut(ledger, entry, body(ledger, entry, 1, 2000));
            }
        }
        fixture.flush();
        fixture.mustPut(1, 0, body(1, 0, 1, 2000));
        fixture.flush();
        assertThat(fixture.index.files()).containsExactly(1, 2);
    }

    private void remove() {
        for (long ledger = 2; ledger < 10; ledger++) {
            fixture.remove(ledger);
            fixture.journal.add(new Logged(Kind.KEY, ledger, -1, StoredLedger.tombstone()));
        }
    }

    private void fillDisk() {
        size = disk.usedBytes();
        disk.budget(size);
    }

    private void checkTheRest() {
        assertThat(fixture.failures).isEmpty();
        assertThat(fixture.store.suspect()).isFalse();
        assertThat(fixture.bytes(1, 0)).isEqualTo(body(1, 0, 1, 2000));
        assertThat(fixture.bytes(2, 0)).isNull();
    }

    @Test
    void deletesDeadFilesEvenIfTheIndexCannotBeUpdated() {
        remove();
        fixture.flush();
        fillDisk();

        assertThatThrownBy(() -> fixture.compact(true)).hasMessageContaining("no room");
        fixture.compact(true);

        assertThat(disk.usedBytes()).isLessThan(size - 100_000);
        assertThat(fixture.compact(true)).isGreaterThan(100_000);
        assertThat(fixture.index.files()).doesNotContain(1);
        checkTheRest();
    }

    @Test
    void unflushedDeletionsFreeSpaceForTheFlush() {
        fixture.mustPut(1, 1, body(1, 1, 1, 2000));
        fillDisk();
        var flushed = fixture.store.flush(fixture.node.loop("main"));
        fixture.world.runFor(Duration.ofSeconds(5));
        assertThat(flushed).isCompletedExceptionally();
        remove();

        fixture.compact(true);
        fixture.flush();

        assertThat(fixture.released).isEqualTo(fixture.journal.size());
        assertThat(fixture.compact(true)).isGreaterThan(100_000);
        assertThat(fixture.index.files()).doesNotContain(1);
        assertThat(fixture.bytes(1, 1)).isEqualTo(body(1, 1, 1, 2000));
        checkTheRest();
    }

    @Test
    void losesNothingInCrashBeforeManifestUpdate() {
        fixture.mustPut(1, 1, body(1, 1, 1, 2000));
        fillDisk();
        fixture.store.flush(fixture.node.loop("main"));
        fixture.world.runFor(Duration.ofSeconds(5));
        remove();
        var freed = fixture.store.compact(true, fixture.node.loop("main"));
        fixture.world.runUntil(freed::isDone, Duration.ofSeconds(5));
        fixture.crash();
        disk.budget(Long.MAX_VALUE);
        size = Long.MAX_VALUE;

        fixture.start();

        assertThat(fixture.bytes(1, 1)).isEqualTo(body(1, 1, 1, 2000));
        checkTheRest();
    }

    @Test
    void deletesNothingOnceSuspended() {
        remove();
        fixture.flush();
        fillDisk();
        assertThatThrownBy(() -> fixture.compact(true)).hasMessageContaining("no room");

        Promise<Long> round = fixture.store.compact(true, fixture.node.loop("main"));
        fixture.store.endCompaction();
        fixture.world.await(round);

        assertThat(disk.usedBytes()).isEqualTo(size);
        fixture.compact(true);
        assertThat(disk.usedBytes()).isLessThan(size - 100_000);
    }

    @Test
    void keepsFileWithLiveLedger() {
        remove();
        fixture.flush();
        fixture.fence(1);
        fixture.flush();
        fixture.remove(1);
        fixture.flush();
        // The ledger id is reused.
        fixture.mustPut(1, 0, body(1, 0, 2, 2000));
        fixture.fence(3);
        fixture.flush();
        fillDisk();

        assertThatThrownBy(() -> fixture.compact(true)).isInstanceOf(BookieException.class);
        fixture.compact(true);

        assertThat(fixture.bytes(1, 0)).isEqualTo(body(1, 0, 2, 2000));
        assertThat(fixture.load(3).fenced()).isTrue();
    }
}
