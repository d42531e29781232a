package io.daybook.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.util.Map;
import org.junit.jupiter.api.Test;

final class TopicReportTest {
    private final TopicReport report = new TopicReport();

    @Test
    void reportsTheMedianAndRangeOfTheRatios() {
        add("kafka", TopicFigure.SMALL_RATE, 300, 100);
        add("kafka", TopicFigure.SMALL_RATE, 100, 200);
        add("kafka", TopicFigure.SMALL_RATE, 500, 400);

        assertThat(report.rows())
                .extracting(TopicReport.Row::ratio, TopicReport.Row::from, TopicReport.Row::to)
                .containsExactly(tuple(1.25, 0.5, 3.0));
    }

    @Test
    void comparesEachRatioWithItsOwnTarget() {
        add("kafka", TopicFigure.SMALL_RATE, 80, 100);
        add("kafka", TopicFigure.SMALL_P99, 80, 100);
        add("kafka", TopicFigure.REPLAY_CPU, 180, 100);
        add(TopicReport.GRPC, TopicFigure.SMALL_RATE, 80, 100);

        assertThat(report.rows()).extracting(TopicReport.Row::met).containsExactly(false, true, true, true);
    }

    @Test
    void showsTheDiskReadsWithoutARatioOrATarget() {
        add("kafka", TopicFigure.CATCH_UP_DISK, 0.9, 0);

        assertThat(report.rows())
                .extracting(
                        TopicReport.Row::daybook, TopicReport.Row::other, TopicReport.Row::ratio, TopicReport.Row::met)
                .containsExactly(tuple(0.9, 0.0, null, null));
    }

    private void add(String against, TopicFigure figure, double ours, double theirs) {
        report.add(against, Map.of(figure, ours), Map.of(figure, theirs));
    }
}
