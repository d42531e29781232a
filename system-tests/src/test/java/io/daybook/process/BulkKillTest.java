package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.process.KilledBookie.Moment;
import io.daybook.suite.NumberProperty;
import io.daybook.suite.Soak;
import io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills bookies with SIGKILL under bulk load, and checks that they still have every acknowledged entry. Each
 * is the only bookie of its cluster, so no replica can hide a loss.
 */
class BulkKillTest {
    // Restarts take most of the time and leave a processor idle, so two clusters share the kills.
    private static final int CLUSTERS = 2;

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final AtomicInteger remaining = new AtomicInteger();
    private final Map<Moment, Integer> moments = new EnumMap<>(Moment.class); // guarded by this

    @Test
    @Tag("process")
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void keepsEveryAcknowledgedEntry() throws Exception {
        run(NumberProperty.asSeed("daybook.seed", 1), 10);
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void keepsEveryAcknowledgedEntryThroughManyKills() {
        // A kill takes about ten seconds.
        int kills = NumberProperty.asInt(
                "daybook.kills", Math.max(20, (int) Soak.share(6).toSeconds() / 10));
        Soak.once("BulkKillTest", seed -> run(seed, kills));
    }

    private void run(long seed, int kills) throws Exception {
        remaining.set(kills);
        System.out.println("BulkKillTest seed " + seed);
        Random seeds = new Random(seed);
        List<Callable<Void>> clusters = new ArrayList<>();
        for (int i = 0; i < CLUSTERS; i++) {
            Path home = directory.resolve("bookie-" + i);
            Random random = new Random(seeds.nextLong());
            clusters.add(() -> killRepeatedly(home, random));
        }

        ResourceLeakDetector.Level leakDetection = ResourceLeakDetector.getLevel();
        // Tracking every buffer would slow the clients down too much for bulk load.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        ExecutorService threads = Executors.newFixedThreadPool(CLUSTERS);
        try {
            for (Future<Void> cluster : threads.invokeAll(clusters)) {
                cluster.get();
            }
        } finally {
            threads.shutdownNow();
            ResourceLeakDetector.setLevel(leakDetection);
        }

        assertThat(moments.getOrDefault(Moment.NOT_BULK, 0))
                .as("the kills that missed the bulk path")
                .isLessThanOrEqualTo(kills / 5);
    }

    private Void killRepeatedly(Path home, Random random) throws Exception {
        try (KilledBookie bookie = new KilledBookie(home)) {
            bookie.startBookie();
            while (remaining.getAndDecrement() > 0) {
                count(bookie.killAndVerify(random));
            }
            bookie.verifyAndDeleteAll();
            return null;
        } finally {
            // After a failure, the other cluster stops too.
            remaining.set(0);
        }
    }

    private synchronized void count(Moment moment) {
        moments.merge(moment, 1, Integer::sum);
        int kills = moments.values().stream().mapToInt(Integer::intValue).sum();
        System.out.printf("%d kills without a loss: %s%n", kills, moments);
    }
}
