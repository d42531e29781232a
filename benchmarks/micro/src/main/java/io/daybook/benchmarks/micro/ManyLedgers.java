package io.daybook.benchmarks.micro;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/**
 * A program that measures the cost of a 1 KiB entry in each stage of the bookie and of the client, with 1, 64 and 1,000
 * ledgers. It prints the best result of several rounds in nanoseconds. It is not a JMH benchmark because JMH can only
 * time whole invocations.
 *
 * <p>Between stages, the program scans a block of memory whose size in KiB is the first argument. With 0, the CPU
 * caches stay warm. A block larger than the caches evicts them, which is more realistic for a machine whose processes
 * share caches and write gigabytes per second.
 *
 * <p>Run {@code ./daybook bench micro -h} to build the class path, and then:
 *
 * <pre>java --add-opens=java.base/java.nio=ALL-UNNAMED -Dio.netty.tryReflectionSetAccessible=true \
 *     -Dio.netty.leakDetection.level=disabled \
 *     -cp 'benchmarks/micro/target/quick/classes:benchmarks/micro/target/quick/micro-lib/*' \
 *     io.daybook.benchmarks.micro.ManyLedgers</pre>
 */
public final class ManyLedgers {
    static final int PAYLOAD_BYTES = 1024;

    private static final int[] LEDGER_COUNTS = {1, 64, 1_000};
    private static final int WARMUP_ENTRIES = 150_000;
    // Equal to the number of entries in one flush of the bookie.
    private static final int ENTRIES_PER_ROUND = 48_000;
    private static final int CACHE_LINE = 64;

    private final byte[] memory;
    private long sink;

    private ManyLedgers(int kibibytes) {
        memory = new byte[kibibytes << 10];
    }

    /** A code path for entries, divided into stages that are timed separately. */
    interface Path {

        List<String> stages();

        /**
         * Processes at least {@code entriesMin} entries, adds the time of each stage to {@code nanos}, and returns the
         * number of entries processed.
         */
        long run(int entriesMin, long[] nanos);
    }

    /** The arguments are the KiB to scan between stages (default 32768) and the number of rounds (default 5). */
    public static void main(String[] args) throws InterruptedException, ExecutionException {
        ManyLedgers run = new ManyLedgers(args.length > 0 ? Integer.parseInt(args[0]) : 32 << 10);
        int rounds = args.length > 1 ? Integer.parseInt(args[1]) : 5;
        LoopThreads threads = new LoopThreads(1, "many-ledgers");
        Callable<Void> all = () -> {
            run.measure(rounds, System.out);
            return null;
        };
        threads.submit(all).get();
        threads.shutdown();
    }

    private void measure(int rounds, PrintStream out) throws IOException {
        java.nio.file.Path directory = Files.createTempDirectory("daybook-many-ledgers");
        List<Path> bookies = new ArrayList<>();
        List<Path> writers = new ArrayList<>();
        for (int ledgers : LEDGER_COUNTS) {
            bookies.add(new BookiePath(ledgers, directory.resolve("index-" + ledgers), this::evictCpuCaches));
            writers.add(new WriterPath(ledgers, this::evictCpuCaches));
        }
        report("bookie", bookies, rounds, out);
        report("writer", writers, rounds, out);
        try (Stream<java.nio.file.Path> files = Files.walk(directory)) {
            for (java.nio.file.Path file :
                    files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private static void report(String label, List<Path> paths, int rounds, PrintStream out) {
        int stages = paths.get(0).stages().size();
        double[][] best = new double[paths.size()][stages];
        for (int round = -1; round < rounds; round++) {
            // Round -1 warms up the JIT compiler.
            for (int i = 0; i < paths.size(); i++) {
                long[] nanos = new long[stages];
                long entries = paths.get(i).run(round < 0 ? WARMUP_ENTRIES : ENTRIES_PER_ROUND, nanos);
                for (int stage = 0; stage < stages; stage++) {
                    double each = (double) nanos[stage] / entries;
                    best[i][stage] = round <= 0 ? each : Math.min(best[i][stage], each);
                }
            }
        }
        for (int i = 0; i < paths.size(); i++) {
            StringBuilder line = new StringBuilder("%s, %,d ledgers:".formatted(label, LEDGER_COUNTS[i]));
            double sum = 0;
            for (int stage = 0; stage < stages; stage++) {
                line.append(" %s %.0f,".formatted(paths.get(i).stages().get(stage), best[i][stage]));
                sum += best[i][stage];
            }
            out.println(line.append(" total %.0f ns per entry".formatted(sum)));
        }
    }

    /** Scans the memory block to evict other data from the CPU caches. */
    private void evictCpuCaches() {
        for (int at = 0; at < memory.length; at += CACHE_LINE) {
            sink += memory[at]++;
        }
    }
}
