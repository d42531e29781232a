package io.daybook.bookie.storage;

import static io.daybook.bookie.storage.StoreFixture.body;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.ReadOutcome;
import io.daybook.sim.SimDisk.CrashOutcome;
import io.daybook.sim.SimWorld;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class CompactionTest {
    private static final Path ENTRIES = Path.of("/data/entries");

    private StoreFixture fixture(long seed) {
        return new StoreFixture(new SimWorld(seed), StoreFixture.config(DataSize.kibibytes(512), DataSize.mebibytes(1)))
                .start();
    }

    /** Creates a store with the files of three flushes, each with entries of ledgers 1 to 9. */
    private StoreFixture filled(long seed) {
        StoreFixture fixture = fixture(seed);
        for (int flush = 0; flush < 3; flush++) {
            for (long ledger = 1; ledger < 10; ledger++) {
                for (long entry = flush * 4L; entry < flush * 4 + 4; entry++) {
                    fixture.mustPut(ledger, entry, body(ledger, entry, 1, 3000));
                }
            }
            fixture.flush();
        }
        fixture.fence(1);
        return fixture;
    }

    private static void checkLedgerOne(StoreFixture fixture) {
        for (long entry = 0; entry < 12; entry++) {
            assertThat(fixture.bytes(1, entry)).as("entry %s", entry).isEqualTo(body(1, entry, 1, 3000));
        }
        assertThat(fixture.entries(1)).hasSize(12);
        assertThat(fixture.load(1).fenced()).isTrue();
        assertThat(fixture.load(1).lastEntry()).isEqualTo(11);
    }

    private static long size(StoreFixture fixture) {
        return files(fixture).stream()
                .mapToLong(file -> fixture.node.disk().content(file).length)
                .sum();
    }

    private static List<Path> files(StoreFixture fixture) {
        return fixture.world.await(fixture.node.disk().list(ENTRIES, fixture.node.loop("main"))).stream()
                .filter(name -> name.endsWith(".log"))
                .map(ENTRIES::resolve)
                .toList();
    }

    @Test
    void reclaimsTheSpaceOfDeletedLedgers() {
        StoreFixture fixture = filled(1);
        long before = size(fixture);
        for (long ledger = 2; ledger < 10; ledger++) {
            fixture.remove(ledger);
        }
        fixture.flush();

        long freed = fixture.compact(false);

        assertThat(freed).isEqualTo(before);
        assertThat(size(fixture)).isLessThan(before / 5);
        checkLedgerOne(fixture);
        assertThat(fixture.index.ledger(2)).isNull();
        assertThat(fixture.index.filesOf(2))
                .as("the index lists no files for a deleted ledger")
                .isNull();
    }

    @Test
    void doesNotFlushDeletedLedger() {
        StoreFixture fixture = fixture(2);
        for (long ledger = 1; ledger < 8; ledger++) {
            fixture.mustPut(ledger, 0, body(ledger, 0, 1, 20_000));
            fixture.remove(ledger);
        }
        fixture.flush();

        assertThat(files(fixture)).isEmpty();
    }

    @Test
    void mergesManySmallFiles() {
        StoreFixture fixture = fixture(3);
        for (long entry = 0; entry < 20; entry++) {
            fixture.mustPut(1, entry, body(1, entry, 1, 100));
            fixture.flush();
        }
        assertThat(files(fixture)).hasSize(20);

        fixture.compact(false);

        assertThat(files(fixture).size()).isLessThanOrEqualTo(2);
        for (long entry = 0; entry < 20; entry++) {
            assertThat(fixture.bytes(1, entry)).isEqualTo(body(1, entry, 1, 100));
        }
    }

    @Test
    void smallFilesAreNotMergedIfTheResultWouldBeSmallAgain() {
        StoreFixture fixture = fixture(3);
        for (long entry = 0; entry < 1500; entry++) {
            fixture.mustPut(1, entry, body(1, entry, 1, 3000));
        }
        fixture.flush();
        List<Path> written = files(fixture);
        assertThat(written).hasSizeGreaterThan(16);

        compactWithoutUrgency(fixture);
        List<Path> tried = files(fixture);
        compactWithoutUrgency(fixture);

        assertThat(files(fixture)).isEqualTo(tried);
        assertThat(written).filteredOn(file -> !tried.contains(file)).hasSizeLessThan(written.size() / 4);

        for (long entry = 0; entry < 20; entry++) {
            // Tiny files are still merged.
            fixture.mustPut(2, entry, body(2, entry, 1, 100));
            fixture.flush();
        }
        List<Path> tiny =
                files(fixture).stream().filter(file -> !tried.contains(file)).toList();
        compactWithoutUrgency(fixture);
        assertThat(files(fixture)).doesNotContainAnyElementsOf(tiny);
        assertThat(tried).filteredOn(file -> !files(fixture).contains(file)).hasSizeLessThan(tried.size() / 4);
    }

    private static void compactWithoutUrgency(StoreFixture fixture) {
        var freed = fixture.store.compact(false, fixture.node.loop("main"));
        fixture.world.runFor(Duration.ofHours(3));
        fixture.world.await(freed);
    }

    @Test
    void keepsUnreadableFileAndCompactsOthers() {
        StoreFixture fixture = filled(4);
        for (long ledger = 2; ledger < 10; ledger++) {
            fixture.remove(ledger);
        }
        fixture.flush();
        Path damaged = files(fixture).get(1);
        // Damage the first block, which has entries of ledger 1.
        fixture.node.disk().flipBit(damaged, 100);

        fixture.compact(true);

        assertThat(files(fixture)).contains(damaged).hasSizeLessThanOrEqualTo(3);
        assertThat(fixture.bytes(1, 0)).isEqualTo(body(1, 0, 1, 3000));
        assertThat(fixture.bytes(1, 11)).isEqualTo(body(1, 11, 1, 3000));
    }

    @Test
    void copiesLedgerThatSpansTwoFiles() {
        StoreFixture fixture = new StoreFixture(
                        new SimWorld(5), StoreFixture.config(DataSize.kibibytes(900), DataSize.kibibytes(100)))
                .start();
        for (long entry = 0; entry < 40; entry++) {
            fixture.mustPut(1, entry, body(1, entry, 1, 4000));
            fixture.mustPut(2, entry, body(2, entry, 1, 4000));
        }
        fixture.flush();
        List<Path> before = files(fixture);
        assertThat(before).hasSizeGreaterThan(2);
        fixture.remove(2);
        fixture.flush();

        fixture.compact(true);

        assertThat(files(fixture))
                .as("files with mostly deleted data are compacted")
                .doesNotContain(before.getLast());
        for (long entry = 0; entry < 40; entry++) {
            assertThat(fixture.bytes(1, entry)).isEqualTo(body(1, entry, 1, 4000));
        }
    }

    @Test
    void reportsMissingFileAsDamageEvenAfterRestart() {
        StoreFixture fixture = filled(6);
        fixture.flush();
        fixture.crash();
        fixture.world.await(fixture.node.disk().delete(files(fixture).get(0), fixture.node.loop("main")));
        fixture.start();

        assertThat(fixture.read(1, 0)).isInstanceOf(ReadOutcome.Damaged.class);
        assertThat(fixture.bytes(1, 11)).isEqualTo(body(1, 11, 1, 3000));
    }

    @Test
    void closesAtEveryStep() {
        boolean ended = false;
        for (int step = 0; !ended; step += 7) {
            StoreFixture fixture = filled(step);
            for (long ledger = 2; ledger < 10; ledger++) {
                fixture.remove(ledger);
            }
            fixture.flush();
            var freed = fixture.store.compact(true, fixture.node.loop("main"));
            for (int i = 0; i < step && !freed.isDone(); i++) {
                fixture.world.step();
            }
            ended = freed.isDone();
            fixture.close();
            assertThat(freed.isDone()).isTrue();
            fixture.crash();
            fixture.start();
            checkLedgerOne(fixture);
        }
    }

    @Test
    @Tag("extended")
    void survivesACrashAtEveryStep() {
        int crashes = 0;
        TreeSet<Integer> left = new TreeSet<>();
        for (CrashOutcome outcome : CrashOutcome.values()) {
            boolean ended = false;
            for (int step = 0; !ended; step += 1 + outcome.ordinal()) {
                StoreFixture fixture = filled(step);
                for (long ledger = 2; ledger < 10; ledger++) {
                    fixture.remove(ledger);
                }
                fixture.flush();
                var freed = fixture.store.compact(true, fixture.node.loop("main"));
                for (int i = 0; i < step && !freed.isDone(); i++) {
                    fixture.world.step();
                }
                ended = freed.isDone();
                fixture.node.disk().nextCrash(outcome);
                fixture.crash();
                if (step % 2 == 0) {
                    fixture.loseIndex();
                }
                fixture.start();
                checkLedgerOne(fixture);
                assertThat(fixture.load(2)).isNull();
                left.add(files(fixture).size());
                crashes++;
            }
        }
        assertThat(crashes).isGreaterThan(100);
        assertThat(left).as("numbers of files that crashes left").hasSizeGreaterThan(2);
    }
}
