package io.daybook.benchmarks.compare;

import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.ledger.Replication;

/**
 * The workload that every system of a comparison runs.
 *
 * @param logNoun "ledger" or "stream"
 * @param halfRate whether each system first runs the closed loop of {@code plan}, and is then measured at half the rate
 *     that it reached
 * @param windowMax the limit on appends in flight in an open loop
 * @param verifiedBytes how much each system reads back, or {@link Long#MAX_VALUE} for all data
 */
public record ComparisonCase(
        String logNoun, LoadPlan plan, Replication replication, boolean halfRate, int windowMax, long verifiedBytes) {

    /** Returns the name in reports, such as {@code ledger/write/1024B/w1000/l1}. */
    String name() {
        return plan.caseName(logNoun, "write") + (halfRate ? "/half" : "");
    }
}
