package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import io.netty.buffer.Unpooled;
import io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Appends as fast as a bookie takes them, of which nine tenths are deleted again: while it frees their room, they take hardly longer. */
@Tag("benchmark")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class CollectionUnderLoadTest {
    private static final int PAIRS = 6; // of times without and with garbage collection
    private static final Duration PHASE = Duration.ofSeconds(10);
    private static final int WRITERS = 10;
    private static final int OUTSTANDING = 20; // of each
    private static final int ENTRY = 1 << 10;
    private static final int LEDGER = 20_000; // entries

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private final LongStream.Builder[] times = {LongStream.builder(), LongStream.builder()
    }; // without and with; guarded by this
    private int phase = -1; // guarded by this; −1: not measured
    private boolean over; // guarded by this

    @Test
    void slowsAppendsByHalfAtMost() throws Exception {
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE); // as in production: this is a measurement
        try (EmbeddedBookies zooKeeper = EmbeddedBookies.start(0);
                DaybookProcess bookie = DaybookProcess.bookie(
                        directory.resolve("bookie"), zooKeeper.uri().toString());
                LedgerClient client =
                        LedgerClients.connect(zooKeeper.uri().toString()).join()) {
            AdminPort admin =
                    new AdminPort(bookie.awaitReady().replaceAll(".*admin=", ""), directory.resolve("bookie/data"));
            CompletableFuture<?>[] loads = new CompletableFuture<?>[WRITERS];
            for (int i = 0; i < WRITERS; i++) {
                loads[i] = new Load(client, i > 0).begin();
            }
            admin.order("gc/suspend_compaction");
            pass(PHASE.multipliedBy(2)); // until Java has compiled it, and there is garbage
            for (int i = 0; i < PAIRS; i++) {
                measure(0);
                admin.order("gc/resume_compaction");
                admin.order("gc");
                measure(1);
                admin.order("gc/suspend_compaction");
            }
            synchronized (this) {
                over = true;
            }
            CompletableFuture.allOf(loads).join();
            double freed = admin.meter("daybook_compaction_freed_bytes_total(?:\\{.*})?");
            long without = p99(0);
            long with = p99(1);
            System.out.printf(
                    "p99 of appends: %.2f ms without garbage collection, %.2f ms with it; %,.0f MB freed%n",
                    without / 1e6, with / 1e6, freed / 1e6);
            assertThat(freed).isGreaterThan(1e9);
            assertThat(with).isLessThanOrEqualTo(without * 3 / 2);
        }
    }

    private void measure(int now) {
        synchronized (this) {
            phase = now;
        }
        pass(PHASE);
        synchronized (this) {
            phase = -1;
        }
    }

    private static void pass(Duration time) {
        new CompletableFuture<@Nullable Void>()
                .completeOnTimeout(null, time.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    private synchronized long p99(int of) {
        long[] sorted = times[of].build().sorted().toArray();
        return sorted[(int) (sorted.length * 0.99)];
    }

    private synchronized boolean took(long nanos) {
        if (phase >= 0) {
            times[phase].add(nanos);
        }
        return !over;
    }

    /** Fills one ledger after the other. */
    private final class Load {
        private final LedgerClient client;
        private final boolean deletes;
        private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

        Load(LedgerClient client, boolean deletes) {
            this.client = client;
            this.deletes = deletes;
        }

        CompletableFuture<@Nullable Void> begin() {
            client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1)))
                    .thenAccept(this::fill)
                    .exceptionally(this::failed);
            return ended;
        }

        private void fill(LedgerWriter writer) {
            CompletableFuture<?>[] lanes = new CompletableFuture<?>[OUTSTANDING];
            for (int i = 0; i < OUTSTANDING; i++) {
                CompletableFuture<Boolean> lane = new CompletableFuture<>();
                lanes[i] = lane;
                append(writer, LEDGER / OUTSTANDING, lane);
            }
            CompletableFuture.allOf(lanes)
                    .thenCompose(all -> writer.close())
                    .thenCompose(closed -> deletes
                            ? client.delete(writer.ledger(), OpenOptions.DEFAULT)
                            : CompletableFuture.<@Nullable Void>completedFuture(null))
                    .thenRun(() -> {
                        if (Boolean.TRUE.equals(lanes[0].join())) {
                            begin();
                        } else {
                            ended.complete(null);
                        }
                    })
                    .exceptionally(this::failed);
        }

        private void append(LedgerWriter writer, int left, CompletableFuture<Boolean> lane) {
            long began = System.nanoTime();
            writer.append(Unpooled.wrappedBuffer(new byte[ENTRY])).whenComplete((entry, failure) -> {
                if (failure != null) {
                    lane.completeExceptionally(failure);
                    return;
                }
                boolean more = took(System.nanoTime() - began);
                if (more && left > 1) {
                    append(writer, left - 1, lane);
                } else {
                    lane.complete(more);
                }
            });
        }

        private @Nullable Void failed(Throwable failure) {
            ended.completeExceptionally(failure);
            return null;
        }
    }
}
