package io.daybook.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Base64;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Gives one input to a target and checks that it throws only documented exceptions and uses bounded memory. */
final class Trial {
    private static final long NANOS_MAX = 100_000_000;
    // Time of the processor, after which a decoder runs as compiled code
    private static final long COMPILED_NANOS = 3_000_000_000L;
    private static final int WORDS_MAX = 200;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private Trial() {}

    /** Tries the input as it is and, where the format has checksums, with these made right. Returns the refusal of the last, null if it was read. */
    static @Nullable Throwable run(Target target, byte[] input, String origin) {
        Throwable refusal = one(target, input, origin);
        byte[] sealed = target.seal(input);
        return sealed == null ? refusal : one(target, sealed, origin + ", sealed");
    }

    /** Like {@link #run}, and also fails if the input needs more than 100 ms of CPU time. Only long runs use it. */
    static void runTimed(Target target, byte[] input, String origin) {
        timed(target, input, origin);
        byte[] sealed = target.seal(input);
        if (sealed != null) {
            timed(target, sealed, origin + ", sealed");
        }
    }

    private static void timed(Target target, byte[] input, String origin) {
        long start = System.nanoTime();
        one(target, input, origin);
        long nanos = System.nanoTime() - start;
        if (nanos > NANOS_MAX && exceeds(NANOS_MAX, THREADS::getCurrentThreadCpuTime, target, input)) {
            throw failure(target, input, origin, "took %d ms".formatted(nanos / 1_000_000), null);
        }
    }

    private static @Nullable Throwable one(Target target, byte[] input, String origin) {
        long thread = Thread.currentThread().getId();
        long allocated = THREADS.getThreadAllocatedBytes(thread);
        Throwable refusal;
        try {
            refusal = target.outcome(input);
        } catch (Throwable thrown) {
            throw failure(target, input, origin, "threw " + thrown, thrown);
        }
        allocated = THREADS.getThreadAllocatedBytes(thread) - allocated;
        long allocatedMax = target.allocatedMax(input);
        if (allocated > allocatedMax
                && exceeds(allocatedMax, () -> THREADS.getThreadAllocatedBytes(thread), target, input)) {
            throw failure(target, input, origin, "allocated %d bytes".formatted(allocated), null);
        }
        return refusal;
    }

    /**
     * Whether it is the input that takes so much, and not the machine: classes that are loaded, or code that is not compiled yet since the processors are busy, take
     * more time and memory.
     */
    private static boolean exceeds(long max, LongSupplier meter, Target target, byte[] input) {
        long end = THREADS.getCurrentThreadCpuTime() + COMPILED_NANOS;
        do {
            long before = meter.getAsLong();
            repeat(target, input);
            if (meter.getAsLong() - before <= max) {
                return false;
            }
        } while (THREADS.getCurrentThreadCpuTime() < end);
        return true;
    }

    private static void repeat(Target target, byte[] input) {
        try {
            target.outcome(input);
        } catch (Throwable changed) {
            throw new AssertionError("the same input had another outcome at the second time", changed);
        }
    }

    static AssertionError failure(Target target, byte[] input, String origin, String what, @Nullable Throwable cause) {
        String summary = what.substring(0, Math.min(what.length(), WORDS_MAX))
                .lines()
                .findFirst()
                .orElse("");
        String text = "the decoder %s %s, given %d bytes (%s). As a line of fuzz/%s.txt it stays a test:%n%s %s"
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
