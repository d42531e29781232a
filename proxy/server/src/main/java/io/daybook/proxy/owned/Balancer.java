package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.proxy.wire.ProxyState;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Balances the append load between proxies. Once a minute, a proxy whose load is well above the mean hands one stream
 * to the least loaded proxy.
 *
 * <p>Thread safety: the rounds run on the main loop. {@link #start} and {@link #close} may be called from any thread.
 */
final class Balancer {
    private static final Logger LOG = LoggerFactory.getLogger(Balancer.class);
    private static final Duration INITIAL_DELAY = Duration.ofSeconds(5);
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    // A stream is moved only after this proxy has owned it for this long, so that it does not move back and forth.
    private static final Duration OWNED_TIME_MIN = Duration.ofMinutes(10);
    // A proxy is overloaded if its load is at least this multiple of the mean.
    private static final double OVERLOAD_FACTOR = 1.25;
    // Below this load, a proxy never counts as overloaded.
    private static final long BYTES_PER_SECOND_MIN = 1 << 20;

    private final OwnershipTables tables;
    private final Placement placement;
    private final PeriodicTask rounds;

    Balancer(OwnershipTables tables, Placement placement, Loop loop) {
        this.tables = tables;
        this.placement = placement;
        this.rounds = new PeriodicTask(loop, "load balancing", INTERVAL, this::balance);
    }

    /**
     * The append rate of one stream of this proxy.
     *
     * @param age how long this proxy has owned the stream
     */
    record Load(String stream, long bytesPerSecond, Duration age) {}

    /** The decision to hand a stream to the proxy with the URL {@code to}. */
    record Move(String stream, String to) {}

    void start() {
        rounds.start(INITIAL_DELAY);
    }

    void close() {
        rounds.close();
    }

    private Promise<Void> balance() {
        return tables.collect(OwnershipTable::measureLoad)
                .thenCompose(loads -> placement
                        .states(tables::state)
                        .thenAccept(states -> choose(loads, states).ifPresent(this::move)));
    }

    private void move(Move move) {
        LOG.info("this proxy has more load than the others; moving stream {} to {}", move.stream(), move.to());
        tables.forEach(table -> {
            OwnedStream stream = table.get(move.stream());
            if (stream != null) {
                table.rebalance(stream, move.to())
                        .onComplete(
                                done -> {},
                                failure -> LOG.warn("cannot move stream {}: {}", move.stream(), failure.getMessage()));
            }
        });
    }

    /**
     * Chooses the busiest stream that can be moved. After the move, the receiving proxy must not have more load than
     * this proxy.
     *
     * @param states the states of all proxies, this one first
     */
    static Optional<Move> choose(List<Load> loads, List<ProxyState> states) {
        ProxyState self = states.get(0);
        List<ProxyState> others =
                states.stream().skip(1).filter(proxy -> !proxy.draining()).toList();
        double mean =
                states.stream().mapToLong(ProxyState::bytesPerSecond).average().orElse(0);
        if (others.isEmpty()
                || self.bytesPerSecond() < BYTES_PER_SECOND_MIN
                || self.bytesPerSecond() < OVERLOAD_FACTOR * mean) {
            return Optional.empty();
        }
        ProxyState leastLoaded = others.stream()
                .min(Comparator.comparingLong(ProxyState::bytesPerSecond))
                .orElseThrow();
        long rateMax = (self.bytesPerSecond() - leastLoaded.bytesPerSecond()) / 2;
        // Moving a smaller stream would make no noticeable difference.
        long rateMin = rateMax / 10;
        return loads.stream()
                .filter(load -> load.age().compareTo(OWNED_TIME_MIN) >= 0
                        && load.bytesPerSecond() <= rateMax
                        && load.bytesPerSecond() >= rateMin)
                .max(Comparator.comparingLong(Load::bytesPerSecond))
                .map(load -> new Move(load.stream(), leastLoaded.address()));
    }
}
