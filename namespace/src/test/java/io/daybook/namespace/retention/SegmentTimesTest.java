package io.daybook.namespace.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.LedgerId;
import io.daybook.stream.metadata.SegmentInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SegmentTimesTest {
    private static final long NOW = 900;

    /** Times are in seconds. The segment was really created at 500, last written at 550, and closed at 560. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "right clocks,            500, 500, 550, 560, false, 560",
        "writer behind,           500, 100, 150, 160, false, 560",
        "writer behind and flat,  500, 100, 490, 160, false, 560",
        "writer ahead,            500, 2500, 2550, 2560, false, 900",
        "writer stepped back,     500, 500, 520, 160, false, 900",
        "store behind,            100, 500, 550, 560, false, 560",
        "store ahead,             2500, 500, 550, 560, false, 900",
        "recovered writer behind, 500, 100, 150, 560, true, 560",
        "recovering clock behind, 500, 500, 550, 160, true, 550"
    })
    void neverEstimatesAppendTimeOfLegacySegmentTooEarly(
            String name,
            long ledgerCreated,
            long created,
            long timestamp,
            long closed,
            boolean recovered,
            long expected) {
        SegmentInfo segment = new SegmentInfo(
                1,
                new LedgerId(1),
                1,
                SegmentInfo.State.CLOSED,
                0,
                1,
                2,
                300,
                0,
                timestamp * 1_000,
                0,
                created * 1_000,
                closed * 1_000,
                recovered);

        assertThat(SegmentTimes.appendedBy(segment, ledgerCreated * 1_000, NOW * 1_000))
                .isEqualTo(expected * 1_000);
    }
}
