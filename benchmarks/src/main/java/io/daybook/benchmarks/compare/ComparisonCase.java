package io.daybook.benchmarks.compare;

import io.daybook.benchmarks.load.CatchUpLoad;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.ledger.Replication;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The workload that every system of a comparison runs.
 *
 * @param logNoun "ledger" or "stream"
 * @param halfRate whether each system first runs the closed loop of {@code plan}, and is then measured at half the rate
 *     that it reached
 * @param windowMax the limit on appends in flight in an open loop
 * @param verifiedBytes how much each system reads back, or {@link Long#MAX_VALUE} for all data
 * @param steady whether each system is warmed up until its compilers are quiet, and deletes old data
 * @param catchUp the state of the page cache if the systems read a backlog, or null if they append
 */
public record ComparisonCase(
        String logNoun,
        LoadPlan plan,
        Replication replication,
        boolean halfRate,
        int windowMax,
        long verifiedBytes,
        boolean steady,
        CatchUpLoad.@Nullable Cache catchUp) {
    /** Makes Daybook's bookies free space as often as the peers do in a steady state. */
    static final List<String> FREQUENT_GC = List.of("bookie.gc.wait=5s");

    /** Creates a workload with a warm-up of fixed length. */
    public ComparisonCase(
            String logNoun,
            LoadPlan plan,
            Replication replication,
            boolean halfRate,
            int windowMax,
            long verifiedBytes) {
        this(logNoun, plan, replication, halfRate, windowMax, verifiedBytes, false, null);
    }

    /** Returns the settings of a peer's servers. The entries of {@code overrides} take precedence. */
    Map<String, String> serverSettings(Peer peer, Map<String, String> overrides) {
        Map<String, String> settings = new TreeMap<>();
        if (steady && peer.product() == StockRelease.Product.KAFKA) {
            settings.put("log.retention.check.interval.ms", "5000");
            settings.put("log.initial.task.delay.ms", "5000");
            settings.put("log.segment.delete.delay.ms", "5000");
        } else if (steady) {
            settings.put("gcWaitTime", "5000");
        }
        settings.putAll(overrides);
        return peer.serverSettings(settings);
    }

    /** Returns the name in reports, such as {@code ledger/write/1024B/w1000/l1}. */
    String name() {
        return plan.caseName(logNoun, catchUp == null ? "write" : catchUp.workload()) + (halfRate ? "/half" : "");
    }
}
