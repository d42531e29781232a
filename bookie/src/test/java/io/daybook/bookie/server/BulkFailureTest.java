package io.daybook.bookie.server;

import static io.daybook.bookie.server.JournaledStore.ENTRIES;
import static io.daybook.bookie.server.JournaledStore.ENTRY_BYTES;
import static io.daybook.bookie.server.JournaledStore.JOURNAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk.Access;
import io.daybook.base.seam.DiskFile;
import io.daybook.base.seam.DiskFullException;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.server.InterceptedDisk.Fault;
import io.daybook.bookie.server.InterceptedDisk.Operation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests full and failing disks while a journal writes bulk files, and while a flush adopts them. */
final class BulkFailureTest {
    private static final Path SECOND_JOURNAL = Path.of("/journal-1");

    private JournaledStore bookie;

    /** Starts a bookie that has adopted a file, and whose write cache has entries that the next flush can adopt. */
    private void startInBulkMode(JournaledStore created) {
        bookie = created;
        bookie.start().enterBulkMode(1);
        bookie.appendNext(1, 48);
        bookie.awaitAppends();
        bookie.flush();
        assertThat(bookie.adoptedBytes()).isPositive();
        bookie.appendNext(1, 100);
        bookie.awaitAppends();
    }

    private void startInBulkMode() {
        startInBulkMode(new JournaledStore(1));
    }

    private void fillDiskFor(BiPredicate<Operation, Path> selected) {
        bookie.disk.fault = (operation, path) ->
                selected.test(operation, path) ? new DiskFullException(path + ": No space left on device") : null;
    }

    private void failDiskFor(BiPredicate<Operation, Path> selected) {
        bookie.disk.fault =
                (operation, path) -> selected.test(operation, path) ? new IOException("Input/output error") : null;
    }

    /** Fills the disk, so that only writes to blocks that were written in advance succeed. */
    private void fillDisk() {
        bookie.node.disk().budget(bookie.node.disk().usedBytes());
        fillDiskFor((operation, path) -> operation == Operation.WRITE && bookie.isBulkFile(path));
    }

    private void repairDisk() {
        assertThat(bookie.disk.injectedFaults).isPositive();
        bookie.disk.fault = Fault.NONE;
        bookie.node.disk().budget(Long.MAX_VALUE);
    }

    private void verifyAcrossCrash() {
        bookie.verify();
        bookie.crash();
        bookie.start().verify();
    }

    // ---- a full disk

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void continuesInStandbyFileWhenBulkWriteFindsDiskFull(boolean flushBeforeCrash) {
        startInBulkMode();
        fillDisk();
        bookie.appendNext(1, 12);
        bookie.appendNext(2, 12);
        bookie.fence(3);
        bookie.awaitAppends();
        assertThat(bookie.rejections).isEmpty();
        assertThat(bookie.bulkJournals()).isZero();

        bookie.appendNext(1, 300);
        bookie.awaitAppends();
        assertThat(bookie.rejections).isNotEmpty().allMatch(BookieException.Overloaded.class::isInstance);
        bookie.rejections.clear();
        bookie.fence(1);
        bookie.awaitAppends();
        assertThat(bookie.rejections).isEmpty();

        repairDisk();
        if (flushBeforeCrash) {
            long before = bookie.adoptedBytes();
            bookie.flush();
            assertThat(bookie.adoptedBytes() - before).isGreaterThan(100 * ENTRY_BYTES);
        }
        assertThat(bookie.failures).isEmpty();
        verifyAcrossCrash();
    }

    @Test
    void completesCheckpointWhoseMarkerFindsDiskFull() {
        startInBulkMode();
        long before = bookie.adoptedBytes();
        fillDiskFor((operation, path) ->
                operation == Operation.WRITE && path.startsWith(JOURNAL) && bookie.isBulkFile(path));

        bookie.flush();

        repairDisk();
        assertThat(bookie.adoptedBytes() - before).isGreaterThan(100 * ENTRY_BYTES);
        verifyAcrossCrash();
    }

