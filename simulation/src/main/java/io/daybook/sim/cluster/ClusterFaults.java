package io.daybook.sim.cluster;

import io.daybook.sim.SimFaults;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Injects faults into servers, clocks and the network. At most one bookie per run loses data, because an ack quorum of
 * two tolerates only one loss. Likewise, at most one clock per run is wrong.
 */
final class ClusterFaults {
    private static final long SECOND = 1_000_000_000L;
    private static final int FAULT_KINDS = 10;
    private static final int TRANSIENT_FAULT_KINDS = 7;

    private final SimCluster cluster;
    private final SimWorld world;
    private final SimRandom random;
    private final Consumer<Duration> wrongClock;
    private Duration totalSkew = Duration.ZERO;
    private @Nullable ClusterBookie victim;
    private @Nullable BookieDrain drain;

    ClusterFaults(SimCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.random = world.random("cluster faults");
        this.wrongClock = switch (random.below(6)) {
            case 0 -> world.metadata()::stepClock;
            case 1 -> world.node("operator").clock()::step;
            case 2 -> cluster.bookies().get(0).node().clock()::step;
            default ->
                cluster.proxies()
                        .get(random.below(cluster.proxies().size()))
                        .node()
                        .clock()::step;
        };
    }

    /** Returns the bookie that has lost its data, if any. */
    @Nullable
    ClusterBookie victim() {
        return victim;
    }

    /** Returns the drain that has been started, if any. */
    @Nullable
    BookieDrain drain() {
        return drain;
    }

    /** Enables a random subset of the faults that affect single requests. */
    void startBackgroundFaults() {
        SimFaults faults = world.faults();
        faults.connectionBreak = rate(2_000);
        faults.frameDelay = rate(50_000);
        faults.diskDelay = rate(20_000);
        faults.metaLostReply = rate(50_000);
        faults.metaUnavailable = rate(20_000);
        faults.metaStaleRead = rate(500_000);
        faults.metaLateWatch = rate(200_000);
    }

    private int rate(int max) {
        return random.flip() ? 0 : (int) random.magnitude(max / 100, max);
    }

    /** Injects one random fault. */
    void injectFault() {
        injectFault(FAULT_KINDS);
    }

    /** Injects a fault after which every bookie returns with its data. */
    void injectTransientFault() {
        injectFault(TRANSIENT_FAULT_KINDS);
    }

    private void injectFault(int kinds) {
        ClusterBookie bookie =
                cluster.bookies().get(random.below(cluster.bookies().size()));
        ClusterProxy proxy =
                cluster.proxies().get(random.below(cluster.proxies().size()));
        ClusterBookie target = random.flip() ? auditor().orElse(bookie) : bookie;
        SimNode server = random.flip() ? target.node() : proxy.node();
        long nanos = random.magnitude(SECOND / 10, 60 * SECOND);
        Duration skew = Duration.ofMinutes(random.magnitude(10, 1_000_000)).multipliedBy(random.flip() ? 1 : -1);
        int kind = random.below(kinds);
        if (!world.happens("strike")) {
            return;
        }
        world.note("faults", "strike", kind, nanos);
        switch (kind) {
            case 0 -> stop(server, server::kill, nanos);
            case 1 -> stop(server, server::crash, nanos);
            case 2 -> server.pause(Duration.ofNanos(nanos / 3));
            case 3 -> {
                world.metadata().expireSession(server.name());
                proxy.evict();
            }
            case 4, 5, 6 -> stepClock(skew);
            case 7, 8 -> destroy(target, nanos);
            default -> startDrain(bookie);
        }
    }

    /** Ends all faults: servers restart unless they were removed, and the wrong clock is corrected. */
    void end() {
        stepClock(totalSkew.negated());
        cluster.archive().heal();
        world.heal();
    }

    private void stepClock(Duration by) {
        wrongClock.accept(by);
        totalSkew = totalSkew.plus(by);
    }

    private void stop(SimNode node, Runnable stopAction, long nanos) {
        stopAction.run();
        world.later(nanos, () -> {
            if (!node.alive()) {
                node.restart();
            }
        });
    }

    private void destroy(ClusterBookie candidate, long nanos) {
        ClusterBookie bookie = victim == null ? candidate : victim;
        victim = bookie;
        if (random.below(4) == 0) {
            bookie.retire();
        } else {
            stop(bookie.node(), bookie::wipe, nanos);
        }
    }

    private void startDrain(ClusterBookie bookie) {
        if (drain == null) {
            drain = new BookieDrain(cluster, bookie, () -> world.later(0, bookie::retire));
        }
    }

    /** Returns the current auditor, which is the bookie that owns the oldest election node. */
    private Optional<ClusterBookie> auditor() {
        String votes = cluster.layout().root() + "/underreplication/auditorelection";
        return world.metadata().children(votes).stream()
                .min(Comparator.naturalOrder())
                .map(vote -> world.metadata().node(votes + "/" + vote))
                .flatMap(vote -> cluster.bookies().stream()
                        .filter(bookie -> bookie.node().alive()
                                && bookie.node().metaStore().sessionId() == vote.ephemeralOwner())
                        .findFirst());
    }
}
