import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** The work of a load in one period. Not thread-safe. */
final class LoadSample {
    final Histogram latencies = new Histogram(TimeUnit.MINUTES.toNanos(5), 3);
    final Map<String, Object> usage = new HashMap<>();
    final long startNanos = System.nanoTime();
    final Duration planned;
    long nanos;
    long count;
    long sentBytes;
    long receivedBytes;
    /** The time that was spent preparing steps, which does not count. */
    long skippedNanos;
    /** What the servers have read from the disk, or null if that is unknown. */
    Long diskReadBytes;

    LoadSample(Duration planned) {
        this.planned = planned;
    }

    boolean continues() {
        return count == 0 || elapsedNanos() < planned.toNanos();
    }

    long elapsedNanos() {
        return System.nanoTime() - startNanos - skippedNanos;
    }

    double rate() {
        return count * 1e9 / nanos;
    }

    double millis(double percentile) {
        return latencies.getValueAtPercentile(percentile) / 1e6;
    }
}
