package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.disk.DiskWatch.Limits;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FreeSpaceLimitsTest {
    private static final Path DATA = Path.of("/data");
    private static final Path JOURNAL = Path.of("/journal");

    private static Limits limits(Path directory, int totalMebibytes, int writeCacheMebibytes) {
        return new FreeSpaceLimits(DataSize.mebibytes(writeCacheMebibytes), () -> List.of(DATA))
                .of(directory, DataSize.mebibytes(totalMebibytes).bytes());
    }

    private static Limits mebibytes(int readOnlyBelow, int writableFrom) {
        return new Limits(
                DataSize.mebibytes(readOnlyBelow), DataSize.mebibytes(writableFrom), FreeSpaceLimits.CHECK_INTERVAL);
    }

    @Test
    void reserves512MibOnLargeDisk() {
        assertThat(limits(JOURNAL, 100_000, 4000)).isEqualTo(mebibytes(512, 1024));
        assertThat(limits(DATA, 100_000, 100)).isEqualTo(mebibytes(512, 1024));
    }

    @Test
    void reservesSpaceForFlushOnStorageDisk() {
        assertThat(limits(DATA, 100_000, 4000)).isEqualTo(mebibytes(6000, 12_000));
        assertThat(limits(DATA, 2000, 400)).isEqualTo(mebibytes(600, 1000));
    }

    /** The current and the next journal file may each use a quarter of the space that was free. */
    @Test
    void allowsWritesWhenDiskHoldsOnlyEmptyJournal() {
        for (int total = 16; total < 10_000; total += 7) {
            long left = DataSize.mebibytes(total).bytes() * 9 / 16;

            assertThat(limits(JOURNAL, total, 4000).writableFrom().bytes()).isLessThanOrEqualTo(left);
        }
    }
}
