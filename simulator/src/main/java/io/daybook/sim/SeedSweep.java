package io.daybook.sim;

import io.daybook.base.error.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs a range of seeds on several threads. The results are consumed one at a time in seed order, so the outcome does
 * not depend on the number of threads. The runs share no state.
 */
final class SeedSweep {
    // The maximum number of results that may wait for the result of an earlier seed.
    private static final int AHEAD_MAX = 1_024;

    private final LongFunction<ScenarioResult> runSeed;
    private final Predicate<ScenarioResult> consumer;
    private final long end;
    // This field and all fields below are guarded by this object's monitor.
    private final TreeMap<Long, ScenarioResult> waiting = new TreeMap<>();
    private long next;
    private long nextToConsume;
    private boolean stopped;
    private @Nullable Throwable thrown;

    private SeedSweep(LongFunction<ScenarioResult> runSeed, long first, long runs, Predicate<ScenarioResult> consumer) {
        this.runSeed = runSeed;
        this.consumer = consumer;
        this.next = first;
        this.nextToConsume = first;
        this.end = first + runs;
    }

    /**
     * Runs {@code runs} seeds, starting at {@code first}, and stops early when {@code consumer} returns false. Only one
     * thread at a time calls the consumer.
     */
    static void run(
            LongFunction<ScenarioResult> runSeed,
            long first,
            long runs,
            int threads,
            Predicate<ScenarioResult> consumer) {
        Check.argument(isValidRange(first, runs), "cannot run %d seeds from seed %d", runs, first);
        if (threads == 1) {
            for (long seed = first; seed < first + runs && consumer.test(runSeed.apply(seed)); seed++) {}
            return;
        }
        SeedSweep sweep = new SeedSweep(runSeed, first, runs, consumer);
        List<Thread> workers = new ArrayList<>();
        for (int i = 0; i < threads; i++) {
            Thread worker = new Thread(sweep::work, "simulate-" + i);
            worker.setDaemon(true);
            worker.start();
            workers.add(worker);
        }
        sweep.await(workers);
    }

    /** Returns false for a range that is empty or overflows. It would pass without a single run. */
    static boolean isValidRange(long first, long runs) {
        return runs >= 1 && first <= Long.MAX_VALUE - runs;
    }

    private void await(List<Thread> workers) {
        try {
            for (Thread worker : workers) {
                worker.join();
            }
        } catch (InterruptedException stop) {
            stop(stop);
            Thread.currentThread().interrupt();
        }
        synchronized (this) {
            if (thrown != null) {
                throw new IllegalStateException("a schedule could not be run: " + thrown, thrown);
            }
        }
    }

    private void work() {
        try {
            for (long seed = take(); seed < end; seed = take()) {
                finished(seed, runSeed.apply(seed));
            }
        } catch (Throwable failure) {
            // An Error must stop the sweep as well.
            stop(failure);
        }
    }

    /** Returns the next seed to run, or {@code end} if there is none. */
    private synchronized long take() throws InterruptedException {
        while (!stopped && next < end && next - nextToConsume > AHEAD_MAX) {
            wait();
        }
        return stopped || next == end ? end : next++;
    }

    private synchronized void finished(long seed, ScenarioResult result) {
        waiting.put(seed, result);
        while (!stopped && !waiting.isEmpty() && waiting.firstKey() == nextToConsume) {
            stopped = !consumer.test(waiting.pollFirstEntry().getValue());
            nextToConsume++;
        }
        notifyAll();
    }

    private synchronized void stop(Throwable failure) {
        stopped = true;
        thrown = thrown == null ? failure : thrown;
        notifyAll();
    }
}
