package io.daybook.bookie.server;

import static io.daybook.bookie.server.JournaledStore.DATA;
import static io.daybook.bookie.server.JournaledStore.ENTRY_BYTES;
import static io.daybook.bookie.server.JournaledStore.JOURNAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.server.InterceptedDisk.Operation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when journal files become entry logs, and that their entries then behave like all others. */
final class BulkDataTest {
    private final JournaledStore bookie = new JournaledStore(1);

    /** Starts the bookie, and leaves it with an empty write cache and an empty bulk file. */
    private void startInBulkMode() {
        bookie.start().enterBulkMode(1);
        bookie.appendNext(1, 8);
        bookie.awaitAppends();
        bookie.flush();
    }

    /** Flushes, checks that at least {@code bytes} were adopted, and compares all reads before and after a crash. */
    private void flushAndVerify(long bytes) {
        bookie.awaitAppends();
        long before = bookie.adoptedBytes();
        bookie.flush();
        assertThat(bookie.adoptedBytes() - before).isGreaterThanOrEqualTo(bytes);
        verifyAcrossCrash();
    }

    private void verifyAcrossCrash() {
        bookie.verifyAllReads();
        bookie.crash();
        bookie.start().verifyAllReads();
        assertThat(bookie.failures).isEmpty();
        assertThat(bookie.rejections).isEmpty();
    }

    // ---- which load is written once

    @Test
    void writesBulkDataOnce() {
        bookie.groupSize = DataSize.kibibytes(128);
        bookie.journalFileSize = DataSize.mebibytes(1);
        bookie.entryLogSize = DataSize.mebibytes(1);
        bookie.writeCache = DataSize.mebibytes(8);
        bookie.start();
        bookie.appendNext(1, 900);
        bookie.awaitAppends();
        bookie.flush();

        long before = bookie.disk.writtenBytes;
        for (int flushes = 0; flushes < 3; flushes++) {
            bookie.appendNext(1, 900);
            bookie.awaitAppends();
            bookie.flush();
        }

        long stored = 3 * 900 * ENTRY_BYTES;
        assertThat(bookie.adoptedBytes()).isGreaterThan(stored);
        assertThat((bookie.disk.writtenBytes - before) / (double) stored).isBetween(1.0, 1.1);
        bookie.verify();
    }

    @Test
    void copiesEntriesOfLoneWriter() {
        bookie.start();
        for (int i = 0; i < 40; i++) {
            bookie.appendNext(1, 1, 1, 12_000);
            bookie.awaitAppends();
        }
        assertNothingIsAdopted();
    }

    @Test
    void copiesScatteredEntries() {
        bookie.start().appendScattered(1000);
        assertNothingIsAdopted();
    }

    @Test
    void copiesEntriesFromSeparateJournalDevice() {
        bookie.node.disk().partition(JOURNAL, 1L << 30);
        bookie.start().appendNext(1, 300);
        assertNothingIsAdopted();
    }

    @Test
    void copiesEntriesToSeveralDataDirectories() {
        bookie.dataDirectories = List.of(DATA, Path.of("/data-1"));
        bookie.start().appendNext(1, 300);
        assertNothingIsAdopted();
    }

    private void assertNothingIsAdopted() {
        bookie.awaitAppends();
        assertThat(bookie.journalFiles()).noneMatch(bookie::isBulkFile);
        bookie.flush();
        assertThat(bookie.adoptedBytes()).isZero();
        bookie.verify();
    }

    @Test
    void returnsToPrewrittenFilesAndBack() {
        startInBulkMode();
        assertThat(bookie.node.disk().exists(Layout.standbyJournalFile(JOURNAL)))
                .isTrue();

        bookie.leaveBulkMode();
        bookie.appendScattered(1);
        bookie.awaitAppends();
        bookie.flush();
        assertThat(bookie.journalFiles()).noneMatch(bookie::isBulkFile);

        bookie.enterBulkMode(1);
        bookie.appendNext(1, 48);
        flushAndVerify(48 * ENTRY_BYTES);
    }

