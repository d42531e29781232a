package io.daybook.bookie.journal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class JournalFileSizerTest {
    private static final long MIB = 1 << 20;

    private final JournalFileSizer sizer = new JournalFileSizer();

    @Test
    void filesGrowWhileNothingIsReleased() {
        List<Long> sizes = new ArrayList<>();
        for (int file = 1; file <= 9; file++) {
            sizes.add(sizer.nextFileBytes() / MIB);
            sizer.onFileFinished(new JournalPosition(file, sizer.nextFileBytes()));
        }

        assertThat(sizes).containsExactly(64L, 64L, 64L, 64L, 128L, 128L, 256L, 256L, 512L);
    }

    @Test
    void filesDoNotGrowWhileFlushesKeepUp() {
        for (int file = 1; file <= 100; file++) {
            sizer.onFileFinished(new JournalPosition(file, 64 * MIB));
            assertThat(sizer.nextFileBytes()).isEqualTo(64 * MIB);
            sizer.onRelease(new JournalPosition(file - 1, MIB));
        }
    }

    @Test
    void almostEmptyFilesDoNotCauseGrowth() {
        for (int file = 1; file <= 100; file++) {
            sizer.onFileFinished(new JournalPosition(file, MIB));
        }

        assertThat(sizer.nextFileBytes()).isEqualTo(64 * MIB);
    }

    @Test
    void countsOnlyTheUnreleasedPartOfAFile() {
        sizer.onRelease(new JournalPosition(1, 200 * MIB));
        sizer.onFileFinished(new JournalPosition(1, 512 * MIB));
        // A release below an earlier one has no effect.
        sizer.onRelease(new JournalPosition(1, 0));

        assertThat(sizer.nextFileBytes()).isEqualTo(128 * MIB);
    }
}
