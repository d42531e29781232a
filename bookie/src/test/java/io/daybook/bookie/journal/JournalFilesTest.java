package io.daybook.bookie.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.journal.JournalRecords.Key;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a journal prepares its next file, including when disk space is low. */
final class JournalFilesTest {
    @Test
    void pacesThePreparationOfTheNextFileUntilItIsNeeded() {
        JournalNode node = slowlyWrittenJournal(2);

        long largest = largestGrowth(node, Duration.ofMillis(300));

        assertThat(largest).isBetween(1L, 256L << 10);
    }

    @Test
    void preparesTheNextFileAtFullSpeedWhenTheCurrentOneFills() {
        JournalNode node = slowlyWrittenJournal(2);
        for (int entry = 0; entry < 1_500; entry++) {
            node.append(2, entry);
        }
        node.world.runFor(Duration.ofMillis(20));

        assertThat(largestGrowth(node, Duration.ofSeconds(1))).isZero();
    }

    @Test
    void preparesAFileAtFullSpeedOnceAFullDiskHasSpaceAgain() {
        JournalNode node = slowlyWrittenJournal(2);
        // File 3 is ready after this.
        node.world.runFor(Duration.ofSeconds(5));
        node.node.disk().budget(node.node.disk().usedBytes());
        for (int entry = 0; node.refused.isEmpty(); entry++) {
            node.append(2, entry);
            node.world.runFor(Duration.ofMillis(10));
        }

        node.node.disk().budget(Long.MAX_VALUE);
        // The journal checks for free space once a second.
        node.world.runFor(Duration.ofMillis(1_200));
        node.append(3, 0);
        node.world.runFor(Duration.ofMillis(100));

        assertThat(node.acknowledged).contains(new Key(Kind.ENTRY, 3, 0));
    }

    @Test
    void keepsOldSizeOfSpareIfGrowingRunsOutOfSpace() {
        JournalNode small = slowlyWrittenJournal(6, DataSize.mebibytes(1));
        small.checkpoint();
        small.world.await(small.journal.close(small.caller()));
        // Two spares have been grown at full speed.
        var node = new JournalNode(small, config(DataSize.mebibytes(4))).started();
        appendSlowly(node, node.journal.writtenPosition().file() + 1);
        // The third spare is growing now.
        node.world.runFor(Duration.ofMillis(100));

        node.node.disk().budget(node.node.disk().usedBytes());
        for (int entry = 0; entry < 2_000; entry++) {
            node.append(2, entry);
            node.world.runFor(Duration.ofMillis(1));
        }

        assertThat(node.stops).isEmpty();
        // The previous file holds 1,024 blocks.
        assertThat(node.acknowledged).contains(new Key(Kind.ENTRY, 2, 1_200));
    }

    @Test
    void closingDuringPreparationLeavesNoFileOpen() {
        JournalNode node = slowlyWrittenJournal(2);

        node.world.await(node.journal.close(node.caller()));
        node.world.runUntilIdle();

        assertThat(node.node.disk().openFiles()).isZero();
        assertThat(node.stops).isEmpty();
        assertThat(node.world.await(node.node.disk().list(JournalNode.DIRECTORY, node.caller())))
                .allMatch(name -> Layout.journalNumber(name) > 0 || !name.contains("journal-"));
    }

    /** Returns a journal with 4 MiB files that was written slowly until it started file {@code number}. */
    private static JournalNode slowlyWrittenJournal(long number) {
        return slowlyWrittenJournal(number, DataSize.mebibytes(4));
    }

    private static JournalNode slowlyWrittenJournal(long number, DataSize fileSize) {
        var node = new JournalNode(4, config(fileSize)).started();
        appendSlowly(node, number);
        return node;
    }

    private static void appendSlowly(JournalNode node, long number) {
        for (int entry = 0; node.journal.writtenPosition().file() < number; entry++) {
            node.append(number, entry);
            node.world.runFor(Duration.ofMillis(10));
        }
    }

    static JournalConfig config(DataSize fileSize) {
        return new JournalConfig(JournalNode.DIRECTORY, fileSize, DataSize.kibibytes(64), DataSize.mebibytes(4), true);
    }

    /** Returns the largest increase of disk usage within any two milliseconds. */
    private static long largestGrowth(JournalNode node, Duration time) {
        long largest = 0;
        long end = node.world.now() + time.toNanos();
        long before = node.node.disk().usedBytes();
        while (node.world.now() < end) {
            node.world.runFor(Duration.ofMillis(2));
            long now = node.node.disk().usedBytes();
            largest = Math.max(largest, now - before);
            before = now;
        }
        return largest;
    }

