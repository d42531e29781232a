package io.daybook.bookie.storage;

import static io.daybook.bookie.storage.StoreFixture.body;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.ReadOutcome;
import io.daybook.sim.SimDisk.CrashOutcome;
import io.daybook.sim.SimWorld;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Fails one of several entry log disks. The store must continue, and lose only the data that was on that disk. */
final class DiskFailureTest {
    private static final List<Path> DISKS = List.of(Path.of("/disk0"), Path.of("/disk1"), Path.of("/disk2"));

    private final Map<List<Long>, byte[]> expected = new LinkedHashMap<>();

    private StoreFixture fixture(long seed) {
        expected.clear();
        StorageConfig config = StoreFixture.config(DataSize.mebibytes(4), DataSize.kibibytes(40))
                .with(DISKS);
        return new StoreFixture(new SimWorld(seed), config).start();
    }

    private void put(StoreFixture fixture, long ledgerId, long entryId) {
        byte[] body = body(ledgerId, entryId, 1, 3000);
        fixture.mustPut(ledgerId, entryId, body);
        expected.put(List.of(ledgerId, entryId), body);
    }

    /** Writes and flushes ledgers 1 to 8, each of which fills one or two files. */
    private void putAndFlush(StoreFixture fixture) {
        for (long ledger = 1; ledger <= 8; ledger++) {
            for (long entry = 0; entry < 10; entry++) {
                put(fixture, ledger, entry);
            }
        }
        fixture.fence(8);
        fixture.flush();
    }

    /** Returns the number of damaged entries, and asserts that no entry is reported as absent or has changed. */
    private int damaged(StoreFixture fixture) {
        int damaged = 0;
        for (Map.Entry<List<Long>, byte[]> entry : expected.entrySet()) {
            ReadOutcome outcome =
                    fixture.read(entry.getKey().get(0), entry.getKey().get(1));
            if (outcome instanceof ReadOutcome.Found found) {
                assertThat(StoreFixture.take(found.body())).isEqualTo(entry.getValue());
            } else {
                assertThat(outcome).as("entry %s", entry.getKey()).isInstanceOf(ReadOutcome.Damaged.class);
                damaged++;
            }
        }
        return damaged;
    }

    @Test
    void continuesOnTheOtherDisksAndReportsLostEntriesAsDamaged() {
        StoreFixture fixture = fixture(1);
        putAndFlush(fixture);
        fixture.node.disk().fail(DISKS.get(1), false);

        int before = damaged(fixture);
        for (long entry = 10; entry < 30; entry++) {
            put(fixture, 3, entry);
        }
        fixture.flush();

        assertThat(fixture.failures).isEmpty();
        assertThat(before).isBetween(10, 50);
        assertThat(damaged(fixture)).isEqualTo(before);
        assertThat(fixture.bytes(3, 30))
                .as("a missing entry is still reported as absent")
                .isNull();
        assertThat(fixture.load(8).fenced()).isTrue();
        assertThat(fixture.store.directories()).containsExactly(DISKS.get(0), DISKS.get(2));
    }

    @Test
    @Tag("extended")
    void losesNoCachedEntryWhenDiskFailsAtAnyFlushStep() {
        boolean ended = false;
        int failures = 0;
        for (int step = 0; !ended; step++) {
            StoreFixture fixture = fixture(step);
            putAndFlush(fixture);
            Map<List<Long>, byte[]> old = new LinkedHashMap<>(expected);
            expected.clear();
            for (long ledger = 1; ledger <= 8; ledger++) {
                for (long entry = 10; entry < 20; entry++) {
                    put(fixture, ledger, entry);
                }
            }
            var flushed = fixture.store.flush(fixture.node.loop("main"));
            for (int i = 0; i < step && !flushed.isDone(); i++) {
                fixture.world.step();
            }
            ended = flushed.isDone();
            Path disk = DISKS.get(1 + step % 2);
            fixture.node.disk().fail(disk, step % 3 == 0);
            fixture.world.runFor(Duration.ofSeconds(5));

            assertThat(flushed).as("step %s", step).isCompleted();
            assertThat(fixture.failures).isEmpty();
            // Otherwise the disk failed after everything was written.
            boolean noticed = fixture.store.directories().size() == 2;
            if (noticed) {
                assertThat(damaged(fixture)).as("step %s", step).isZero();
                failures++;
            }

            expected.putAll(old);
            fixture.node.disk().nextCrash(CrashOutcome.values()[step % CrashOutcome.values().length]);
            fixture.crash();
            if (step % 5 < 2) {
                // The operator replaces the disk.
                fixture.node.disk().wipe(disk);
            } else {
                fixture.node.disk().fail(disk, true);
                // The failure was temporary, like a loose cable.
                fixture.world.heal();
            }
            if (step % 4 < 2) {
                fixture.loseIndex();
            }
            fixture.start();
            int damaged = damaged(fixture);
            if (step % 5 >= 2) {
                assertThat(damaged).as("step %s", step).isZero();
            }
            assertThat(fixture.load(8)).isNotNull();
            assertThat(fixture.load(8).fenced() || fixture.load(8).suspect()).isTrue();
        }
        assertThat(failures).isGreaterThan(50);
    }

