package io.daybook.benchmarks.load;

import io.daybook.base.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a load in bursts until the JIT compilers of both the servers and the client are quiet. A burst has the full speed, so that it takes the
 * same code paths as the measurement. Pauses keep the average low, because many disks throttle sustained writes.
 *
 * <p>Thread safety: not thread-safe.
 */
public final class CompilerWarmup {
    static final Duration BURST = Duration.ofSeconds(1);
    static final int QUIET_BURSTS = 8;
    static final Duration LONGEST = Duration.ofMinutes(10);
    static final long BYTES_PER_SECOND = 40_000_000;
    private static final double QUIET_SHARE = 0.05;

    private final Supplier<Usage> usage;
    private final Clock clock;
    private final LongConsumer pause;

    /** A load that can be continued. */
    public interface Load<E extends Exception> {
        /** Runs for about {@code time}, and returns the number of bytes that each replica has stored. */
        long run(Duration time) throws E;
    }

    CompilerWarmup(Supplier<Usage> usage, Clock clock, LongConsumer pause) {
        this.usage = usage;
        this.clock = clock;
        this.pause = pause;
    }

    /** Returns a warm-up of this process and the given servers. */
    public static CompilerWarmup of(List<Long> serverPids, Clock clock, ProgressMonitor monitor) {
        return new CompilerWarmup(
                () -> Usage.now(Servers.of(serverPids), clock),
                clock,
                nanos -> monitor.waitFor(clock, nanos, new CompletableFuture<>(), () -> 0));
    }

    /** Returns the total time of the bursts, which is at least {@code minimum}. Without /proc, only that minimum applies. */
    public <E extends Exception> Duration run(Duration minimum, Load<E> load) throws E {
        Deque<Usage> samples = new ArrayDeque<>();
        Duration total = Duration.ZERO;
        while (true) {
            Usage now = usage.get();
            boolean quiet = now.client() == null || (samples.size() == QUIET_BURSTS && isQuiet(samples.remove(), now));
            if ((quiet || total.compareTo(LONGEST) >= 0) && total.compareTo(minimum) >= 0) {
                return total;
            }
            samples.add(now);
            long start = clock.nanos();
            long bytes = load.run(BURST);
            total = total.plusNanos(Math.max(BURST.toNanos(), clock.nanos() - start));
            rest(bytes, start);
        }
    }

    /** Pauses until the bytes that each replica has stored since {@code startNanos} are within the average rate. */
    public void rest(long bytes, long startNanos) {
        pause.accept(Math.max(0, Math.round(bytes * 1e9 / BYTES_PER_SECOND) - (clock.nanos() - startNanos)));
    }

    /** In a sum, a busy client would hide servers that are still compiling. */
    private static boolean isQuiet(Usage before, Usage now) {
        return isQuiet(before.server(), now.server()) && isQuiet(before.client(), now.client());
    }

    private static boolean isQuiet(@Nullable ProcessStats before, @Nullable ProcessStats now) {
        if (before == null || now == null) {
            return true;
        }
        ProcessStats used = now.since(before);
        // The difference can be negative after a compiler thread has exited.
        return used.cpuCompilers() >= 0 && used.cpuCompilers() <= QUIET_SHARE * used.cpu();
    }
}
