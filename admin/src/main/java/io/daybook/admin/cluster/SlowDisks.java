package io.daybook.admin.cluster;

import io.daybook.admin.cluster.BookieReport.Latency;
import io.daybook.admin.cluster.BookieReport.SyncTimes;
import io.daybook.ledger.BookieId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Finds journals whose syncs are much slower than those of other bookies. There is no fixed threshold, because a
 * latency that is slow for one type of disk is normal for another.
 */
final class SlowDisks {
    // A journal with fewer syncs has too few samples to be compared.
    private static final double SYNCS_PER_SECOND_MIN = 0.3;

    private SlowDisks() {}

    /** The percentiles that are compared. Each has a minimum ratio to the other bookies, and a minimum latency. */
    enum Measure {
        /** The median sync latency. Its minimum is that of the alert DaybookSlowDisk. */
        MEDIAN(SyncTimes::p50, 3, 5),
        /**
         * The 99th percentile. Its thresholds are higher, because occasional slow syncs are common on shared machines.
         */
        P99(SyncTimes::p99, 5, 20);

        private final Function<SyncTimes, Latency> times;
        private final double factor;
        private final double millisMin;

        Measure(Function<SyncTimes, Latency> times, double factor, double millisMin) {
            this.times = times;
            this.factor = factor;
            this.millisMin = millisMin;
        }

        boolean slow(double millis, double peersMillis) {
            return millis >= millisMin && millis >= factor * peersMillis;
        }
    }

    /** One journal of one bookie. */
    record Journal(BookieId bookie, SyncTimes times) {}

    /**
     * A journal that is slower than those of the other bookies.
     *
     * @param measure the percentile that is slow
     * @param millis the journal's latency at that percentile
     * @param peersMillis the median of the same percentile over the journals of the other bookies
     * @param minutesSlow for how many whole minutes the journal has been slow; 0 if unknown
     */
    record SlowJournal(Journal journal, Measure measure, double millis, double peersMillis, int minutesSlow) {

        /** Returns the latency as a multiple of the other bookies' latency. */
        long times() {
            return Math.round(millis / Math.max(0.001, peersMillis));
        }
    }

    /** Returns the slow journals, in their order in {@code all}. */
    static List<SlowJournal> findSlow(List<Journal> all) {
        List<Journal> busy = all.stream()
                .filter(each -> each.times().perSecond() >= SYNCS_PER_SECOND_MIN)
                .toList();
        List<SlowJournal> slow = new ArrayList<>();
        for (Journal journal : busy) {
            List<SyncTimes> peers = busy.stream()
                    .filter(other -> !other.bookie().equals(journal.bookie()))
                    .map(Journal::times)
                    .toList();
            for (Measure measure : Measure.values()) {
                Latency latency = measure.times.apply(journal.times());
                double others = median(peers, each -> measure.times.apply(each).now());
                if (!peers.isEmpty() && measure.slow(latency.now(), others)) {
                    slow.add(new SlowJournal(
                            journal, measure, latency.now(), others, minutesSlow(measure, latency, peers)));
                    break;
                }
            }
        }
        return slow;
    }

    private static int minutesSlow(Measure measure, Latency latency, List<SyncTimes> peers) {
        int minutesSlow = 0;
        while (minutesSlow < latency.history().size()) {
            int ago = minutesSlow + 1;
            if (!measure.slow(
                    latencyAt(latency, ago), median(peers, each -> latencyAt(measure.times.apply(each), ago)))) {
                break;
            }
            minutesSlow++;
        }
        return minutesSlow;
    }

    private static double latencyAt(Latency times, int minutesAgo) {
        int index = times.history().size() - minutesAgo;
        return index < 0 ? 0 : times.history().get(index);
    }

    /**
     * Returns the median over the peers. For an even number of peers, returns the lower middle value: with only two
     * peers, the higher value may come from another slow disk.
     */
    private static double median(List<SyncTimes> peers, ToDoubleFunction<SyncTimes> time) {
        double[] sorted = peers.stream().mapToDouble(time).sorted().toArray();
        return sorted.length == 0 ? 0 : sorted[(sorted.length - 1) / 2];
    }
}