    @Test
    void returnsToPrewrittenFilesAfterIdleTime() {
        startInBulkMode();
        bookie.world.runFor(Duration.ofSeconds(2));
        bookie.appendNext(1, 1);
        bookie.world.runFor(Duration.ofMillis(100));

        assertThat(bookie.adoptedBytes()).isPositive();
        assertThat(bookie.bulkJournals()).isZero();
        verifyAcrossCrash();
    }

    // ---- what is adopted

    @Test
    void adoptsStripedEntries() {
        startInBulkMode();
        bookie.appendNext(2, 48, 3, ENTRY_BYTES);
        flushAndVerify(48 * ENTRY_BYTES);

        assertThat(bookie.read(2, 3)).isEqualTo(ReadOutcome.MISSING);
    }

    @Test
    void adoptsSeveralFilesWithLedgersOfSeveralLoops() {
        startInBulkMode();
        assertThat(bookie.owner(1)).isNotSameAs(bookie.owner(2));
        int filesBefore = bookie.adoptedFiles().size();
        for (int round = 0; round < 12; round++) {
            for (long ledger = 1; ledger <= 4; ledger++) {
                bookie.appendNext(ledger, 5);
            }
            bookie.appendScattered(2);
        }
        flushAndVerify(200 * ENTRY_BYTES);

        assertThat(bookie.adoptedFiles()).hasSizeGreaterThanOrEqualTo(filesBefore + 3);
    }

    @Test
    void adoptsFilesOfSeveralJournals() {
        bookie.journalDirectories = List.of(JOURNAL, Path.of("/journal-1"));
        startInBulkMode();
        bookie.enterBulkMode(2);
        bookie.appendNext(1, 100);
        bookie.appendNext(2, 100);
        flushAndVerify(200 * ENTRY_BYTES);
    }

    @Test
    void adoptsEntriesThatAreLargerThanBulkFile() {
        bookie.entryLogSize = DataSize.kibibytes(32);
        startInBulkMode();
        bookie.appendNext(1, 4, 1, 70_000);
        bookie.appendNext(1, 8);
        flushAndVerify(4 * 70_000);
    }

    @Test
    void adoptsEntriesBetweenFences() {
        startInBulkMode();
        for (long ledger = 2; ledger < 8; ledger++) {
            bookie.appendNext(ledger, 4);
            bookie.fence(ledger);
            bookie.appendNext(ledger, 3);
        }
        flushAndVerify(42 * ENTRY_BYTES);
    }

    @Test
    void adoptsFilesWhileAppendsContinue() {
        bookie.writeCache = DataSize.mebibytes(2);
        startInBulkMode();
        for (int burst = 0; burst < 40; burst++) {
            bookie.appendNext(1 + burst % 2, 40);
            bookie.awaitAppends();
        }
        assertThat(bookie.adoptedBytes()).isGreaterThan(800 * ENTRY_BYTES);
        verifyAcrossCrash();
    }

    @Test
    void storesDuplicatesOnce() {
        startInBulkMode();
        long flushed = bookie.lastEntry(1);
        bookie.appendToJournal(1, flushed);
        bookie.appendNext(1, 24);
        bookie.appendToJournal(1, flushed + 3);
        bookie.appendToJournal(1, flushed + 24);
        bookie.appendNext(1, 29);
        flushAndVerify(40 * ENTRY_BYTES);
    }

    @Test
    void servesLatestCopyOfReplacedEntry() {
        startInBulkMode();
        bookie.appendNext(2, 6);
        bookie.append(2, 3, ENTRY_BYTES);
        bookie.appendNext(1, 48);
        flushAndVerify(48 * ENTRY_BYTES);

        bookie.enterBulkMode(2);
        bookie.append(1, bookie.lastEntry(1) - 4, ENTRY_BYTES);
        bookie.appendNext(2, 48);
        flushAndVerify(40 * ENTRY_BYTES);
    }

