package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Measures how fast a standby takes over, and how fast a leader appends. See docs/reference/benchmarks.md. */
@Tag("benchmark")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class LeaderRateTest {
    private static final int ROUNDS = 5;
    private static final int RECORDS = 300_000;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void measuresHandOversAndAppends(boolean proxied, @TempDir Path directory) throws Exception {
        try (StoreCluster cluster = new StoreCluster(directory)) {
            cluster.start(3, proxied ? 2 : 0);
            try (Daybook first = Daybook.connect(cluster.uri(proxied));
                    Daybook second = Daybook.connect(cluster.uri(proxied))) {
                report(proxied, "leader's rate / ordered writer's rate", 3, round -> rateRatio(first, round));
                first.create("wal");
                report(
                        proxied,
                        "seconds from a close to the standby's first append",
                        3,
                        round -> afterClose(first, second));
            }
            report(
                    proxied,
                    "seconds from a kill to the standby's first append",
                    0,
                    round -> afterKill(cluster, proxied));
        }
    }

    private interface Measurement {
        double run(int round) throws Exception;
    }

    private static void report(boolean proxied, String what, int warmUps, Measurement measurement) throws Exception {
        double[] results = new double[ROUNDS];
        for (int round = -warmUps; round < ROUNDS; round++) {
            results[Math.max(0, round)] = measurement.run(round);
        }
        Arrays.sort(results);
        System.out.printf(
                "%s, %s: %.2f (%.2f to %.2f)%n",
                proxied ? "through proxies" : "directly", what, results[ROUNDS / 2], results[0], results[ROUNDS - 1]);
    }

    /** Alternates the two writers, so that a trend of the machine's speed affects both. */
    private static double rateRatio(Daybook daybook, int round) {
        double[] seconds = new double[2];
        for (int turn = 0; turn < 4; turn++) {
            int leads = turn == 1 || turn == 2 ? 1 : 0;
            String name = "rate" + round + "-" + turn;
            daybook.create(name);
            try (LogWriter writer = leads == 1 ? daybook.lead(name) : daybook.openWriter(name, WriterOptions.ORDERED)) {
                LogRecord record = LogRecord.of(new byte[100]);
                writer.append(record);
                long start = System.nanoTime();
                for (int i = 1; i < RECORDS; i++) {
                    writer.appendAsync(record);
                }
                assertThat(writer.append(record).firstOffset()).isEqualTo(RECORDS);
                seconds[leads] += secondsSince(start);
            }
        }
        return seconds[0] / seconds[1];
    }

    private static double afterClose(Daybook first, Daybook second) {
        LogWriter leader = first.lead("wal");
        CompletableFuture<StreamWriter> standby = second.namespace().lead("wal");
        // These appends give the standby time to start waiting.
        for (int i = 0; i < 100; i++) {
            leader.append("a");
        }
        long start = System.nanoTime();
        leader.close();
        standby.join().append(LogRecord.of("b")).join();
        double seconds = secondsSince(start);
        standby.join().close().join();
        return seconds;
    }

    private static double afterKill(StoreCluster cluster, boolean proxied) throws Exception {
        DaybookProcess leader = cluster.startStore("leader", proxied);
        try (leader) {
            StoreCluster.send(leader, "wait");
            try (DaybookProcess standby = cluster.startStore("standby", proxied)) {
                StoreCluster.send(leader, "put key a");
                assertThat(StoreCluster.send(standby, "get key")).isEqualTo("is a");
                long start = System.nanoTime();
                leader.kill();
                StoreCluster.send(standby, "wait");
                assertThat(StoreCluster.send(standby, "put key b")).isEqualTo("was a");
                double seconds = secondsSince(start);
                // At the end of its input the store resigns, so the next round need not wait.
                standby.process().getOutputStream().close();
                assertThat(standby.exitCode()).isZero();
                return seconds;
            }
        }
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
