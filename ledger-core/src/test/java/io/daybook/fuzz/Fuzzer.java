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
    // Time of the processor: the machine may be busy with other things
    private static final long STUCK_NANOS = 10_000_000_000L;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final Target target;
    private final long seed;
    private final List<byte[]> pool = new ArrayList<>();
    private final Set<String> seen = new HashSet<>();

    private volatile byte[] current = {};
    private volatile long thread; // that tries; 0 before it begins
    private volatile long since; // its processor time when it took the current input

    private Fuzzer(Target target, long seed) {
        this.target = target;
        this.seed = seed;
    }

    /**
     * Tries the regression inputs, the samples and {@code inputs} mutations.
     *
     * @throws AssertionError with the input, if the decoder does what it must not
     */
    public static void run(Target target, long seed, int inputs) throws InterruptedException {
        ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED); // it allocates for each byte that is read
        PrintStream errors = System.err;
        System.setErr(new PrintStream(OutputStream.nullOutputStream())); // damage is logged, a thousand times a second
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
                if (thread != 0 && THREADS.getThreadCpuTime(thread) - since > STUCK_NANOS) {
                    throw Trial.failure(target, current, "seed " + seed, "does not end", null);
                }
            } catch (ExecutionException failed) {
                throw failed.getCause() instanceof AssertionError defect ? defect : new AssertionError(failed);
            }
        }
    }

    private void tryAll(int inputs) {
        since = THREADS.getCurrentThreadCpuTime();
        thread = Thread.currentThread().getId();
        for (byte[] input : target.regressions()) {
            attempt(input, "a line of its file");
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

    /** Whether the outcome was new. */
    private boolean attempt(byte[] input, String origin) {
        current = input;
        since = THREADS.getCurrentThreadCpuTime();
        Throwable refusal = Trial.run(target, input, origin);
        return refusal != null && seen.add(kind(refusal));
    }

    /** The sentence without what differs from input to input. */
    private static String kind(Throwable refusal) {
        String text = String.valueOf(refusal.getMessage());
        StringBuilder kind = new StringBuilder(refusal.getClass().getName());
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