    @Test
    void adoptsEntriesThatArriveOutOfOrder() {
        startInBulkMode();
        bookie.appendNext(2, 4, 2, ENTRY_BYTES);
        bookie.append(2, 4, ENTRY_BYTES);
        bookie.appendNext(2, 48);
        flushAndVerify(40 * ENTRY_BYTES);
    }

    @Test
    void ignoresEntriesOfLedgerThatWasDeletedAndCreatedAgain() {
        startInBulkMode();
        bookie.appendNext(2, 4);
        bookie.delete(2);
        bookie.appendNext(2, 4);
        bookie.appendNext(1, 48);
        flushAndVerify(48 * ENTRY_BYTES);
    }

    /** The old entries reach the journal after the checkpoint of the flush that records the deletion. */
    @Test
    void ignoresQueuedEntriesOfLedgerThatAnEarlierFlushDeleted() {
        startInBulkMode();
        bookie.appendNext(2, 96);
        bookie.delete(2);
        bookie.flush();
        bookie.appendNext(2, 96);
        flushAndVerify(48 * ENTRY_BYTES);
    }

    // ---- adopted files in the store

    @Test
    void deletesAdoptedFilesOfDeletedLedger() {
        startInBulkMode();
        bookie.appendNext(1, 100);
        flushAndVerify(100 * ENTRY_BYTES);
        long used = bookie.node.disk().usedBytes();

        bookie.delete(1);
        bookie.flush();
        bookie.await(bookie.store.compact(true, bookie.main()));

        assertThat(bookie.adoptedFiles()).isEmpty();
        assertThat(bookie.node.disk().usedBytes()).isLessThan(used - 100 * ENTRY_BYTES);
        assertThat(bookie.read(1, 0)).isEqualTo(ReadOutcome.MISSING);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void compactsAdoptedFiles(boolean damagedFooters) {
        startInBulkMode();
        for (int round = 0; round < 6; round++) {
            bookie.appendNext(1, 12);
            appendAdoptedAndCopiedEntries(3, 1);
        }
        bookie.fence(3);
        flushAndVerify(72 * ENTRY_BYTES);
        if (damagedFooters) {
            damageFooters();
        }

        bookie.delete(1);
        bookie.flush();
        bookie.await(bookie.store.compact(true, bookie.main()));

        assertThat(bookie.adoptedFiles()).isEmpty();
        Map<Long, Long> uses = new TreeMap<>();
        bookie.index.addUses(3, uses);
        assertThat(bookie.index.files()).contains(uses.keySet().toArray(Long[]::new));
        verifyAcrossCrash();
    }

    /** Alternates entries that are adopted with entries that a flush copies, because their runs are short. */
    private void appendAdoptedAndCopiedEntries(long ledgerId, int rounds) {
        long other = bookie.nextLedgerOnSameLoop(ledgerId);
        for (int round = 0; round < rounds; round++) {
            bookie.appendNext(other, 1, 1, 40);
            bookie.appendNext(ledgerId, 1, 1, 40);
            bookie.appendNext(other, 1, 1, 40);
            bookie.appendNext(ledgerId, 3);
        }
    }

    private void damageFooters() {
        for (Path file : bookie.entryLogs()) {
            bookie.node.disk().flipBit(file, bookie.node.disk().content(file).length - 40);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 30})
    void rebuildsIdenticalIndexWithAndWithoutFooters(int rounds) {
        startInBulkMode();
        appendAdoptedAndCopiedEntries(3, rounds);
        bookie.awaitAppends();
        long adopted = bookie.adoptedBytes();
        bookie.flush();
        assertThat(bookie.adoptedBytes() - adopted).isGreaterThan(2L * rounds * ENTRY_BYTES);
        assertThat(bookie.index.find(3, 4, 4, 0).runs().get(0).isAdopted()).isFalse();
        Set<Object> before = contentsOf(bookie.index);

        verifyAcrossCrash();
        assertThat(contentsOf(bookie.index)).isEqualTo(before);

        damageFooters();
        verifyAcrossCrash();
        assertThat(contentsOf(bookie.index)).isEqualTo(before);
    }

    private static Set<Object> contentsOf(EntryIndex index) {
        Set<Object> all = new LinkedHashSet<>();
        for (long ledger : index.ledgers(-1, Integer.MAX_VALUE, note -> true)) {
            all.add(String.valueOf(index.ledger(ledger)));
            for (long entry : index.entries(ledger)) {
                all.add(index.find(ledger, entry, Long.MAX_VALUE, 100_000));
            }
        }
        return all;
    }

    @Test
    void scrubsAndVerifiesAdoptedFiles() {
        startInBulkMode();
        bookie.appendNext(2, 48);
        flushAndVerify(48 * ENTRY_BYTES);
        Set<Long> damaged = new TreeSet<>();
        bookie.store.scrub(damaged::add);
        bookie.world.runFor(Duration.ofMinutes(90));
        assertThat(damaged).isEmpty();
        assertThat(verify(2)).isNull();

        List<Path> files = bookie.adoptedFiles();
        bookie.node.disk().flipBit(files.getLast(), 50_000);
        bookie.world.runFor(Duration.ofMinutes(90));

        assertThat(damaged).containsExactly(2L);
        assertThat(verify(2)).contains("fails its checksum");
        assertThat(verify(1)).isNull();
    }

    private @Nullable String verify(long ledgerId) {
        Promise<@Nullable String> damage = bookie.main().promise();
        bookie.main()
                .execute(() -> damage.follow(bookie.store.verify(ledgerId, (entries, bytes) -> {}, bookie.main())));
        return bookie.await(damage);
    }

    // ---- adopted files in the journal

    @Test
    void neverRecyclesAdoptedFile() {
        startInBulkMode();
        bookie.appendNext(1, 100);
        bookie.awaitAppends();
        bookie.flush();
        bookie.leaveBulkMode();

        recycleAllJournalFiles();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void neverRecyclesAdoptedFileThatCrashLeftInJournal(boolean damagedHeader) {
        startInBulkMode();
        bookie.appendNext(1, 100);
        bookie.awaitAppends();
        bookie.disk.fault = (operation, path) -> {
            if (operation == Operation.DELETE && path.startsWith(JOURNAL)) {
                bookie.lastStep = 0;
            }
            return null;
        };
        assertThat(bookie.isInterrupted(bookie::flush)).isTrue();
        bookie.disk.fault = InterceptedDisk.Fault.NONE;
        bookie.crash();
        Path released = bookie.journalFiles().stream()
                .filter(bookie::isBulkFile)
                .reduce((first, next) -> isAdopted(next) ? next : first)
                .orElseThrow();
        assertThat(isAdopted(released)).isTrue();
        if (damagedHeader) {
            bookie.node.disk().flipBit(released, 39, 0);
        }
        bookie.start();

        recycleAllJournalFiles();
    }

    private boolean isAdopted(Path journalFile) {
        byte[] content = bookie.node.disk().content(journalFile);
        return bookie.entryLogs().stream()
                .anyMatch(log -> Arrays.equals(bookie.node.disk().content(log), content));
    }

    /** Writes until every spare file has been used again, and checks that the entry logs have not changed. */
    private void recycleAllJournalFiles() {
        List<Path> logs = bookie.entryLogs();
        assertThat(bookie.adoptedFiles()).isNotEmpty();
        List<byte[]> before = logs.stream().map(bookie.node.disk()::content).toList();

        bookie.flush();
        bookie.appendScattered(2500);
        bookie.awaitAppends();

        for (int i = 0; i < logs.size(); i++) {
            assertThat(bookie.node.disk().content(logs.get(i))).isEqualTo(before.get(i));
        }
        bookie.verify();
    }
}
