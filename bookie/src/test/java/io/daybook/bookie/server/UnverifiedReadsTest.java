package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.protocol.RunLayout;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which bytes of a file the store passes on without verifying them. */
final class UnverifiedReadsTest {
    private final JournaledStore bookie = new JournaledStore(1);

    UnverifiedReadsTest() {
        bookie.groupSize = DataSize.kibibytes(128);
        bookie.journalFileSize = DataSize.mebibytes(1);
        bookie.entryLogSize = DataSize.mebibytes(1);
        bookie.writeCache = DataSize.mebibytes(8);
    }

    private void write(long ledgerId, int count) {
        bookie.appendNext(ledgerId, count);
        bookie.awaitAppends();
    }

    private List<RunLayout> layouts(long ledgerId, int count) {
        return IntStream.range(0, count / 50)
                .mapToObj(i -> bookie.checkUnverifiedRead(ledgerId, 50L * i))
                .filter(Objects::nonNull)
                .toList();
    }

    @Test
    void leavesOutOtherLedgersInSortedBlocks() {
        bookie.dataDirectories = List.of(JournaledStore.DATA, Path.of("/data-1"));
        bookie.start();
        long neighbor = bookie.nextLedgerOnSameLoop(1);
        write(1, 200);
        write(neighbor, 200);
        assertThat(layouts(1, 200)).as("reads of the write cache").isEmpty();
        bookie.flush();

        for (long ledgerId : List.of(1L, neighbor)) {
            assertThat(layouts(ledgerId, 200)).noneMatch(RunLayout::journal).anyMatch(layout -> layout.skipped() > 0);
        }
    }

    @Test
    void leavesOutOtherLedgersInAdoptedFiles() {
        bookie.start();
        long neighbor = bookie.nextLedgerOnSameLoop(1);
        write(1, 900);
        bookie.flush();
        for (int i = 0; i < 6; i++) {
            bookie.appendNext(1, 150);
            bookie.appendNext(neighbor, 2);
        }
        bookie.awaitAppends();
        bookie.flush();

        assertThat(layouts(1, 1_800)).anyMatch(RunLayout::journal);
    }

    @Test
    void joinsAdoptedRunsThatAreFarApart() {
        bookie.start();
        long neighbor = bookie.nextLedgerOnSameLoop(1);
        write(1, 900);
        bookie.flush();
        for (int i = 0; i < 40; i++) {
            write(1, 12);
            write(neighbor, 30);
        }
        bookie.flush();

        assertThat(bookie.checkUnverifiedRead(1, 1_200)).isNotNull().matches(RunLayout::journal);
    }

    @Test
    void sendsASmallEntryAloneIfTheNextDoesNotFit() {
        bookie.groupSize = DataSize.mebibytes(2);
        bookie.entryLogSize = DataSize.mebibytes(8);
        bookie.journalFileSize = DataSize.mebibytes(8);
        bookie.start();
        bookie.appendNext(1, 1, 1, 100);
        bookie.appendNext(1, 1, 1, (1 << 20) - 100);
        bookie.awaitAppends();
        bookie.flush();

        assertThat(bookie.checkUnverifiedRead(1, 0)).isNotNull();
        assertThat(bookie.checkUnverifiedRead(1, 1)).isNotNull();
    }

    @Test
    void declinesForMissingEntriesAndDeletedLedgers() {
        bookie.start();
        write(1, 200);
        bookie.flush();
        assertThat(bookie.checkUnverifiedRead(1, 0)).isNotNull();

        assertThat(bookie.checkUnverifiedRead(1, 200)).isNull();
        assertThat(bookie.checkUnverifiedRead(2, 0)).isNull();
        bookie.delete(1);
        assertThat(bookie.checkUnverifiedRead(1, 0)).isNull();
    }
}
