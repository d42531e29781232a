package io.daybook.fuzz;

import io.netty.util.ResourceLeakDetector;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs a decoder on its samples and then on a fixed number of seeded mutations. An input that is rejected with a new
 * message has reached new code, so it is mutated further.
 */
public final class Fuzzer {
    private static final int POOL_MAX = 512;
    // The CPU time after which a decoder is considered stuck. Wall-clock time would depend on the machine's load.
    private static final long STUCK_NANOS = 10_000_000_000L;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final Target target;
    private final long seed;
    private final List<byte[]> pool = new ArrayList<>();
    private final Set<String> seen = new HashSet<>();

    private volatile byte[] current = {};
    // The id of the fuzzing thread, or 0 before it starts.
    private volatile long threadId;
    // The CPU time of the fuzzing thread when it started on the current input.
    private volatile long inputStartCpuNanos;

    private Fuzzer(Target target, long seed) {
        this.target = target;
        this.seed = seed;
    }

    /**
     * Runs the regression inputs, the samples and {@code inputs} mutations.
     *
     * @throws AssertionError if the decoder violates its contract; the message contains the input
     */
    public static void run(Target target, long seed, int inputs) throws InterruptedException {
        ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
        // Leak detection allocates memory on every buffer access, which would distort the allocation limit.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        PrintStream errors = System.err;
        // Discards the log, because decoders report corrupt input about a thousand times per second.
        System.setErr(new PrintStream(OutputStream.nullOutputStream()));
        try {
            new Fuzzer(target, seed).run(inputs);
        } finally {
            ResourceLeakDetector.setLevel(level);
            System.setErr(errors);
        }
    }

    private void run(int inputs) throws InterruptedException {
        CompletableFuture<Void> tried = CompletableFuture.runAsync(() -> tryAll(inputs));
        while (true) {
            try {
                tried.get(1, TimeUnit.SECONDS);
                return;
            } catch (TimeoutException running) {
                if (threadId != 0 && THREADS.getThreadCpuTime(threadId) - inputStartCpuNanos > STUCK_NANOS) {
                    throw Trial.failure(target, current, "seed " + seed, "does not terminate", null);
                }
            } catch (ExecutionException failed) {
                throw failed.getCause() instanceof AssertionError defect ? defect : new AssertionError(failed);
            }
        }
    }

    private void tryAll(int inputs) {
        inputStartCpuNanos = THREADS.getCurrentThreadCpuTime();
        threadId = Thread.currentThread().threadId();
        for (byte[] input : target.regressions()) {
            attempt(input, "a regression input");
        }
        for (byte[] sample : target.samples()) {
            pool.add(sample);
            attempt(sample, "a sample");
        }
        Mutator mutator = new Mutator(seed);
        for (int i = 0; i < inputs; i++) {
            byte[] input = mutator.next(pool);
            if (attempt(input, "seed " + seed) && pool.size() < POOL_MAX) {
                pool.add(input);
            }
        }
    }

    /** Runs one input, and returns whether it was rejected with a new kind of error. */
    private boolean attempt(byte[] input, String origin) {
        current = input;
        inputStartCpuNanos = THREADS.getCurrentThreadCpuTime();
        Throwable rejection = Trial.run(target, input, origin);
        return rejection != null && seen.add(kind(rejection));
    }

    /** Returns the exception's class and message, without the numbers and quoted text that vary between inputs. */
    private static String kind(Throwable rejection) {
        String text = String.valueOf(rejection.getMessage());
        StringBuilder kind = new StringBuilder(rejection.getClass().getName());
        boolean quoted = false;
        for (int i = 0; i < Math.min(text.length(), 400); i++) {
            char c = text.charAt(i);
            quoted ^= c == '\'';
            if (!quoted && Character.isLetter(c)) {
                kind.append(c);
            }
        }
        return kind.toString();
    }
}
