package io.daybook.benchmarks.micro;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.entrylog.EntryIds;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.index.EntryIndex;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures lookups in the entry index, for a single entry and for a range of 1 MiB. The index holds 200,000 runs of 60
 * consecutive entries, from 100 ledgers in 20 files. Both the RocksDB index and the simulator's heap index are
 * measured.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
public class IndexLookupBenchmark {
    private static final int FILES = 20;
    private static final int LEDGERS = 100;
    // The number of runs per ledger in each file.
    private static final int RUNS = 100;
    private static final int ENTRIES_PER_RUN = 60;
    private static final int BLOCK_BYTES = 64 << 10;

    @Param({"rocks", "heap"})
    public String kind = "heap";

    private final SplittableRandom random = new SplittableRandom(7);

    private @Nullable Path directory;
    private EntryIndex index = EntryIndex.heap();

    @Setup
    public void publish() throws IOException {
        if (kind.equals("rocks")) {
            directory = Files.createTempDirectory("daybook-index");
            index = EntryIndex.rocks(directory, DataSize.mebibytes(64), 256);
        }
        for (int file = 0; file < FILES; file++) {
            List<EntryRun> runs = new ArrayList<>();
            for (long ledger = 0; ledger < LEDGERS; ledger++) {
                for (int run = 0; run < RUNS; run++) {
                    long first = (long) (file * RUNS + run) * ENTRIES_PER_RUN;
                    long[] ids = new long[ENTRIES_PER_RUN];
                    for (int i = 0; i < ENTRIES_PER_RUN; i++) {
                        ids[i] = first + i;
                    }
                    long offset = (ledger * RUNS + run) * BLOCK_BYTES;
                    runs.add(new EntryRun(
                            ledger,
                            EntryIds.of(ids, ENTRIES_PER_RUN),
                            file + 1,
                            offset,
                            BLOCK_BYTES,
                            32,
                            BLOCK_BYTES - 32));
                }
            }
            index.publish(new FileContents(file + 1, true, List.of(), runs));
        }
    }

    @TearDown
    public void close() throws IOException {
        index.close();
        if (directory != null) {
            List<Path> all;
            try (Stream<Path> found = Files.walk(directory)) {
                all = found.sorted(Comparator.reverseOrder()).toList();
            }
            for (Path each : all) {
                Files.delete(each);
            }
        }
    }

    @Benchmark
    public Object find() {
        return Objects.requireNonNull(
                index.find(random.nextInt(LEDGERS), random.nextInt(FILES * RUNS * ENTRIES_PER_RUN), 0, 0));
    }

    @Benchmark
    public Object findScattered() {
        return Objects.requireNonNull(index.findScattered(
                random.nextInt(LEDGERS), random.nextInt(FILES * RUNS * ENTRIES_PER_RUN), Long.MAX_VALUE, 1 << 20));
    }

    @Benchmark
    public Object findRange() {
        return Objects.requireNonNull(index.find(
                random.nextInt(LEDGERS), random.nextInt(FILES * RUNS * ENTRIES_PER_RUN), Long.MAX_VALUE, 1 << 20));
    }
}