    @Test
    void reportsWhichLedgersLostEntries() {
        StoreFixture fixture = fixture(2);
        putAndFlush(fixture);
        TreeSet<Long> reported = new TreeSet<>();
        fixture.store.scrub(reported::add);
        fixture.node.disk().fail(DISKS.get(2), false);

        int damaged = damaged(fixture);
        fixture.world.runFor(Duration.ofSeconds(10));

        TreeSet<Long> concerned = new TreeSet<>();
        expected.forEach((key, body) -> {
            ReadOutcome outcome = fixture.read(key.get(0), key.get(1));
            if (outcome instanceof ReadOutcome.Found found) {
                found.body().release();
            } else {
                concerned.add(key.get(0));
            }
        });
        assertThat(damaged).isPositive();
        assertThat(reported).isNotEmpty().isEqualTo(concerned);
    }

    @Test
    void servesReadsFromFailedButReadableDisk() {
        StoreFixture fixture = fixture(3);
        putAndFlush(fixture);
        TreeSet<Long> reported = new TreeSet<>();
        fixture.store.scrub(reported::add);
        fixture.node.disk().fail(DISKS.get(2), true);
        put(fixture, 9, 0);
        fixture.flush();
        fixture.world.runFor(Duration.ofSeconds(10));

        assertThat(fixture.store.directories()).doesNotContain(DISKS.get(2));
        assertThat(damaged(fixture)).isZero();
        assertThat(reported).isEmpty();
    }

    @Test
    void keepsUsingDiskWithBadSector() {
        StoreFixture fixture = fixture(4);
        putAndFlush(fixture);
        fixture.node.disk().failNextRead("a sector cannot be read");

        assertThat(damaged(fixture)).isPositive();
        fixture.world.runFor(Duration.ofMinutes(1));

        assertThat(fixture.store.directories()).isEqualTo(DISKS);
        assertThat(damaged(fixture)).isZero();
    }

    @Test
    void doesNotTreatFileAsLostWhenDescriptorsRunOut() {
        StoreFixture fixture = fixture(7);
        putAndFlush(fixture);
        TreeSet<Long> reported = new TreeSet<>();
        fixture.store.scrub(reported::add);
        fixture.node.disk().outOfDescriptors(true);
        // The scrubber starts to read all files after an hour.
        fixture.world.runFor(Duration.ofMinutes(61));
        fixture.node.disk().outOfDescriptors(false);
        fixture.world.runFor(Duration.ofMinutes(1));

        assertThat(reported).isEmpty();
        assertThat(fixture.store.directories()).isEqualTo(DISKS);
        assertThat(damaged(fixture)).isZero();
    }

    @Test
    void cannotContinueWithoutTheFirstDisk() {
        StoreFixture fixture = fixture(5);
        putAndFlush(fixture);
        fixture.node.disk().fail(DISKS.get(0), false);
        put(fixture, 9, 0);

        var flushed = fixture.store.flush(fixture.node.loop("main"));
        fixture.world.runFor(Duration.ofSeconds(5));

        assertThat(flushed).isCompletedExceptionally();
        assertThat(fixture.failures).hasSize(1);
    }

    @Test
    void doesNotTreatFullDiskAsFailed() {
        StoreFixture fixture = fixture(6);
        putAndFlush(fixture);
        fixture.node.disk().budget(fixture.node.disk().usedBytes());
        put(fixture, 9, 0);

        var flushed = fixture.store.flush(fixture.node.loop("main"));
        fixture.world.runFor(Duration.ofSeconds(5));
        boolean waits = flushed.isCompletedExceptionally();
        fixture.node.disk().budget(Long.MAX_VALUE);
        fixture.world.runFor(Duration.ofSeconds(5));

        assertThat(waits).isTrue();
        assertThat(fixture.store.directories()).isEqualTo(DISKS);
        assertThat(damaged(fixture)).isZero();
    }
}
