package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Promise;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.disk.Layout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the reuse of obsolete entry logs as bulk files. {@link BulkCrashTest} covers power failures. */
final class SpareFilesTest {
    private final JournaledStore bookie = new JournaledStore(1).start();

    @BeforeEach
    void fillFiles() {
        bookie.enterBulkMode(1);
        write(1);
    }

    @AfterEach
    void verify() {
        bookie.disk.fault = InterceptedDisk.Fault.NONE;
        bookie.verifyAllReads();
        bookie.crash();
        bookie.start().verifyAllReads();
        assertThat(bookie.spareFiles()).isEmpty();
        assertThat(bookie.failures).isEmpty();
        assertThat(bookie.rejections).isEmpty();
    }

    private void write(long ledgerId) {
        bookie.appendNext(ledgerId, 400);
        bookie.awaitAppends();
        bookie.flush();
    }

    private void makeSpares() {
        bookie.collect(1);
        assertThat(bookie.spareFiles()).hasSizeGreaterThan(3);
    }

    @Test
    void reusesFilesWithoutReplayingTheirOldEntries() {
        makeSpares();
        List<Path> created = new ArrayList<>();
        bookie.disk.fault = (operation, path) -> {
            if (operation == InterceptedDisk.Operation.CREATE) {
                created.add(path);
            }
            return null;
        };
        bookie.appendNext(2, 150);
        bookie.awaitAppends();
        assertThat(created).isEmpty();

        bookie.crash();
        assertThat(bookie.start().store.suspect()).isFalse();
        for (int entry = 0; entry < 400; entry++) {
            assertThat(bookie.read(1, entry)).isNotInstanceOf(ReadOutcome.Found.class);
        }
    }

    @Test
    void neverOverwritesFileWithAnotherLink() {
        Path backup = Path.of("/backup");
        bookie.await(bookie.disk.link(bookie.adoptedFiles().get(0), backup, bookie.main()));
        byte[] content = bookie.node.disk().content(backup);
        makeSpares();
        write(2);
        write(2);
        assertThat(bookie.spareFiles()).isEmpty();
        assertThat(bookie.node.disk().content(backup)).isEqualTo(content);
    }

    @Test
    void neverOverwritesFileThatWasLentToAConnection() {
        for (int entry = 0; entry < 400; entry += 4) {
            bookie.lendFile(1, entry);
        }
        assertThat(bookie.lendFile(1, 200)).isTrue();

        bookie.collect(1);

        assertThat(bookie.adoptedFiles()).isEmpty();
        assertThat(bookie.spareFiles())
                .as("at most a last file that was too short to lend")
                .hasSizeLessThan(2);
    }

    @Test
    void neverOverwritesFileThatAnEarlierProcessMayHaveLent() {
        bookie.crash();
        bookie.start().enterBulkMode(2);
        write(2);

        bookie.collect(1);
        assertThat(bookie.spareFiles()).isEmpty();

        bookie.collect(2);
        assertThat(bookie.spareFiles()).isNotEmpty();
    }

    @Test
    void repeatsReadOfFileThatWasReusedMeanwhile() {
        // Compaction moves these entries out of a file that is otherwise obsolete.
        long kept = bookie.nextLedgerOnSameLoop(1);
        bookie.appendNext(kept, 4);
        write(1);
        Promise<Void> resume = bookie.disk.holdNextRead(bookie.main());
        Promise<ReadOutcome> outcome = bookie.main().promise();
        bookie.owner(kept).execute(() -> outcome.follow(bookie.store.read(kept, 3, bookie.owner(kept))));
        bookie.world.runFor(Duration.ofMillis(50));
        List<Path> before = bookie.adoptedFiles();
        bookie.delete(1);
        bookie.flush();
        Promise<Long> compacted = bookie.store.compact(false, bookie.main());
        for (int i = 0; i < 5; i++) {
            write(100);
            bookie.world.runFor(Duration.ofMillis(500));
        }
        assertThat(compacted).isDone();
        assertThat(bookie.entryLogs()).doesNotContainAnyElementsOf(before);
        assertThat(bookie.spareFiles()).isEmpty();
        assertThat(outcome).isNotDone();
        resume.complete(null);
        assertThat(bookie.await(outcome))
                .isInstanceOfSatisfying(
                        ReadOutcome.Found.class, found -> found.body().release());
    }

