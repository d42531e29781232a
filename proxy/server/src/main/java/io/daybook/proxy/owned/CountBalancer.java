package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evens out the number of streams per proxy, by moving streams to a peer that has just become available: it has
 * started, or ended a drain or the probation after an eviction. Only streams that this proxy acquired before then are
 * moved, because later ones were placed by their hash, by load, or by an operator.
 *
 * <p>Thread safety: the rounds run on the main loop. {@link #start} and {@link #close} may be called from any thread.
 */
final class CountBalancer {
    private static final Logger LOG = LoggerFactory.getLogger(CountBalancer.class);
    private static final Duration INTERVAL = Duration.ofSeconds(15);

    /** A smaller difference between two proxies is not worth the pause of a stream. */
    private static final int DIFFERENCE_MIN = 4;

    /** The difference must also reach the mean divided by this number. Hashing alone causes smaller differences. */
    private static final int DIFFERENCE_DIVISOR = 10;

    private final OwnershipContext context;
    private final Loop loop;
    private final PeriodicTask rounds;
    private Map<String, Peer> peers = Map.of();

    /** Another proxy that accepts streams, and the time at which this proxy first saw it available. */
    private record Peer(String instanceId, long availableNanos) {}

    private record Candidate(OwnershipTable table, OwnedStream stream, boolean prefersPeer) {}

    CountBalancer(OwnershipContext context) {
        this.context = context;
        this.loop = context.loop();
        this.rounds = new PeriodicTask(loop, "balancing the number of streams", INTERVAL, this::balance);
    }

    void start() {
        rounds.start(INTERVAL);
    }

    void close() {
        rounds.close();
    }

    private Promise<Void> balance() {
        return context.placement()
                .states(context.tables()::state)
                .thenCompose(
                        states -> states.size() == 1 || states.get(0).draining() ? forgetPeers() : balance(states));
    }

    private Promise<Void> balance(List<ProxyState> all) {
        updatePeers(all);
        List<ProxyState> states = all.stream()
                .filter(state -> state.equals(all.get(0)) || peers.containsKey(state.address()))
                .toList();
        return states.stream()
                .skip(1)
                .min(Comparator.comparingInt(ProxyState::streams))
                .map(emptiest -> move(surplus(states, emptiest), states.get(0).address(), emptiest.address()))
                .orElseGet(() -> loop.completed(null));
    }

    private Promise<Void> forgetPeers() {
        peers = Map.of();
        return loop.completed(null);
    }

    private void updatePeers(List<ProxyState> states) {
        Map<String, Peer> next = new TreeMap<>();
        for (ProxyState state : states.subList(1, states.size())) {
            Registration latest = context.registered().all().stream()
                    .filter(each -> each.address().equals(state.address()))
                    .max(Comparator.comparingLong(Registration::createdMillis))
                    .orElse(null);
            Peer known = peers.get(state.address());
            if (!state.draining() && latest != null && !latest.onProbation()) {
                next.put(
                        state.address(),
                        known != null && known.instanceId().equals(latest.instanceId())
                                ? known
                                : new Peer(latest.instanceId(), loop.clock().nanos()));
            }
        }
        peers = next;
    }

    /**
     * Returns how many streams this proxy should give to {@code emptiest}. The proxies above the mean decide
     * independently, so each covers only its share of what {@code emptiest} lacks.
     *
     * @param states the states of all proxies, this one first
     */
    static int surplus(List<ProxyState> states, ProxyState emptiest) {
        List<Integer> counts = states.stream()
                .filter(state -> !state.draining())
                .map(ProxyState::streams)
                .toList();
        double mean = counts.stream().mapToInt(count -> count).average().orElse(0);
        int own = states.get(0).streams();
        if (own <= mean || own - emptiest.streams() < Math.max(DIFFERENCE_MIN, mean / DIFFERENCE_DIVISOR)) {
            return 0;
        }
        double allSurplus =
                counts.stream().mapToDouble(count -> Math.max(0, count - mean)).sum();
        return (int) Math.round((mean - emptiest.streams()) * (own - mean) / allSurplus);
    }

    private Promise<Void> move(int count, String self, String to) {
        if (count == 0) {
            return loop.completed(null);
        }
        long availableNanos = Objects.requireNonNull(peers.get(to)).availableNanos();
        List<String> both = List.of(self, to);
        return context.tables()
                .collect(table -> table.owned().stream()
                        .filter(stream -> stream.acquiredNanos - availableNanos < 0)
                        .map(stream -> new Candidate(
                                table,
                                stream,
                                ProxyRanking.sorted(stream.name, both).get(0).equals(to)))
                        .toList())
                .thenCompose(candidates -> {
                    List<Candidate> chosen = candidates.stream()
                            .sorted(Comparator.comparing(candidate -> !candidate.prefersPeer()))
                            .limit(count)
                            .toList();
                    if (!chosen.isEmpty()) {
                        LOG.info(
                                "this proxy has more streams than the others; moving up to {} to {}",
                                chosen.size(),
                                to);
                    }
                    return Async.forEachWhile(
                            loop,
                            chosen,
                            StreamTransfers.parallelism(chosen.size()),
                            () -> !rounds.isClosed()
                                    && context.placement().others().contains(to),
                            each -> Async.on(
                                    each.table().loop(), () -> each.table().rebalance(each.stream(), to)));
                })
                .recover(StreamException.Unavailable.class, outage -> {
                    LOG.info("the remaining streams stay until the metadata store responds: {}", outage.getMessage());
                    return null;
                });
    }
}
