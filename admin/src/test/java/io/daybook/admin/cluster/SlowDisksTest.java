package io.daybook.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.admin.cluster.BookieReport.Latency;
import io.daybook.admin.cluster.BookieReport.SyncTimes;
import io.daybook.admin.cluster.SlowDisks.Journal;
import io.daybook.ledger.BookieId;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SlowDisksTest {

    @Test
    void findsTheDiskThatIsSlowerThanItsPeers() {
        List<SlowDisks.SlowJournal> slow = SlowDisks.findSlow(
                List.of(journal("b1", 0.2, 1.5), journal("b2", 7.0, 45.0), journal("b3", 0.25, 1.9)));

        assertThat(slow).hasSize(1);
        assertThat(slow.get(0).journal().bookie()).isEqualTo(new BookieId("b2"));
        assertThat(slow.get(0).measure()).isEqualTo(SlowDisks.Measure.MEDIAN);
        assertThat(slow.get(0).times()).isEqualTo(35);
    }

    @Test
    void findsADiskWithOnlyAHighTailLatency() {
        List<SlowDisks.SlowJournal> slow = SlowDisks.findSlow(
                List.of(journal("b1", 0.2, 1.5), journal("b2", 0.2, 1.4), journal("b3", 0.21, 80.0)));

        assertThat(slow).extracting(each -> each.journal().bookie().value()).containsExactly("b3");
        assertThat(slow.get(0).measure()).isEqualTo(SlowDisks.Measure.P99);
        assertThat(slow.get(0).peersMillis()).isEqualTo(1.4);
    }

    @Test
    void reportsNothingAboutAFastDiskAmongFasterOnes() {
        assertThat(SlowDisks.findSlow(
                        List.of(journal("b1", 0.2, 1.5), journal("b2", 1.0, 4.0), journal("b3", 0.2, 1.9))))
                .isEmpty();
    }

    @Test
    void reportsNothingIfAllDisksAreEquallySlow() {
        assertThat(SlowDisks.findSlow(
                        List.of(journal("b1", 9.0, 40.0), journal("b2", 8.0, 60.0), journal("b3", 9.5, 50.0))))
                .isEmpty();
    }

    @Test
    void ignoresIdleJournalsAndBookiesWithoutPeers() {
        Journal idle = new Journal(new BookieId("b2"), new SyncTimes("/j", 0.05, times(50), times(50)));

        assertThat(SlowDisks.findSlow(List.of(journal("b1", 0.2, 1.5), idle))).isEmpty();
        assertThat(SlowDisks.findSlow(List.of(journal("b1", 0.2, 1.5), journal("b1", 50.0, 90.0))))
                .isEmpty();
    }

    @Test
    void reportsHowLongADiskHasBeenSlow() {
        Journal slow = new Journal(
                new BookieId("b2"), new SyncTimes("/j", 100, times(9, 0.2, 9.0, 0.2, 9.0, 8.0, 9.0), times(50)));
        Journal well = new Journal(new BookieId("b1"), new SyncTimes("/j", 100, times(0.2, 0.2, 0.2, 0.3), times(1)));

        assertThat(SlowDisks.findSlow(List.of(slow, well)))
                .extracting(SlowDisks.SlowJournal::minutesSlow)
                .containsExactly(3);
    }

    private static Latency times(double now, Double... before) {
        return new Latency(now, List.of(before));
    }

    private static Journal journal(String bookie, double p50, double p99) {
        return new Journal(new BookieId(bookie), new SyncTimes("/j", 100, times(p50), times(p99)));
    }
}
