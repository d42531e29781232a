package io.daybook.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Injects node, network and metadata faults at random times until it is stopped.
 *
 * <p>The seed determines the kinds of fault in a run, their frequency and their duration. At most {@code downMax} nodes
 * are down at the same time.
 */
public final class SimChaos {
    private final SimWorld world;
    private final SimRandom random;
    // Draws the parameters of one fault. It is reseeded for each fault.
    private final SimRandom details = new SimRandom(0);
    private final List<SimNode> victims;
    private final int downMax;
    private final List<Kind> kinds = new ArrayList<>();
    // The typical interval between two faults.
    private final long intervalNanos;
    private boolean stopped;

    private enum Kind {
        CRASH,
        KILL,
        PAUSE,
        CUT,
        ISOLATE,
        RESET,
        HALF_OPEN,
        METADATA_CUT,
        METADATA_OUTAGE,
        SESSION_EXPIRY
    }

    private SimChaos(SimWorld world, List<SimNode> victims, int downMax) {
        this.world = world;
        this.random = world.random("chaos driver");
        this.victims = List.copyOf(victims);
        this.downMax = downMax;
        this.intervalNanos = random.magnitude(10_000_000L, 5_000_000_000L);
        for (Kind kind : Kind.values()) {
            if (random.flip()) {
                kinds.add(kind);
            }
        }
    }

    /**
     * Starts injecting faults. A node that is killed or crashed restarts later, and runs its {@link SimNode#program}.
     */
    public static SimChaos start(SimWorld world, List<SimNode> victims, int downMax) {
        SimChaos chaos = new SimChaos(world, victims, downMax);
        if (!chaos.kinds.isEmpty() && !chaos.victims.isEmpty()) {
            chaos.scheduleNextFault();
        }
        return chaos;
    }

    /** Stops injecting new faults. {@link SimWorld#heal} ends the faults that are still active. */
    public void stop() {
        stopped = true;
    }

    /** Describes the interval and the kinds of fault of this run. */
    @Override
    public String toString() {
        return "a fault every %s: %s".formatted(Duration.ofNanos(intervalNanos), kinds);
    }

    private void scheduleNextFault() {
        world.after(random.magnitude(Math.max(1, intervalNanos / 20), intervalNanos * 2), true, () -> {
            if (!stopped) {
                injectFault(kinds.get(random.below(kinds.size())), victim());
                scheduleNextFault();
            }
        });
    }

    private void injectFault(Kind kind, SimNode node) {
        SimNode other = victim();
        details.reseed(random.nextLong());
        if (!world.happens("strike")) {
            return;
        }
        world.note(node.name(), "chaos", kind.ordinal(), 0);
        switch (kind) {
            case CRASH -> stopAndRestart(node, node::crash);
            case KILL -> stopAndRestart(node, node::kill);
            case PAUSE -> node.pause(Duration.ofNanos(duration()));
            case CUT -> {
                if (node != other) {
                    cut(node.name(), other.name());
                }
            }
            case ISOLATE ->
                victims.forEach(each -> {
                    if (each != node) {
                        cut(node.name(), each.name());
                        cut(each.name(), node.name());
                    }
                });
            case RESET -> world.network().reset(node.name(), other.name());
            case HALF_OPEN -> world.network().halfOpen(node.name(), other.name());
            case METADATA_CUT -> {
                if (details.flip()) {
                    cut(node.name(), SimWorld.METADATA);
                } else {
                    cut(SimWorld.METADATA, node.name());
                }
            }
            case METADATA_OUTAGE -> {
                world.metadata().outage(true);
                later(() -> world.metadata().outage(false));
            }
            case SESSION_EXPIRY -> world.metadata().expireSession(node.name());
        }
    }

    private void stopAndRestart(SimNode node, Runnable stopAction) {
        long down = victims.stream().filter(each -> !each.alive()).count();
        if (!node.alive() || down >= downMax) {
            return;
        }
        stopAction.run();
        later(() -> {
            if (!node.alive()) {
                node.restart();
            }
        });
    }

    private void cut(String from, String to) {
        world.network().cut(from, to);
        later(() -> world.network().heal(from, to));
    }

    private void later(Runnable end) {
        world.after(duration(), true, end);
    }

    private long duration() {
        return details.magnitude(1_000_000L, 20_000_000_000L);
    }

    private SimNode victim() {
        return victims.get(random.below(victims.size()));
    }
}