    /** The disk has been filled beyond its limit, so deleting the standby file would not free any usable space. */
    @Test
    void restartsInBulkModeWithoutCreatingJournalFile() {
        startInBulkMode();
        bookie.journals.setLowOnSpace(true);
        bookie.world.runFor(Duration.ofMillis(10));
        bookie.crash();
        fillDiskFor((operation, path) -> operation == Operation.CREATE && path.startsWith(JOURNAL));

        bookie.start();
        bookie.fence(1);
        bookie.awaitAppends();

        assertThat(bookie.rejections).isEmpty();
        bookie.disk.fault = Fault.NONE;
        verifyAcrossCrash();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void discardsDamagedStandbyFileAtStart(boolean truncated) {
        startInBulkMode();
        bookie.crash();
        Path standby = Layout.standbyJournalFile(JOURNAL);
        if (truncated) {
            truncate(standby, 8192);
        } else {
            bookie.node.disk().flipBit(standby, 30);
        }

        bookie.start();

        assertThat(bookie.node.disk().exists(standby)).isFalse();
        verifyAcrossCrash();
    }

    private void truncate(Path path, long size) {
        DiskFile file = bookie.await(bookie.disk.open(path, Access.READ_WRITE, bookie.main()));
        bookie.await(file.truncate(size));
        bookie.await(file.sync());
    }

    @ParameterizedTest
    @EnumSource(names = {"CREATE", "WRITE"})
    void continuesInStandbyFileWhenBulkFileCannotBeCreated(Operation failing) {
        startInBulkMode();
        fillDiskFor((operation, path) -> operation == failing
                && Layout.isUnfinished(path.getFileName().toString())
                && !path.equals(Layout.standbyJournalFile(JOURNAL)));
        bookie.disk.fault = onlyOnce(bookie.disk.fault);
        bookie.appendNext(1, 100);
        bookie.awaitAppends();
        repairDisk();
        bookie.flush();

        assertThat(bookie.rejections).isEmpty();
        assertThat(bookie.failures).isEmpty();
        verifyAcrossCrash();
    }

    private Fault onlyOnce(Fault fault) {
        return (operation, path) -> bookie.disk.injectedFaults == 0 ? fault.of(operation, path) : null;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void adoptsFilesAgainAfterTailFindsDiskFull(int successfulTails) {
        startInBulkMode();
        long before = bookie.adoptedBytes();
        int[] writes = {0};
        fillDiskFor((operation, path) -> operation == Operation.WRITE
                && Layout.isEntryLog(path.getFileName().toString())
                && writes[0]++ >= successfulTails);

        assertThatThrownBy(bookie::flush).hasMessageContaining("free up space");
        bookie.verify();
        repairDisk();
        bookie.world.runFor(Duration.ofSeconds(2));

        long adopted = bookie.adoptedFiles().stream()
                .mapToLong(file -> bookie.node.disk().content(file).length)
                .sum();
        assertThat(bookie.adoptedBytes() - before).isGreaterThan(100 * ENTRY_BYTES);
        assertThat(bookie.adoptedBytes()).as("files are counted once").isLessThan(adopted);
        assertThat(bookie.failures).isEmpty();
        verifyAcrossCrash();
    }

    // ---- other failures

    @ParameterizedTest
    @CsvSource({"LINK, true, 0", "LINK, false, 0", "LINK, false, 1", "TRUNCATE, false, 0", "TRUNCATE, false, 1"})
    void copiesEntriesIfFileCannotBeAdopted(Operation failing, boolean diskFull, int successes) {
        startInBulkMode();
        List<Path> adoptedBefore = bookie.adoptedFiles();
        int[] calls = {0};
        BiPredicate<Operation, Path> selected = (operation, path) -> operation == failing && calls[0]++ >= successes;
        if (diskFull) {
            fillDiskFor(selected);
        } else {
            failDiskFor(selected);
        }

        bookie.flush();

        repairDisk();
        assertThat(bookie.adoptedFiles()).isEqualTo(adoptedBefore);
        assertThat(bookie.failures).isEmpty();
        verifyAcrossCrash();
    }

    @ParameterizedTest
    @EnumSource(names = {"WRITE", "SYNC"})
    void replaysAdoptedFileWhoseTailFailed(Operation failing) {
        startInBulkMode();
        failDiskFor((operation, path) -> operation == failing && path.startsWith(ENTRIES));

        assertThatThrownBy(bookie::flush).hasMessageContaining("a write to the entry log failed");

        repairDisk();
        verifyAcrossCrash();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reportsTruncatedBulkFile(boolean isLastWithGroups) {
        startInBulkMode();
        bookie.crash();
        List<Path> written = bookie.journalFiles().stream()
                .filter(file -> bookie.isBulkFile(file) && bookie.node.disk().content(file)[4096] != 0)
                .toList();
        Path victim = written.get(written.size() - (isLastWithGroups ? 1 : 2));
        truncate(victim, 8192);

        bookie.start();

        assertThat(bookie.store.suspect()).isTrue();
        assertThat(bookie.verifyOrCountDamage()).isPositive();
    }

    /** Whichever disk operation of the journal fails first, the flush that waits for a checkpoint must end. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void endsFlushWhenJournalFailsDuringCheckpoint(boolean secondJournal) {
        for (int successes = 0; successes < 10; successes++) {
            var created = new JournaledStore(successes);
            created.journalDirectories = secondJournal ? List.of(JOURNAL, SECOND_JOURNAL) : List.of(JOURNAL);
            startInBulkMode(created);
            int[] remaining = {successes};
            failDiskFor((operation, path) -> !path.startsWith(ENTRIES) && remaining[0]-- <= 0);

            Promise<Void> flushed = bookie.store.flush(bookie.main());
            bookie.runUntil(flushed::isDone);

            repairDisk();
            assertThat(flushed.isCompletedExceptionally() && secondJournal).isFalse();
            verifyAcrossCrash();
        }
    }

    @Test
    void endsFlushWhenJournalIsClosedDuringCheckpoint() {
        for (int events = 0; events < 24; events += 2) {
            startInBulkMode(new JournaledStore(events));
            bookie.appendNext(1, 8);
            Promise<Void> flushed = bookie.store.flush(bookie.main());
            for (int i = 0; i < events; i++) {
                bookie.world.step();
            }

            bookie.await(bookie.journals.close(bookie.main()));
            bookie.await(flushed);

            assertThat(bookie.failures).isEmpty();
            verifyAcrossCrash();
        }
    }
}
