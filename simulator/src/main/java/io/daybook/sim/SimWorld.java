package io.daybook.sim;

import io.daybook.base.exec.Bugs;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster that runs in one thread on virtual time: nodes, network, disks and the metadata service. One seed
 * determines the order of all events and all faults.
 *
 * <p>{@code new SimWorld(seed)} varies delays and event order, but injects no faults unless the test requests them.
 * {@link #exploring} also draws a {@link SimMode} and the {@link SimFaults} rates from the seed. The same seed and the
 * same calls give the same {@link #traceHash}.
 *
 * <p>If an exception escapes from a task or an invariant is violated, the method that runs the simulation throws a
 * {@link SimFailure}. The same holds for an exception that is caught but {@linkplain Bugs indicates a bug}, unless the test {@linkplain #tolerate tolerates} it.
 */
public final class SimWorld {
    /** The host name of the metadata service in the simulated network. */
    public static final String METADATA = "metadata";

    // The timeout of await, in virtual time.
    private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(30);
    private static final int LAG_NANOS = 4_000;

    private final long seed;
    private final SimMode mode;
    private final SimFaults faults;
    private final boolean exploring;
    private final SimRandom schedule;
    // Draws the parameters of faults. It is separate from the "schedule" generator, so that adding or removing a fault
    // does not change the random numbers used for scheduling.
    private final SimRandom chaos;
    // One generator per kind of fault, so that one kind does not shift the draws of another.
    private final SimRandom[] faultRandoms = new SimRandom[SimFault.values().length];
    private final SimDecisions decisions = new SimDecisions();
    private final SimQueue queue = new SimQueue();
    private final SimTrace trace = new SimTrace();
    private final Map<String, SimNode> nodes = new LinkedHashMap<>();

    private final List<Observer> observers = new ArrayList<>();
    private final List<Predicate<Throwable>> tolerated = new ArrayList<>();
    private final SimNetwork network;
    private final SimMetadata metadata;

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false, true);

    private long now;
    private long steps;
    private long nextPriorityChange;
    private @Nullable SimLoop current;
    private @Nullable Object plan;
    // The fault rates before heal() cleared them, for the failure report.
    private @Nullable SimFaults faultsBeforeHeal;
    private @Nullable SimFailure failure;

    /** Creates a world that injects no random faults. */
    public SimWorld(long seed) {
        this(seed, SimMode.UNIFORM, SimFaults.none(), false);
    }

    public SimWorld(long seed, SimMode mode, SimFaults faults) {
        this(seed, mode, faults, true);
    }

    private SimWorld(long seed, SimMode mode, SimFaults faults, boolean exploring) {
        this.seed = seed;
        this.mode = mode;
        this.faults = faults;
        this.exploring = exploring;
        SimRandom root = new SimRandom(seed);
        this.schedule = root.split("schedule");
        this.chaos = root.split("chaos");
        for (SimFault fault : SimFault.values()) {
            faultRandoms[fault.ordinal()] = root.split(fault.stream);
        }
        this.network = new SimNetwork(this);
        this.metadata = new SimMetadata(this);
        this.nextPriorityChange = schedule.between(50, 2_000);
    }

    /**
     * Creates a world whose mode and fault rates are drawn from the seed. Disk operations can fail only if
     * {@code diskFaults} is true.
     */
    public static SimWorld exploring(long seed, boolean diskFaults) {
        SimRandom swarm = new SimRandom(seed).split("swarm");
        SimMode mode = SimMode.values()[swarm.below(SimMode.values().length)];
        return new SimWorld(seed, mode, SimFaults.drawn(swarm, diskFaults), true);
    }

    public long seed() {
        return seed;
    }

    public SimMode mode() {
        return mode;
    }

    /** Returns the rates of random faults. The caller may change them at any time. */
    public SimFaults faults() {
        return faults;
    }

    /** Returns the node with this name, which is also its host name. The node is created and started on first use. */
    public SimNode node(String name) {
        SimNode node = nodes.get(name);
        if (node == null) {
            node = new SimNode(this, name, nodes.size());
            nodes.put(name, node);
        }
        return node;
    }

    /** Returns all nodes, in creation order. */
    public Collection<SimNode> nodes() {
        return List.copyOf(nodes.values());
    }

    /** Returns the network between the nodes. */
    public SimNetwork network() {
        return network;
    }

    /** Returns the metadata service that all nodes share. */
    public SimMetadata metadata() {
        return metadata;
    }

    /** Returns the virtual time since the start of the simulation, in nanoseconds. */
    public long now() {
        return now;
    }

    /** Returns a new random number generator that depends only on the seed and {@code purpose}. */
    public SimRandom random(String purpose) {
        return new SimRandom(seed).split(purpose);
    }

    // ---- running

    /** Runs the next event. Returns false if there is none. */
    public boolean step() {
        throwIfFailed();
        SimEvent event = queue.first();
        if (event == null) {
            return false;
        }
        queue.remove(event);
        now = event.at;
        steps++;
        if (mode == SimMode.PRIORITY && steps == nextPriorityChange) {
            nextPriorityChange += schedule.between(50, 5_000);
            nodes.values().forEach(node -> {
                if (schedule.flip()) {
                    node.redrawLags();
                }
            });
        }
        event.fire();
        if (!observers.isEmpty()) {
            observe();
        }
        throwIfFailed();
        return true;
    }

    /**
     * Runs until no task, message or disk operation is pending and only timers remain. Timers that become due in the
     * meantime fire. Fails after 10 million events.
     */
    public void runUntilIdle() {
        throwIfFailed();
        long limit = steps + 10_000_000;
        while (queue.foreground() > 0) {
            step();
            if (steps > limit) {
                throw failed("the world is still busy after 10 million events", null);
            }
        }
    }

    /** Runs all events, including timers, for the given virtual time. */
    public void runFor(Duration time) {
        throwIfFailed();
        long end = now + time.toNanos();
        for (SimEvent next = queue.first(); next != null && next.at <= end; next = queue.first()) {
            step();
        }
        now = end;
    }

    /**
     * Schedules {@code step} to run after {@code nanos} of virtual time, outside of any node. Scenarios use this to
     * inject faults.
     */
    public void later(long nanos, Runnable step) {
        after(nanos, true, step);
    }

    /**
     * Runs all events, including timers, until {@code condition} holds. Returns false if {@code limit} of virtual time
     * passes first, or if no event is left.
     */
    public boolean runUntil(BooleanSupplier condition, Duration limit) {
        long end = now + limit.toNanos();
        while (!condition.getAsBoolean()) {
            SimEvent next = queue.first();
            if (next == null || next.at > end) {
                throwIfFailed();
                return false;
            }
            step();
        }
        throwIfFailed();
        return true;
    }

    /**
     * Runs all events, including timers, until {@code stage} completes. Returns its value, or throws its unwrapped
     * failure. Fails after 30 minutes of virtual time.
     */
    public <T> T await(CompletionStage<T> stage) {
        AtomicReference<Outcome<T>> outcome = new AtomicReference<>();
        stage.whenComplete((value, thrown) -> outcome.set(new Outcome<>(value, thrown)));
        if (!runUntil(() -> outcome.get() != null, AWAIT_TIMEOUT)) {
            throw failed(
                    "waited for a future that did not complete within " + AWAIT_TIMEOUT + " of virtual time", null);
        }
        Outcome<T> completed = Objects.requireNonNull(outcome.get());
        Throwable thrown = completed.thrown;
        while (thrown instanceof CompletionException && thrown.getCause() != null) {
            thrown = thrown.getCause();
        }
        if (thrown != null) {
            SimWorld.<RuntimeException>throwAsIs(thrown);
        }
        return completed.value;
    }

    /**
     * Ends all faults: clears the fault rates, restores all links and disks, ends pauses, and restarts the nodes that
     * are down.
     */
    public void heal() {
        note("world", "heal", 0, 0);
        faultsBeforeHeal = faults.copy();
        faults.clear();
        network.healAll();
        metadata.heal();
        for (SimNode node : nodes()) {
            node.heal();
        }
    }

    // ---- observing

    /** A check that runs after each event. */
    public interface Observer {
        void afterEvent(SimWorld world);
    }

    /** Calls {@code observer} after each event. An exception from the observer fails the run. */
    public void observe(Observer observer) {
        observers.add(observer);
    }

    /** Returns a hash of all events so far. Identical runs have the same hash. */
    public long traceHash() {
        return trace.hash();
    }

    /**
     * Returns the allocator of network frames. Pass it to the code under test to detect leaks with {@link #heldBytes}.
     */
    public ByteBufAllocator allocator() {
        return allocator;
    }

    /**
     * Returns the unreleased bytes of {@link #allocator}. After a run without crashes, any value other than 0 is a
     * leak.
     */
    public long heldBytes() {
        return allocator.metric().usedHeapMemory() + allocator.metric().usedDirectMemory();
    }

    /** Returns the number of traced events. */
    public long events() {
        return trace.events();
    }

    /** Returns the last {@code n} buffered events of each actor, oldest first. */
    public List<String> lastEvents(int n) {
        return trace.last(n);
    }

    /**
     * Adds an event to the trace. {@code actor} and {@code action} must be constants, because they are part of the
     * trace hash.
     */
    public void note(String actor, String action, long first, long second) {
        trace.add(now, actor, action, first, second);
    }

    /** Fails the run. This also works inside a task: the method that runs the simulation throws the failure. */
    public void fail(String message, @Nullable Throwable cause) {
        if (failure == null) {
            failure = failed(message, cause);
        }
    }

    /**
     * Lets the run continue after caught exceptions that the test provokes on purpose. An exception that escapes from a
     * task still fails the run.
     */
    public void tolerate(Predicate<Throwable> provoked) {
        tolerated.add(provoked);
    }

    /**
     * Wraps a scenario's callback for {@link CompletionStage#whenComplete}, which would swallow its exceptions. The run
     * fails if the callback throws, or receives a failure that indicates a bug.
     */
    public <T> BiConsumer<T, Throwable> checked(BiConsumer<T, Throwable> callback) {
        return (value, received) -> {
            checkForBug(received);
            try {
                callback.accept(value, received);
            } catch (RuntimeException | Error thrown) {
                fail("a callback of the scenario failed", thrown);
            }
        };
    }

    /** Fails the run if {@code received}, the failure of a client's operation, indicates a bug. */
    public void checkForBug(@Nullable Throwable received) {
        Throwable bug = Bugs.find(received);
        if (bug != null) {
            reportBug("a client", bug);
        }
    }

    /** Records the scenario's random parameters, which are printed if the run fails. */
    public void plan(Object plan) {
        this.plan = plan;
    }

    /**
     * Returns whether a fault that the scenario has drawn may take effect. When a failed run is shrunk, most faults are
     * suppressed.
     *
     * <p>Draw all parameters of the fault before this call, or from a separate generator. Otherwise, suppressing the
     * fault would change the random numbers of all later draws.
     *
     * @param stream the name of this kind of decision: a constant that consists of letters and hyphens
     */
    public boolean happens(String stream) {
        return decisions.happens(stream);
    }

    // ---- for the simulated components

    /** Handles every unexpected exception that the simulated code has caught. */
    void reportBug(String actor, Throwable bug) {
        if (tolerated.stream().noneMatch(provoked -> provoked.test(bug))) {
            fail(actor + " caught an unexpected exception", bug);
        }
    }

    void throwIfFailed() {
        if (failure != null) {
            throw failure;
        }
    }

    /** Enlarges the trace buffer from 256 to 65,536 events, unless an event has already been traced. */
    void enlargeTrace() {
        if (trace.events() == 0) {
            trace.enlarge();
        }
    }

    SimDecisions decisions() {
        return decisions;
    }

    /** Describes the mode, the fault rates and the scenario's plan. */
    String options() {
        return "mode %s, faults %s%s"
                .formatted(mode, faultsBeforeHeal == null ? faults : faultsBeforeHeal, plan == null ? "" : ", " + plan);
    }

    /**
     * Returns true with a probability of {@code rate} per million. The caller draws the fault's parameters from
     * {@link #chaos}.
     */
    boolean injects(SimFault fault, int rate) {
        if (rate <= 0) {
            return false;
        }
        long draw = faultRandoms[fault.ordinal()].nextLong();
        if (((draw >>> 32) * 1_000_000) >>> 32 >= rate) {
            return false;
        }
        chaos.reseed(draw);
        return decisions.happens(fault.stream);
    }

    SimRandom schedule() {
        return schedule;
    }

    SimRandom chaos() {
        return chaos;
    }

    boolean isExploring() {
        return exploring;
    }

    @Nullable
    SimLoop current() {
        return current;
    }

    void enterLoop(SimLoop loop) {
        current = loop;
    }

    void leaveLoop() {
        current = null;
    }

    /** Schedules {@code event} to run after {@code delay} nanoseconds. */
    void add(SimEvent event, long delay) {
        event.at = now + delay;
        event.tieBreaker = schedule.nextLong();
        queue.add(event);
    }

    /** Schedules {@code step} to run after {@code delay} nanoseconds, and returns the event. */
    SimEvent after(long delay, boolean background, Runnable step) {
        SimEvent event = new SimEvent() {
            @Override
            void fire() {
                step.run();
            }
        };
        event.background = background;
        add(event, delay);
        return event;
    }

    void remove(SimEvent event) {
        queue.remove(event);
    }

    /** Makes the timers of {@code node} fire {@code nanos} earlier. */
    void advanceTimers(SimNode node, long nanos) {
        List<SimLoop.SimTimer> timers = new ArrayList<>();
        for (SimEvent event : queue.all()) {
            if (event instanceof SimLoop.SimTimer timer && timer.node() == node) {
                timers.add(timer);
            }
        }
        timers.sort(Comparator.<SimEvent>comparingLong(timer -> timer.at).thenComparingLong(timer -> timer.tieBreaker));
        for (SimLoop.SimTimer timer : timers) {
            queue.remove(timer);
            add(timer, Math.max(0, timer.at - now - nanos));
        }
    }

    /** Draws the maximum delay before a pass of a loop, in nanoseconds. */
    long drawLag(SimNode node) {
        return switch (mode) {
            case UNIFORM -> LAG_NANOS;
            case SLOW_LINKS -> LAG_NANOS * node.slowness();
            case PRIORITY -> {
                long rank = schedule.magnitude(100, 20_000_000);
                yield happens("rank") ? rank : LAG_NANOS;
            }
        };
    }

    /**
     * Draws an extra delay for a loop pass, which simulates a garbage collection pause or a preemption. It is usually
     * 0.
     */
    long stall() {
        return injects(SimFault.LOOP_STALL, faults.loopStall) ? chaos.magnitude(10_000, 10_000_000) : 0;
    }

    private void observe() {
        try {
            for (int i = 0; i < observers.size(); i++) {
                observers.get(i).afterEvent(this);
            }
        } catch (RuntimeException | AssertionError broken) {
            fail("an observer found a violation", broken);
        }
    }

    private SimFailure failed(String message, @Nullable Throwable cause) {
        String where = "%s (at %,d ns of virtual time, mode %s, faults %s)".formatted(message, now, mode, faults);
        return cause == null ? new SimFailure(seed, where) : new SimFailure(seed, where + ": " + cause, cause);
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void throwAsIs(Throwable thrown) throws E {
        throw (E) thrown;
    }

    private record Outcome<T>(T value, @Nullable Throwable thrown) {}
}