    @Test
    void createsSmallFileWhenStartingOnNearlyFullDisk() {
        var node = new JournalNode(7, config(DataSize.mebibytes(4))).started();
        node.node.disk().budget(node.node.disk().usedBytes());
        for (int entry = 0; node.refused.isEmpty(); entry++) {
            // Append until no prepared file is left.
            node.append(1, entry);
            node.world.runUntilIdle();
        }
        node.node.disk().budget(node.node.disk().usedBytes() + (2 << 20));
        node.powerFailure();

        node.started();
        node.append(Kind.FENCE, 9, -1, node.caller());
        node.world.runUntilIdle();

        assertThat(node.acknowledged).contains(new Key(Kind.FENCE, 9, -1));
    }

    @Test
    void acceptsLargeEntriesSoonAfterAStartOnANearlyFullDisk() {
        var node = new JournalNode(7, config(DataSize.mebibytes(4))).started();
        node.node.disk().budget(node.node.disk().usedBytes());
        for (int entry = 0; node.refused.isEmpty(); entry++) {
            node.append(1, entry);
            node.world.runUntilIdle();
        }
        node.node.disk().budget(node.node.disk().usedBytes() + (2 << 20));
        node.powerFailure();
        node.started();
        node.node.disk().budget(Long.MAX_VALUE);

        List<BookieException> outcomes = new ArrayList<>();
        for (int entry = 0; entry < 2; entry++) {
            int id = entry;
            node.caller()
                    .execute(() -> node.journal.append(
                            Kind.ENTRY,
                            9,
                            id,
                            Unpooled.wrappedBuffer(new byte[1_000_000]),
                            node.caller(),
                            outcomes::add));
            node.world.runFor(Duration.ofSeconds(2));
        }

        assertThat(outcomes).hasSize(2);
        // The first file is too small for the entry.
        assertThat(outcomes.get(0)).isInstanceOf(BookieException.Overloaded.class);
        assertThat(outcomes.get(1)).isNull();
    }

    @Test
    void preparedFilesLeaveMostOfASmallDiskFree() {
        var node = new JournalNode(8, config(DataSize.mebibytes(64)));
        node.node.disk().budget(128 << 20);

        node.started();
        // The second file is ready after this.
        node.world.runFor(Duration.ofSeconds(5));

        assertThat(node.node.disk().usedBytes()).isBetween(50L << 20, 60L << 20);
    }

    @Test
    void idleJournalPreallocatesTwoFilesOfTheMinimumSize() {
        var node = new JournalNode(8, config(DataSize.mebibytes(512))).started();
        node.world.runFor(Duration.ofSeconds(5));

        assertThat(node.node.disk().usedBytes()).isBetween(128L << 20, 129L << 20);
    }

    @Test
    void keepsNoReleasedFilesWhileSpaceIsLow() {
        JournalNode node = slowlyWrittenJournal(6, DataSize.mebibytes(1));
        node.checkpoint();
        node.world.runFor(Duration.ofSeconds(2));
        int before = files(node);

        node.journal.setLowOnSpace(true);
        node.world.runFor(Duration.ofSeconds(2));
        int kept = files(node);
        appendSlowly(node, 9);
        node.checkpoint();
        node.world.runFor(Duration.ofSeconds(2));

        assertThat(before).isGreaterThan(5);
        // Only the current file and the next one remain.
        assertThat(kept).isEqualTo(2);
        assertThat(files(node)).isEqualTo(2);
    }

    private static int files(JournalNode node) {
        return (int) node.world.await(node.node.disk().list(JournalNode.DIRECTORY, node.caller())).stream()
                .filter(name -> Layout.journalNumber(name) > 0)
                .count();
    }

    @Test
    void retriesCreatingAFileWhenTheDiskIsOutOfInodes() {
        JournalNode node = slowlyWrittenJournal(2);
        // File 3 is ready after this.
        node.world.runFor(Duration.ofSeconds(5));
        node.node.disk().outOfInodes(true);
        for (int entry = 0; node.refused.isEmpty(); entry++) {
            node.append(2, entry);
            node.world.runFor(Duration.ofMillis(10));
        }

        node.node.disk().outOfInodes(false);
        node.world.runFor(Duration.ofSeconds(2));
        node.append(3, 0);
        node.world.runFor(Duration.ofMillis(100));

        assertThat(node.stops).isEmpty();
        assertThat(node.acknowledged).contains(new Key(Kind.ENTRY, 3, 0));
    }

    @Test
    void createsSmallerFilesUnderSmallQuota() {
        var node = new JournalNode(9, config(DataSize.mebibytes(64)));
        node.node.disk().quota(100 << 20);

        node.started();
        node.world.runFor(Duration.ofSeconds(5));

        assertThat(node.stops).isEmpty();
        // The files have 64 and 32 MiB.
        assertThat(node.node.disk().usedBytes()).isBetween(96L << 20, 97L << 20);
    }

    @Test
    void retriesPreparationAfterTheDiskWasBrieflyFull() {
        JournalNode node = slowlyWrittenJournal(2);

        // The next write is part of zero-filling file 3.
        node.node.disk().fullForNextWrite();
        node.world.runFor(Duration.ofSeconds(5));

        assertThat(node.stops).isEmpty();
        appendSlowly(node, 3);
        assertThat(node.refused).isEmpty();
    }
}
