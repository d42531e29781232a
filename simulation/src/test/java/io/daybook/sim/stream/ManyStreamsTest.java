package io.daybook.sim.stream;

import static io.daybook.sim.stream.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Namespace;
import io.daybook.stream.StreamConfig;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Measures a namespace with 100,000 streams on a real ZooKeeper. Prints the latency of each call, and the memory used
 * per idle stream.
 */
@Tag("benchmark")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class ManyStreamsTest {
    private static final int STREAMS = 100_000;
    private static final int PAGE_SIZE = 1_000;
    private static final int CALLS_IN_FLIGHT = 8;
    private static final int PAGE_MILLIS_MAX = 50;

    @Test
    void handlesAHundredThousandStreams() {
        try (RealCluster cluster = new RealCluster(3);
                RealCluster.Process process = cluster.process("a")) {
            Namespace namespace = process.namespace;
            long before = usedBytes();
            List<Long> creates = timed(name -> namespace.create(name, StreamConfig.DEFAULT));
            long each = (usedBytes() - before) / STREAMS;
            List<Long> describes = timed(namespace::describe);

            List<Long> pages = new ArrayList<>();
            int found = 0;
            String last = "";
            List<String> page;
            do {
                long began = System.nanoTime();
                page = await(namespace.list("", last, PAGE_SIZE));
                pages.add(System.nanoTime() - began);
                for (String name : page) {
                    assertThat(name).isEqualTo(name(found++));
                    last = name;
                }
            } while (page.size() == PAGE_SIZE);
            assertThat(found).isEqualTo(STREAMS);
            long first = pages.remove(0);

            System.out.printf(
                    "%,d streams: p99 of create %.1f ms, describe %.1f ms, a further page %.1f ms; the first page %.0f ms; %,d bytes for a stream in ZooKeeper and client%n",
                    STREAMS, p99(creates), p99(describes), p99(pages), first / 1e6, each);
            assertThat(p99(creates)).isLessThan(PAGE_MILLIS_MAX);
            assertThat(p99(describes)).isLessThan(PAGE_MILLIS_MAX);
            assertThat(p99(pages)).isLessThan(PAGE_MILLIS_MAX);
            assertThat(first / 1e6).isLessThan(1_000);
        }
    }

    private static String name(int number) {
        return "team-%02d/stream-%06d".formatted(number / 10_000, number);
    }

    /** Returns the latency of {@code call} for each stream in nanoseconds, with a few calls in flight at a time. */
    private static List<Long> timed(Function<String, CompletableFuture<?>> call) {
        Queue<Long> taken = new ConcurrentLinkedQueue<>();
        Queue<CompletableFuture<?>> underWay = new ArrayDeque<>();
        for (int i = 0; i < STREAMS; i++) {
            long began = System.nanoTime();
            underWay.add(call.apply(name(i)).thenAccept(done -> taken.add(System.nanoTime() - began)));
            if (underWay.size() == CALLS_IN_FLIGHT) {
                await(underWay.remove());
            }
        }
        underWay.forEach(RealCluster::await);
        return new ArrayList<>(taken);
    }

    private static double p99(List<Long> nanos) {
        List<Long> sorted = nanos.stream().sorted().toList();
        return sorted.get((int) (sorted.size() * 0.99)) / 1e6;
    }

    private static long usedBytes() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}
