package io.daybook.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Base64;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Gives one input to a target and checks that it throws only documented exceptions and uses bounded memory. */
final class Trial {
    private static final long NANOS_MAX = 100_000_000;
    // The CPU time after which a decoder is assumed to be JIT-compiled.
    private static final long WARM_UP_NANOS = 3_000_000_000L;
    private static final int SUMMARY_LENGTH_MAX = 200;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private Trial() {}

    /**
     * Runs the input unchanged and, if the format has checksums, again with corrected checksums. Returns the exception
     * that rejected the last run, or null if that run accepted the input.
     */
    static @Nullable Throwable run(Target target, byte[] input, String origin) {
        Throwable rejection = runOnce(target, input, origin);
        byte[] sealed = target.seal(input);
        return sealed == null ? rejection : runOnce(target, sealed, origin + ", with corrected checksums");
    }

    /** Like {@link #run}, and also fails if the input needs more than 100 ms of CPU time. Only soak tests use it. */
    static void runTimed(Target target, byte[] input, String origin) {
        timed(target, input, origin);
        byte[] sealed = target.seal(input);
        if (sealed != null) {
            timed(target, sealed, origin + ", with corrected checksums");
        }
    }

    private static void timed(Target target, byte[] input, String origin) {
        long start = System.nanoTime();
        runOnce(target, input, origin);
        long nanos = System.nanoTime() - start;
        if (nanos > NANOS_MAX && exceeds(NANOS_MAX, THREADS::getCurrentThreadCpuTime, target, input)) {
            throw failure(target, input, origin, "took %d ms".formatted(nanos / 1_000_000), null);
        }
    }

    private static @Nullable Throwable runOnce(Target target, byte[] input, String origin) {
        long thread = Thread.currentThread().threadId();
        long allocated = THREADS.getThreadAllocatedBytes(thread);
        Throwable rejection;
        try {
            rejection = target.outcome(input);
        } catch (Throwable thrown) {
            throw failure(target, input, origin, "threw " + thrown, thrown);
        }
        allocated = THREADS.getThreadAllocatedBytes(thread) - allocated;
        long allocatedMax = target.allocatedMax(input);
        if (allocated > allocatedMax
                && exceeds(allocatedMax, () -> THREADS.getThreadAllocatedBytes(thread), target, input)) {
            throw failure(target, input, origin, "allocated %d bytes".formatted(allocated), null);
        }
        return rejection;
    }

    /**
     * Repeats an input, and returns whether it exceeds {@code max} every time. A single run can exceed the limit
     * because of class loading, or because a busy machine has not yet JIT-compiled the decoder.
     */
    private static boolean exceeds(long max, LongSupplier measurement, Target target, byte[] input) {
        long end = THREADS.getCurrentThreadCpuTime() + WARM_UP_NANOS;
        do {
            long before = measurement.getAsLong();
            repeat(target, input);
            if (measurement.getAsLong() - before <= max) {
                return false;
            }
        } while (THREADS.getCurrentThreadCpuTime() < end);
        return true;
    }

    private static void repeat(Target target, byte[] input) {
        try {
            target.outcome(input);
        } catch (Throwable changed) {
            throw new AssertionError("the same input had a different outcome when it was repeated", changed);
        }
    }

    static AssertionError failure(Target target, byte[] input, String origin, String what, @Nullable Throwable cause) {
        String summary = what.substring(0, Math.min(what.length(), SUMMARY_LENGTH_MAX))
                .lines()
                .findFirst()
                .orElse("");
        String text =
                "the decoder %s %s, given %d bytes (%s). To keep the input as a regression test, add this line to fuzz/%s.txt:%n%s %s"
                        .formatted(
                                target.name(),
                                summary,
                                input.length,
                                origin,
                                target.name(),
                                summary.replaceAll("[^A-Za-z0-9.]+", "-"),
                                Base64.getEncoder().encodeToString(input));
        return new AssertionError(text, cause);
    }
}
