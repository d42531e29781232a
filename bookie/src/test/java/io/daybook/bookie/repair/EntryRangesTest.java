package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class EntryRangesTest {
    @Test
    void sortsAndMergesAddedIds() {
        EntryRanges ranges = new EntryRanges(2);
        LongStream.of(9, 20, 5, 7, 5, 6, 9, 0, 12, 18).forEach(ranges::add);

        assertThat(ranges).hasToString("0, 5 to 9, 12, 18 to 20");
        assertThat(ranges.countStartingBefore(5)).isEqualTo(1);
        assertThat(ranges.countStartingBefore(6)).isEqualTo(2);
    }

    @Test
    void keepsTheOrderAndRepetitionsOfAppendedIds() {
        EntryRanges ranges = new EntryRanges();
        LongStream.of(5, 6, 6, 0).forEach(ranges::append);
        ranges.append(1, 4);

        assertThat(ranges).hasToString("5 to 6, 6, 0 to 4");
        assertThat(ranges.count()).isEqualTo(8);
    }
}
