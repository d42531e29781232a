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

/** Evens out what proxies have to do: one that has much more than the others hands them a stream now and then. Belongs to the loop. */
final class Balancer {
    private static final Logger LOG = LoggerFactory.getLogger(Balancer.class);
    private static final Duration FIRST = Duration.ofSeconds(5);
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final Duration STAY = Duration.ofMinutes(10); // so that no stream goes to and fro
    private static final double MUCH = 1.25; // times the mean
    private static final long WORTH_IT = 1 << 20; // bytes a second

    private final OwnershipTable table;
    private final Placement placement;
    private final StreamTransfers transfers;
    private final PeriodicTask rounds;

    Balancer(OwnershipTable table, Placement placement, StreamTransfers transfers, Loop loop) {
        this.table = table;
        this.placement = placement;
        this.transfers = transfers;
        this.rounds = new PeriodicTask(loop, "load balancing", INTERVAL, this::balance);
    }

    /**
     * What a stream of ours has to take.
     *
     * @param age how long it has been ours
     */
    record Load(String stream, long bytesPerSecond, Duration age) {}

    /** Which stream should go where. */
    record Move(String stream, String to) {}

    void start() {
        rounds.start(FIRST);
    }

    void close() {
        rounds.close();
    }

    private Promise<Void> balance() {
        List<Load> loads = table.measureLoad();
        return placement
                .states(table::state)
                .thenAccept(states -> choose(loads, states).ifPresent(this::move));
    }

    private void move(Move move) {
        LOG.info("this proxy has more to do than the others; stream {} goes to {}", move.stream(), move.to());
        transfers
                .give(move.stream(), move.to())
                .onComplete(
                        done -> {}, failure -> LOG.warn("stream {} stays: {}", move.stream(), failure.getMessage()));
    }

    /**
     * The largest stream that leaves the one who gets it with no more than us.
     *
     * @param states of all proxies, this one first
     */
    static Optional<Move> choose(List<Load> loads, List<ProxyState> states) {
        ProxyState self = states.get(0);
        List<ProxyState> others =
                states.stream().skip(1).filter(proxy -> !proxy.draining()).toList();
        double mean =
                states.stream().mapToLong(ProxyState::bytesPerSecond).average().orElse(0);
        if (others.isEmpty() || self.bytesPerSecond() < WORTH_IT || self.bytesPerSecond() < MUCH * mean) {
            return Optional.empty();
        }
        ProxyState idlest = others.stream()
                .min(Comparator.comparingLong(ProxyState::bytesPerSecond))
                .orElseThrow();
        long most = (self.bytesPerSecond() - idlest.bytesPerSecond()) / 2;
        long least = most / 10; // less makes no difference
        return loads.stream()
                .filter(load -> load.age().compareTo(STAY) >= 0
                        && load.bytesPerSecond() <= most
                        && load.bytesPerSecond() >= least)
                .max(Comparator.comparingLong(Load::bytesPerSecond))
                .map(load -> new Move(load.stream(), idlest.address()));
    }
}
