package io.daybook.sim.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Namespace;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamRef;
import io.daybook.sim.SimMetaStore;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Counts the round trips to the metadata store that proxies and bookies make before an append is acknowledged. */
class AcquisitionCostTest {
    private static final Caller CALLER = Caller.unrestricted("test");

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world, 1, true);
    private final ClusterProxy first = cluster.proxies().get(0);
    private final ClusterProxy second = cluster.proxies().get(1);
    private final Namespace operator =
            world.await(cluster.connect(cluster.newNode("operator"))).namespace();

    /** A finished request. A linearizable read takes two round trips. */
    private record Request(boolean byProxy, SimMetaStore.Call call, long startNanos, long endNanos) {
        int roundTrips() {
            return call.operation().equals("sync+get") ? 2 : 1;
        }

        @Override
        public String toString() {
            return "%n%,d to %,d: %s %s".formatted(startNanos, endNanos, call.operation(), call.path());
        }
    }

    @Test
    void theFirstAppend() {
        second.node().kill();
        world.runFor(Duration.ofSeconds(30));
        warmUp(first);
        world.await(operator.create("s"));
        world.runFor(Duration.ofSeconds(1));

        assertCost(measureAppend(first, "s"), 7, 15);
    }

    @Test
    void theAppendAfterTheOwnerWasEvicted() {
        // The survivor becomes the janitor now, so that no election falls into the measurement.
        first.node().kill();
        world.runFor(Duration.ofSeconds(30));
        warmUp(second);
        first.node().restart();
        world.runFor(Duration.ofSeconds(10));
        String stream = createStreamOwnedBy(first);
        first.evict();
        first.node().kill();
        world.runFor(Duration.ofMillis(50));

        assertCost(measureAppend(second, stream), 7, 24);
    }

    /** The first stream of a process also checks its clock, and creates parent nodes. */
    private void warmUp(ClusterProxy proxy) {
        world.await(operator.create("earlier"));
        append(proxy, "earlier");
    }

    private String createStreamOwnedBy(ClusterProxy proxy) {
        for (int i = 0; ; i++) {
            String name = "s" + i;
            world.await(operator.create(name));
            append(proxy, name);
            if (requireNonNull(world.await(operator.describe(name)).owner())
                    .address()
                    .equals(proxy.address())) {
                return name;
            }
        }
    }

    private void append(ClusterProxy proxy, String stream) {
        world.await(requireNonNull(proxy.service())
                .writes()
                .append(CALLER, StreamRef.named(stream), List.of(LogRecord.of("r")), AppendOptions.DEFAULT));
    }

    /** Returns the requests that have started and ended during an append, in the order of their ends. */
    private List<Request> measureAppend(ClusterProxy proxy, String stream) {
        List<Request> requests = new ArrayList<>();
        // With a distant store, work in the background does not fit between two requests that the append waits for.
        world.network().latency(proxy.node().name(), SimWorld.METADATA, Duration.ofMillis(20));
        long begin = world.now();
        Stream.concat(Stream.of(proxy.node()), cluster.bookies().stream().map(ClusterBookie::node))
                .map(SimNode::metaStore)
                .forEach(store -> store.observeRequests(call -> {
                    long start = world.now() - begin;
                    Runnable ended = () -> requests.add(
                            new Request(store == proxy.node().metaStore(), call, start, world.now() - begin));
                    call.response().onComplete(response -> ended.run(), failure -> ended.run());
                }));
        append(proxy, stream);
        // A recovery stores its trace in the background, and the bookies send heartbeats.
        return requests.stream()
                .filter(request -> !request.call().path().matches(".*/(traces|heartbeats).*"))
                .toList();
    }

    /** The bookies look a ledger up concurrently, so only the proxy's requests count as sequential. */
    private static void assertCost(List<Request> requests, int sequentialMax, int totalMax) {
        assertThat(longestChain(requests.stream().filter(Request::byProxy).toList()))
                .as("the sequential round trips of %s", requests)
                .isBetween(1, sequentialMax);
        assertThat(requests.stream().mapToInt(Request::roundTrips).sum())
                .as("all round trips of %s", requests)
                .isLessThanOrEqualTo(totalMax);
    }

    /** Returns the most round trips of any requests of which none overlaps another. */
    private static int longestChain(List<Request> requests) {
        int[] chains = new int[requests.size()];
        int longest = 0;
        for (int i = 0; i < chains.length; i++) {
            for (int earlier = 0; earlier < i; earlier++) {
                if (requests.get(earlier).endNanos() <= requests.get(i).startNanos()) {
                    chains[i] = Math.max(chains[i], chains[earlier]);
                }
            }
            chains[i] += requests.get(i).roundTrips();
            longest = Math.max(longest, chains[i]);
        }
        return longest;
    }
}
