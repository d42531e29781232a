package io.daybook.benchmarks.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.benchmarks.failover.FailoverReport.Pauses;
import io.daybook.benchmarks.failover.FailoverReport.Row;
import io.daybook.benchmarks.failover.FailoverReport.Takeovers;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class FailoverReportTest {
    private final FailoverReport report = new FailoverReport();

    @Test
    void keepsTheWorstOfEachFigure() {
        add(FailoverFault.KILL, "java", new Pauses(1.0, 1.6, 1.1, 0), 7);
        add(FailoverFault.KILL, "java", new Pauses(1.2, 1.3, 1.4, 2), 6);

        assertThat(report.rows())
                .containsExactly(new Row("daybook", "kill", "java", 2, 1.2, 1.6, 1.4, 1.5, 2, 7L, 0L, false));
    }

    @Test
    void onlyCursorsMayWaitForZooKeeper() {
        add(FailoverFault.ZOOKEEPER_DOWN, "java", new Pauses(0.3, 0.3, 45, 0), 0);
        add(FailoverFault.ZOOKEEPER_DOWN, "kafka-classic", new Pauses(0.3, 0.3, 45, 0), 0);

        assertThat(report.rows()).extracting(Row::met).containsExactly(true, false);
    }

    @Test
    void aShortPauseMissesItsTargetIfAStreamMoves() {
        add(FailoverFault.PAUSE, "java", new Pauses(1, 1, 1, 0), 1);
        add(FailoverFault.PAUSE_ALL, "java", new Pauses(4, 4, 4, 0), 0);

        assertThat(report.rows()).extracting(Row::met).containsExactly(false, true);
    }

    private void add(FailoverFault fault, String client, Pauses pauses, long moved) {
        report.add(FailoverReport.DAYBOOK, fault, Map.of(client, pauses), new Takeovers(moved, 0L));
    }
}
