package io.daybook.sim;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Loops;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine that runs one process at a time. It provides the simulated implementations of all interfaces to
 * the outside world.
 *
 * <p>Loops, connections, listeners, the metadata session, the host and open files belong to the current process, and
 * end with {@link #crash} or {@link #kill}. Obtain new ones after {@link #restart}. The clock and the disk survive
 * restarts.
 */
public final class SimNode {
    private final SimWorld world;
    private final String name;
    private final int slowness;
    private final SimClock clock;
    private final SimRandom random;
    private final SimDisk disk;
    private final SimEntropy entropy;

    private final Map<String, SimLoop> loops = new LinkedHashMap<>();
    private SimProcess process;
    private SimHost host;
    private @Nullable SimTransport transport;
    private @Nullable SimMetaStore metaStore;
    private boolean poweredOff;
    private long pausedUntil;
    private @Nullable Exit lastExit;
    private @Nullable Consumer<SimNode> program;

    SimNode(SimWorld world, String name, int number) {
        this.world = world;
        this.name = name;
        this.random = world.random("node " + name);
        int slow = world.mode() == SimMode.SLOW_LINKS && random.below(6) == 0 ? (int) random.magnitude(10, 100) : 1;
        this.slowness = slow > 1 && world.happens("slow-node") ? slow : 1;
        this.clock = new SimClock(this, random.between(0, 1L << 40));
        if (world.isExploring()) {
            Duration step = Duration.ofMillis(random.between(-3_600_000, 3_600_000));
            long drift = random.between(-200, 200);
            if (world.happens("clock")) {
                clock.step(step);
                clock.drift(drift);
            }
        }
        this.entropy = new SimEntropy(random.split("entropy"));
        this.process = new SimProcess(this, 0);
        this.disk = new SimDisk(world, name, process, random.split("disk"));
        this.host = new SimHost(this, process, random.nextLong());
    }

    public String name() {
        return name;
    }

    public SimWorld world() {
        return world;
    }

    /** Returns the current process's loop with this name, and creates it on first use. */
    public SimLoop loop(String loop) {
        Check.state(process.alive(), "%s is down; restart it first", name);
        SimLoop found = loops.get(loop);
        if (found == null) {
            found = new SimLoop(world, this, process, name + "/" + loop);
            loops.put(loop, found);
        }
        return found;
    }

    /** Returns the loops named {@code prefix-0} to {@code prefix-(n-1)}. */
    public Loops loops(String prefix, int n) {
        List<SimLoop> all = new ArrayList<>();
        for (int i = 0; i < n; i++) {
            all.add(loop(prefix + "-" + i));
        }
        return new Loops(List.copyOf(all));
    }

    public SimClock clock() {
        return clock;
    }

    public SimEntropy entropy() {
        return entropy;
    }

    public SimDisk disk() {
        return disk;
    }

    public SimHost host() {
        return host;
    }

    /**
     * Returns the current process's transport, which accepts frames of up to 5 MiB. Accepted connections run on the
     * loop that listens.
     */
    public SimTransport transport() {
        Check.state(process.alive(), "%s is down; restart it first", name);
        if (transport == null) {
            transport = new SimTransport(world, this, process, SimTransport.FRAME_SIZE_MAX, null);
        }
        return transport;
    }

    /**
     * Creates an additional transport with its own frame size limit. Accepted connections run on {@code accepting}, or
     * on the loop that listens if that is null.
     */
    public SimTransport transport(int frameSizeMax, @Nullable Loops accepting) {
        Check.state(process.alive(), "%s is down; restart it first", name);
        return new SimTransport(world, this, process, frameSizeMax, accepting);
    }

    /** Returns the current process's metadata client, which has an open session. */
    public SimMetaStore metaStore() {
        Check.state(process.alive(), "%s is down; restart it first", name);
        if (metaStore == null) {
            metaStore = new SimMetaStore(world, this, process, random.split("meta " + process.number()));
        }
        return metaStore;
    }

    /** Returns whether the process is running. */
    public boolean alive() {
        return process.alive();
    }

    /** Returns the status and reason with which a process last exited voluntarily, or null if none has. */
    public @Nullable Exit lastExit() {
        return lastExit;
    }

    /** Sets the startup code that {@link #restart} runs in each new process. */
    public SimNode program(Consumer<SimNode> start) {
        program = start;
        return this;
    }

    /**
     * Simulates a power failure. A random part of the unsynced data is lost, and peers get no response until the
     * restart.
     */
    public void crash() {
        if (process.alive()) {
            world.note(name, "crash", 0, 0);
            poweredOff = true;
            die();
            disk.crash();
        }
    }

    /**
     * Kills the process, like {@code kill -9}. The operating system keeps the written data and resets the connections.
     */
    public void kill() {
        if (process.alive()) {
            world.note(name, "kill", 0, 0);
            die();
            disk.detach();
        }
    }

    /** Starts a new process after {@link #crash} or {@link #kill}, and runs the {@link #program} if one is set. */
    public SimNode restart() {
        Check.state(!process.alive(), "%s is running; crash or kill it first", name);
        poweredOff = false;
        process = new SimProcess(this, process.number() + 1);
        host = new SimHost(this, process, random.nextLong());
        disk.attach(process);
        world.note(name, "restart", process.number(), 0);
        world.network().nodeRestarted(this);
        if (program != null) {
            program.accept(this);
        }
        return this;
    }

    /** Pauses all loops, like a garbage collection pause or SIGSTOP. The clock, network and disk keep running. */
    public void pause(Duration time) {
        world.note(name, "pause", time.toNanos(), 0);
        pausedUntil = Math.max(pausedUntil, world.now() + time.toNanos());
    }

    @Override
    public String toString() {
        return name;
    }

    /** The exit status and reason of a process. */
    public record Exit(int status, String reason) {}

    void exited(int status, String reason) {
        world.note(name, "exit", status, 0);
        lastExit = new Exit(status, reason);
        kill();
    }

    void heal() {
        pausedUntil = world.now();
        disk.heal();
        if (!process.alive()) {
            restart();
        }
    }

    SimProcess process() {
        return process;
    }

    boolean poweredOff() {
        return poweredOff;
    }

    long pausedUntil() {
        return pausedUntil;
    }

    int slowness() {
        return slowness;
    }

    void redrawLags() {
        loops.values().forEach(SimLoop::redrawLag);
    }

    private void die() {
        process.end();
        loops.values().forEach(SimLoop::drop);
        loops.clear();
        world.network().nodeDied(this, poweredOff);
        if (metaStore != null) {
            metaStore.drop();
        }
        transport = null;
        metaStore = null;
    }
}
