package io.daybook.benchmarks.load;

import java.time.Duration;

/**
 * The parameters of a benchmark run.
 *
 * @param size the size of each record in bytes
 * @param window the total number of appends in flight on all logs; with a rate, the upper limit on that number
 * @param rate the total appends per second on all logs, or 0 to append as fast as the window allows
 * @param logs the number of ledgers or streams
 * @param volume the number of bytes to write in advance, for workloads that read
 * @param warmup how long the load runs before the measurement starts
 * @param duration how long the measurement lasts
 */
public record LoadPlan(int size, int window, double rate, int logs, long volume, Duration warmup, Duration duration) {

    public LoadPlan {
        require(
                size >= Payloads.HEADER_BYTES && size <= 4 << 20,
                "the record size must be between 8 bytes (the record header) and 4 MiB, but is %d",
                size);
        require(window >= 1 && window <= 10_000_000, "the window must be between 1 and 10,000,000, but is %d", window);
        require(rate >= 0 && rate <= 1e8, "the rate must be between 0 and 100,000,000 per second, but is %s", rate);
        require(
                logs >= 1 && logs <= 100_000,
                "the number of ledgers or streams must be between 1 and 100,000, but is %d",
                logs);
        require(
                rate > 0 || window >= logs,
                "a window of %d is too small for %d ledgers or streams; allow at least one append for each",
                window,
                logs);
        require(volume >= size, "a volume of %d bytes is smaller than one record", volume);
        require(!warmup.isNegative(), "a warm-up of %s is negative", warmup);
        require(duration.toMillis() >= 1, "a duration of %s is too short to measure anything", duration);
    }

    private static void require(boolean condition, String message, Object... values) {
        if (!condition) {
            throw new IllegalArgumentException(message.formatted(values));
        }
    }

    /** Returns a copy of this plan that appends at a fixed rate (open loop). */
    public LoadPlan atRate(double perSecond, int outstandingMax) {
        return new LoadPlan(size, outstandingMax, perSecond, logs, volume, warmup, duration);
    }

    boolean paced() {
        return rate > 0;
    }

    /** Returns the name of the benchmark case, such as {@code ledger/write/1024B/w1000/l1}. */
    public String caseName(String target, String workload) {
        String load = paced() ? "r" + (rate == Math.rint(rate) ? Long.toString((long) rate) : rate) : "w" + window;
        return "%s/%s/%sB/%s/l%s".formatted(target, workload, size, load, logs);
    }
}
