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

/** How a journal gets its next file, and the room for it. */
final class JournalFilesTest {
    @Test
    void makesTheNextFileReadyInSmallPiecesAsLongAsItIsFarFromNeeded() {
        JournalNode node = slowly(2);

        long largest = largestGrowth(node, Duration.ofMillis(300));

        assertThat(largest).isBetween(1L, 256L << 10);
    }

    @Test
    void makesTheNextFileReadyAtOnceWhenTheCurrentOneFills() {
        JournalNode node = slowly(2);
        for (int entry = 0; entry < 1_500; entry++) {
            node.append(2, entry);
        }
        node.world.runFor(Duration.ofMillis(20));

        assertThat(largestGrowth(node, Duration.ofSeconds(1))).isZero();
    }

    @Test
    void aDiskThatWasFullIsUsedAtOnceWhenThereIsRoomHoweverSlowlyItFilled() {
        JournalNode node = slowly(2);
        node.world.runFor(Duration.ofSeconds(5)); // file 3 is ready
        node.node.disk().budget(node.node.disk().usedBytes());
        for (int entry = 0; node.refused.isEmpty(); entry++) {
            node.append(2, entry);
            node.world.runFor(Duration.ofMillis(10));
        }

        node.node.disk().budget(Long.MAX_VALUE);
        node.world.runFor(Duration.ofMillis(1_200)); // it looks for room once in a second
        node.append(3, 0);
        node.world.runFor(Duration.ofMillis(100));

        assertThat(node.acknowledged).contains(new Key(Kind.ENTRY, 3, 0));
    }

    @Test
    void aSpareThatFindsNoRoomHalfWayThroughItsGrowthKeepsItsSize() {
        JournalNode small = slowly(6, DataSize.mebibytes(1));
        small.checkpoint();
        small.world.await(small.journal.close(small.caller()));
        var node = new JournalNode(small, config(DataSize.mebibytes(4))).started(); // two spares have grown, at once
        goOnSlowly(node, node.journal.writtenPosition().file() + 1);
        node.world.runFor(Duration.ofMillis(100)); // the third grows

        node.node.disk().budget(node.node.disk().usedBytes());
        for (int entry = 0; entry < 2_000; entry++) {
            node.append(2, entry);
            node.world.runFor(Duration.ofMillis(1));
        }

        assertThat(node.stops).isEmpty();
        assertThat(node.acknowledged).contains(new Key(Kind.ENTRY, 2, 1_200)); // 1,024 blocks are the file before
    }

    @Test
    void aJournalThatClosesWhileItMakesAFileReadyLeavesNoneOpen() {
        JournalNode node = slowly(2);

        node.world.await(node.journal.close(node.caller()));
        node.world.runUntilIdle();

        assertThat(node.node.disk().openFiles()).isZero();
        assertThat(node.stops).isEmpty();
        assertThat(node.world.await(node.node.disk().list(JournalNode.DIRECTORY, node.caller())))
                .allMatch(name -> Layout.journalNumber(name) > 0 || !name.contains("journal-"));
    }

    /** A journal with files of 4 MiB that was written to slowly until it began file {@code number}. */
    private static JournalNode slowly(long number) {
        return slowly(number, DataSize.mebibytes(4));
    }

    private static JournalNode slowly(long number, DataSize fileSize) {
        var node = new JournalNode(4, config(fileSize)).started();
        goOnSlowly(node, number);
        return node;
    }

    private static void goOnSlowly(JournalNode node, long number) {
        for (int entry = 0; node.journal.writtenPosition().file() < number; entry++) {
            node.append(number, entry);
            node.world.runFor(Duration.ofMillis(10));
        }
    }

    static JournalConfig config(DataSize fileSize) {
        return new JournalConfig(JournalNode.DIRECTORY, fileSize, DataSize.kibibytes(64), DataSize.mebibytes(4), true);
    }

    /** By how much the disk's use grows at most in two milliseconds. */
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
    void aStartOnANearlyFullDiskMakesASmallFile() {
        var node = new JournalNode(7, config(DataSize.mebibytes(4))).started();
        node.node.disk().budget(node.node.disk().usedBytes());
        for (int entry = 0; node.refused.isEmpty(); entry++) { // until no file is ready any more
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
    void takesLargeEntriesSoonAfterAStartOnADiskThatWasNearlyFull() {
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
        assertThat(outcomes.get(0)).isInstanceOf(BookieException.Overloaded.class); // the first file is small
        assertThat(outcomes.get(1)).isNull();
    }

    @Test
    void filesThatAreMadeReadyLeaveMostOfASmallDiskFree() {
        var node = new JournalNode(8, config(DataSize.mebibytes(64)));
        node.node.disk().budget(128 << 20);

        node.started();
        node.world.runFor(Duration.ofSeconds(5)); // the second file is ready

        assertThat(node.node.disk().usedBytes()).isBetween(50L << 20, 60L << 20);
    }

    @Test
    void keepsNoReleasedFilesWhileRoomIsShort() {
        JournalNode node = slowly(6, DataSize.mebibytes(1));
        node.checkpoint();
        node.world.runFor(Duration.ofSeconds(2));
        int before = files(node);

        node.journal.setLowOnSpace(true);
        node.world.runFor(Duration.ofSeconds(2));
        int kept = files(node);
        goOnSlowly(node, 9);
        node.checkpoint();
        node.world.runFor(Duration.ofSeconds(2));

        assertThat(before).isGreaterThan(5);
        assertThat(kept).isEqualTo(2); // the current one and the next
        assertThat(files(node)).isEqualTo(2);
    }

    private static int files(JournalNode node) {
        return (int) node.world.await(node.node.disk().list(JournalNode.DIRECTORY, node.caller())).stream()
                .filter(name -> Layout.journalNumber(name) > 0)
                .count();
    }

    @Test
    void aFileThatCannotBeMadeForWantOfInodesIsWaitedFor() {
        JournalNode node = slowly(2);
        node.world.runFor(Duration.ofSeconds(5)); // file 3 is ready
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
    void aQuotaThatIsShortMakesFilesSmaller() {
        var node = new JournalNode(9, config(DataSize.mebibytes(64)));
        node.node.disk().quota(100 << 20);

        node.started();
        node.world.runFor(Duration.ofSeconds(5));

        assertThat(node.stops).isEmpty();
        assertThat(node.node.disk().usedBytes()).isBetween(96L << 20, 97L << 20); // files of 64 and 32 MiB
    }

    @Test
    void aNextFileThatFoundTheDiskFullForAMomentIsMadeAgain() {
        JournalNode node = slowly(2);

        node.node.disk().fullForNextWrite(); // which is a piece of file 3
        node.world.runFor(Duration.ofSeconds(5));

        assertThat(node.stops).isEmpty();
        goOnSlowly(node, 3);
        assertThat(node.refused).isEmpty();
    }
}
