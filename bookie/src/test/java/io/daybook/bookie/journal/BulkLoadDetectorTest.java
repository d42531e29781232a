package io.daybook.bookie.journal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BulkLoadDetectorTest {
    private static final int GROUPS_PER_WINDOW = 20;
    private static final int GROUP_BYTES = 1000;
    private static final long MILLI = 1_000_000;

    private final BulkLoadDetector detector = new BulkLoadDetector(8 * GROUPS_PER_WINDOW * GROUP_BYTES, 0);
    private long now;
    private long groupNanos = MILLI;

    private void windows(int count, int bulkBytesPerGroup, int groupsWithBacklog) {
        for (int i = 0; i < count * GROUPS_PER_WINDOW; i++) {
            now += groupNanos;
            detector.onGroup(GROUP_BYTES, bulkBytesPerGroup, i % GROUPS_PER_WINDOW < groupsWithBacklog, now);
        }
    }

    private void bulkWindows(int count) {
        windows(count, GROUP_BYTES, GROUPS_PER_WINDOW);
    }

    private void scatteredWindows(int count) {
        windows(count, 0, GROUPS_PER_WINDOW);
    }

    @ParameterizedTest
    @CsvSource({"750, 2, true", "749, 20, false", "1000, 1, false"})
    void requiresLongExtentsAndBacklog(int bulkBytesPerGroup, int groupsWithBacklog, boolean bulk) {
        windows(2, bulkBytesPerGroup, groupsWithBacklog);

        assertThat(detector.isBulkLoad()).isEqualTo(bulk);
    }

    @Test
    void entersAfterTwoConsecutiveWindows() {
        bulkWindows(1);
        scatteredWindows(1);
        bulkWindows(1);
        assertThat(detector.isBulkLoad()).isFalse();

        bulkWindows(1);
        assertThat(detector.isBulkLoad()).isTrue();
    }

    @Test
    void leavesAfterFourConsecutiveWindows() {
        bulkWindows(2);
        scatteredWindows(3);
        bulkWindows(1);
        scatteredWindows(3);
        assertThat(detector.isBulkLoad()).isTrue();

        scatteredWindows(1);
        assertThat(detector.isBulkLoad()).isFalse();
    }

    @Test
    void entersOnlyIfWindowsFillWithinOneSecond() {
        groupNanos = 60 * MILLI;
        bulkWindows(5);
        assertThat(detector.isBulkLoad()).isFalse();

        groupNanos = 50 * MILLI;
        bulkWindows(5);
        assertThat(detector.isBulkLoad()).isTrue();
    }

    @Test
    void leavesWhenWindowTakesLongerThanTwoSeconds() {
        bulkWindows(2);
        groupNanos = 100 * MILLI;
        bulkWindows(5);
        assertThat(detector.isBulkLoad()).isTrue();

        groupNanos = 110 * MILLI;
        bulkWindows(5);
        assertThat(detector.isBulkLoad()).isFalse();
    }

    @Test
    void startsOverAfterReset() {
        bulkWindows(2);
        detector.reset(now);
        bulkWindows(1);
        assertThat(detector.isBulkLoad()).isFalse();

        bulkWindows(1);
        assertThat(detector.isBulkLoad()).isTrue();
    }

    @Test
    void limitsWindowOfLargeFiles() {
        var large = new BulkLoadDetector(8L << 30, 0);

        large.onGroup(8 << 20, 8 << 20, true, MILLI);
        large.onGroup(8 << 20, 8 << 20, true, 2 * MILLI);

        assertThat(large.isBulkLoad()).isTrue();
    }
}