    @Test
    void deletesFilesWhenAQuotaBlocksAFlush() {
        bookie.leaveBulkMode();
        makeSpares();
        bookie.appendScattered(40);
        bookie.awaitAppends();
        bookie.node.disk().quota(bookie.node.disk().usedBytes());
        assertThatThrownBy(bookie::flush).hasMessageContaining("free up space");
        bookie.world.runFor(Duration.ofSeconds(2));
        assertThat(bookie.metric("daybook.flush.blocked")).isZero();
    }

    @Test
    void deletesFilesWhenAQuotaBlocksTheJournal() {
        makeSpares();
        bookie.world.runFor(Duration.ofSeconds(1));
        bookie.node.disk().fullForNextWrite();
        bookie.appendNext(2, 1);
        bookie.world.runFor(Duration.ofMillis(100));
        assertThat(bookie.spareFiles()).isEmpty();
    }

    @Test
    void deletesFilesOnRequest() {
        makeSpares();
        assertThat(bookie.metric("daybook.entrylog.spare.bytes")).isGreaterThan(300L * JournaledStore.ENTRY_BYTES);
        bookie.store.expediteCompaction();
        bookie.world.runFor(Duration.ofMillis(100));
        assertThat(bookie.spareFiles()).isEmpty();
        assertThat(bookie.metric("daybook.entrylog.spare.bytes")).isZero();
    }

    @Test
    void keepsNoFilesAfterBulkLoadHasEnded() {
        write(2);
        makeSpares();
        bookie.world.runFor(Duration.ofSeconds(62));
        bookie.reportSurplus(1L << 30);
        bookie.world.runFor(Duration.ofMillis(100));
        assertThat(bookie.spareFiles()).isEmpty();
    }

    @Test
    void deletesFilesWhenSpaceIsLow() {
        makeSpares();

        long half = bookie.metric("daybook.entrylog.spare.bytes") / 2;
        bookie.reportSurplus(4 * half);
        bookie.world.runFor(Duration.ofMillis(100));
        assertThat(bookie.spareFiles().stream()
                        .mapToLong(name -> bookie.node.disk().content(JournaledStore.ENTRIES.resolve(name)).length)
                        .sum())
                .isBetween(1L, half);
        bookie.reportSurplus(-1);
        bookie.world.runFor(Duration.ofMillis(100));
        assertThat(bookie.spareFiles()).isEmpty();
    }

    @Test
    void flushCreatesNewFileIfSpareHasVanished() {
        bookie.leaveBulkMode();
        makeSpares();
        bookie.spareFiles()
                .forEach(name -> bookie.await(bookie.disk.delete(JournaledStore.ENTRIES.resolve(name), bookie.main())));
        List<Path> attempts = new ArrayList<>();
        bookie.disk.fault = (operation, path) -> {
            if (operation == InterceptedDisk.Operation.RENAME
                    && Layout.isEntryLog(path.getFileName().toString())) {
                attempts.add(path);
            }
            return null;
        };
        bookie.appendScattered(2800);
        bookie.awaitAppends();
        bookie.flush();
        assertThat(attempts).isNotEmpty();
    }

    @Test
    void journalsShareSpares() {
        bookie.crash();
        bookie.journalDirectories = List.of(JournaledStore.JOURNAL, Path.of("/journal2"));
        bookie.start().enterBulkMode(1);
        write(1);
        makeSpares();
        long ofOtherJournal = LongStream.range(2, 20)
                .filter(id -> bookie.owner(id) != bookie.owner(1))
                .findFirst()
                .orElseThrow();
        int before = bookie.spareFiles().size();
        bookie.enterBulkMode(ofOtherJournal);
        bookie.appendNext(ofOtherJournal, 200);
        bookie.awaitAppends();
        assertThat(bookie.spareFiles()).hasSizeLessThan(before - 2);
    }

    @Test
    void createsNewFileIfSpareHasVanished() {
        makeSpares();
        bookie.spareFiles()
                .forEach(name -> bookie.await(bookie.disk.delete(JournaledStore.ENTRIES.resolve(name), bookie.main())));
        long before = bookie.adoptedBytes();
        write(2);
        assertThat(bookie.adoptedBytes() - before).isGreaterThan(300L * JournaledStore.ENTRY_BYTES);
    }
}
