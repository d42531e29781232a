package io.daybook.benchmarks.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

final class ScaleReportTest {
    private final ScaleReport report = new ScaleReport();

    @Test
    void comparesWithTheTargetBeforeRounding() {
        report.addLimited(ScalePart.IDLE, "at the limit", 0.1, 0.1, "");
        report.addLimited(ScalePart.IDLE, "above the limit", 0.1001, 0.1, "");
        report.addCount(ScalePart.STREAMS, "too few", 99, 100, "");

        assertThat(report.rows())
                .containsExactly(
                        new ScaleReport.Row("streams", "too few", 99L, "at least 100", false, ""),
                        new ScaleReport.Row("idle", "at the limit", 0.1, "at most 0.1", true, ""),
                        new ScaleReport.Row("idle", "above the limit", 0.1, "at most 0.1", false, ""));
    }

    @Test
    void aMissedTargetIsNotAFailedPart() {
        report.addCount(ScalePart.STREAMS, "too few", 99, 100, "");
        report.addFailure(ScalePart.KAFKA, "timeout");

        assertThat(report.failedParts()).containsExactly("kafka");
    }

    @Test
    void dividesTheGrowthOfTheFootprintByTheCount() {
        ClusterFootprint before = new ClusterFootprint(1_000_000L, 10, 5, 0);

        report.addCost("stream", 100, before, new ClusterFootprint(3_000_000L, 310, 55, 100));
        report.addCost("follower", 10, before, new ClusterFootprint(null, 10, 15, 1));
        report.addCost("segment", 0, before, before);

        assertThat(report.costs())
                .containsExactly(
                        new ScaleReport.Cost(
                                "stream", 100, 20_000L, 3, 0.5, "the proxies own 100 streams and use 3 MB of heap"),
                        new ScaleReport.Cost("follower", 10, null, 0, 1, "the proxies own 1 streams"));
    }

    @Test
    void dividesPercentilesOfHistogramsThatHaveSamples() {
        Histogram slow = new Histogram(3);
        slow.recordValueWithCount(100, 98);
        slow.recordValueWithCount(600, 2);
        Histogram steady = new Histogram(3);
        steady.recordValueWithCount(200, 100);

        assertThat(ScaleReport.ratio(slow, steady, 50)).isEqualTo(0.5);
        assertThat(ScaleReport.ratio(slow, steady, 99)).isEqualTo(3);
        assertThatThrownBy(() -> ScaleReport.ratio(new Histogram(3), steady, 99))
                .hasMessageContaining("no request");
    }

    @Test
    void theLargestShareIsAPercentageOfTheOwnedStreams() {
        assertThat(ScaleReport.largestShare(List.of(40L, 60L))).isEqualTo(60);
        assertThat(ScaleReport.largestShare(List.of(34L, 0L))).isEqualTo(100);
        assertThatThrownBy(() -> ScaleReport.largestShare(List.of(0L, 0L))).hasMessageContaining("no proxy");
    }
}
