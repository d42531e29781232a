package io.daybook.cli.bench;

import io.daybook.base.config.DataSize;
import io.daybook.benchmarks.load.CatchUpLoad;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.benchmarks.load.MixedLoad;
import io.daybook.benchmarks.load.PageCache;
import io.daybook.benchmarks.load.ReadLoad;
import io.daybook.benchmarks.load.RecoveryLoad;
import io.daybook.benchmarks.load.SteadyWriteLoad;
import io.daybook.benchmarks.load.TailLoad;
import io.daybook.benchmarks.load.Workload;
import io.daybook.benchmarks.load.WriteLoad;
import io.daybook.cli.support.CommandGroup;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook bench …}: benchmarks that measure a cluster and verify the data that they wrote. */
@Command(
        name = "bench",
        description = {
            "Runs benchmarks, and verifies that the data read back matches the acknowledged appends.",
            "A benchmark uses the cluster given by --metadata, --config, $DAYBOOK_METADATA or $DAYBOOK_CONFIG, or the running dev cluster. If there is none, or with --local or --data, it starts a temporary cluster of separate processes."
        },
        subcommands = {
            BenchCommand.Write.class,
            BenchCommand.Read.class,
            BenchCommand.Tail.class,
            BenchCommand.Mixed.class,
            BenchCommand.Recovery.class,
            BenchCommit.class,
            BenchCompare.class,
            BenchScale.class,
            BenchFailover.class,
            BenchChart.class,
            BenchMicro.class
        })
public final class BenchCommand extends CommandGroup {

    /** The append rate: either a number of appends in flight (closed loop) or a number per second (open loop). */
    static final class Pace {
        @Option(
                names = "--window",
                paramLabel = "N",
                description =
                        "closed loop: total number of appends in flight (default: 1000, or the client's limit if that is lower)")
        private @Nullable Integer window;

        @Option(
                names = "--rate",
                paramLabel = "N",
                description =
                        "open loop: total number of appends per second; latency is measured from each append's scheduled time")
        private @Nullable Double rate;

        @Nullable
        Integer window() {
            return window;
        }

        @Nullable
        Double rate() {
            return rate;
        }
    }

    /** Base class of the benchmarks that append for a fixed duration. */
    abstract static class TimedBenchmark extends BenchLoad {
        @Mixin
        private final DurationOptions times = new DurationOptions();

        LoadPlan timedPlan(@Nullable Integer window, @Nullable Double rate, long volume) {
            return plan(window, rate, volume, times.warmup(), times.duration());
        }
    }

    @Command(
            name = "write",
            description =
                    "Measures append throughput and latency. Afterwards it reads back and verifies all acknowledged appends.",
            footer = {"", "Example: daybook bench write --size 1KiB --window 1000 --html write.html"})
    static final class Write extends TimedBenchmark {
        @ArgGroup
        private Pace pace = new Pace();

        @Mixin
        private final VerifyOption verify = new VerifyOption();

        @Option(
                names = "--steady",
                description =
                        "extend the warm-up until the JIT compilers are quiet, and delete old data during the run, even with --keep")
        private boolean steady;

        @Override
        LoadPlan plan() {
            return timedPlan(pace.window, pace.rate, Long.MAX_VALUE);
        }

        @Override
        Workload workload() {
            return steady ? new SteadyWriteLoad(verify.bytes()) : new WriteLoad(verify.bytes());
        }
    }

    @Command(
            name = "read",
            description =
                    "Measures read throughput. It writes a volume of data, restarts the servers of a temporary cluster, and reads the data back.",
            footer = {"", "Example: daybook bench read --volume 2GiB --size 16KiB"})
    static final class Read extends BenchLoad {
        @Option(
                names = "--volume",
                paramLabel = "SIZE",
                defaultValue = "1GiB",
                description = "amount of data to write and read back (default: ${DEFAULT-VALUE})")
        private DataSize volume = DataSize.gibibytes(1);

        @Option(
                names = "--window",
                paramLabel = "N",
                description =
                        "number of appends in flight while the data is written (default: 1000, or the client's limit if that is lower)")
        private @Nullable Integer window;

        @Option(
                names = "--warmup",
                paramLabel = "TIME",
                defaultValue = "5s",
                description = "how long to read other ledgers before the measurement (default: ${DEFAULT-VALUE})")
        private Duration warmup = Duration.ofSeconds(5);

        // 'bench compare' starts its client with the next three options. They select whole passes without a restart.
        @Option(names = "--duration", hidden = true)
        private @Nullable Duration duration;

        @Option(names = "--steady", hidden = true)
        private boolean steady;

        @Option(names = "--evict", hidden = true)
        private @Nullable Path evicted;

        @Override
        LoadPlan plan() {
            if (duration == null && (steady || evicted != null)) {
                throw new IllegalArgumentException(
                        "--steady and --evict apply only to repeated passes; add --duration");
            }
            if (evicted != null && !Files.isDirectory(evicted, LinkOption.NOFOLLOW_LINKS)) {
                throw new IllegalArgumentException("--evict needs a directory, but %s is none".formatted(evicted));
            }
            return plan(window, null, volume.bytes(), warmup, duration == null ? Duration.ofSeconds(1) : duration);
        }

        @Override
        Workload workload() {
            return duration == null
                    ? new ReadLoad()
                    : new CatchUpLoad(evicted == null ? null : new PageCache(evicted)::evict, steady);
        }
    }

    @Command(
            name = "tail",
            description = {
                "Measures end-to-end latency for tailing readers. It appends at a fixed rate, and measures from each append's scheduled time until the reader receives it.",
                "A second phase of the same duration appends in bursts, and measures the last append of each burst. No later append tells the readers that this one is confirmed."
            },
            footer = {"", "Example: daybook bench tail --rate 2000 --target stream"})
    static final class Tail extends TimedBenchmark {
        @Option(
                names = "--rate",
                paramLabel = "N",
                defaultValue = "500",
                description = "total number of appends per second (default: ${DEFAULT-VALUE})")
        private double rate = 500;

        @Override
        LoadPlan plan() {
            return timedPlan(null, rate, Long.MAX_VALUE);
        }

        @Override
        Workload workload() {
            return new TailLoad();
        }
    }

    @Command(
            name = "mixed",
            description = "Measures appends to some ledgers while readers catch up on others.",
            footer = {"", "Example: daybook bench mixed --rate 20000 --ledgers 4 --volume 1GiB"})
    static final class Mixed extends TimedBenchmark {
        @ArgGroup
        private Pace pace = new Pace();

        @Option(
                names = "--volume",
                paramLabel = "SIZE",
                defaultValue = "512MiB",
                description =
                        "amount of data that is written first and then read repeatedly (default: ${DEFAULT-VALUE})")
        private DataSize volume = DataSize.mebibytes(512);

        @Override
        LoadPlan plan() {
            return timedPlan(pace.window, pace.rate, volume.bytes());
        }

        @Override
        Workload workload() {
            return new MixedLoad();
        }
    }

    @Command(
            name = "recovery",
            description =
                    "Measures ledger recovery. It recovers, one at a time, ledgers whose writers were abandoned with appends in flight.",
            footer = {"", "Example: daybook bench recovery --ledgers 200"})
    static final class Recovery extends BenchLoad {
        @Override
        LoadPlan plan() {
            return plan(Math.max(1, logs()), null, Long.MAX_VALUE, Duration.ZERO, Duration.ofSeconds(1));
        }

        @Override
        int defaultLogCount() {
            return 100;
        }

        @Override
        Workload workload() {
            return new RecoveryLoad();
        }
    }
}
