package io.daybook.sim.stream;

import io.daybook.base.config.DataSize;
import io.daybook.sim.SimObjectStore;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.archive.ArchiveConfig;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The object store of a scenario, and its faults. */
public final class SimArchive {
    public static final String URI = "s3://simulated/archive";

    private static final Logger LOG = LoggerFactory.getLogger(SimArchive.class);
    private static final long SECOND = 1_000_000_000L;

    private final SimWorld sim;
    private final SimRandom random;
    private final SimObjectStore store;
    private final ArchiveConfig config;
    private final boolean damagesReads;
    private long faultAtRequest = Long.MAX_VALUE;

    public SimArchive(SimWorld sim) {
        this.sim = sim;
        this.random = sim.random("archive faults");
        this.store = new SimObjectStore(sim);
        this.config =
                ArchiveConfig.DEFAULT.withStores(store).withMemory(DataSize.kibibytes(random.magnitude(16, 8_192)));
        this.damagesReads = random.below(4) == 0;
        sim.observe(world -> {
            if (faultAtRequest != Long.MAX_VALUE && store.requests() >= faultAtRequest) {
                faultAtRequest = Long.MAX_VALUE;
                injectFault();
            }
        });
    }

    public SimObjectStore store() {
        return store;
    }

    public ArchiveConfig config() {
        return config;
    }

    /** Returns whether the faults of this run can make an intact object seem damaged. */
    public boolean damagesReads() {
        return damagesReads;
    }

    /** Returns an enabled policy, which usually evicts within a run. */
    public ArchivePolicy anyPolicy() {
        return switch (random.below(6)) {
            case 0 -> ArchivePolicy.ON;
            case 1 -> ArchivePolicy.ON.withKeepLocalSize(DataSize.kibibytes(random.magnitude(1, 64)));
            case 2 -> ArchivePolicy.ON.withKeepLocal(Duration.ofSeconds(random.between(1, 30)));
            case 3 -> ArchivePolicy.ON.withKeepLocal(Duration.ZERO).withExposureMax(Duration.ofSeconds(20));
            default -> ArchivePolicy.ON.withKeepLocal(Duration.ZERO);
        };
    }

    /** Replaces the current fault with a random one, which ends within a minute. */
    public void injectFault() {
        int kind = random.below(damagesReads ? 9 : 8);
        int rate = (int) random.magnitude(50_000, SimObjectStore.ALWAYS);
        long nanos = random.magnitude(SECOND, 60 * SECOND);
        Duration delay = Duration.ofNanos(random.magnitude(SECOND, 60 * SECOND));
        if (!sim.happens("store-fault")) {
            return;
        }
        sim.note("faults", "store", kind, nanos);
        LOG.debug("at {} ns, store fault {} starts for {} ns", sim.now(), kind, nanos);
        store.heal();
        switch (kind) {
            case 0 -> store.unavailable(true);
            case 1 -> store.denied(true);
            case 2 -> store.full(true);
            case 3 -> store.wrong(true);
            case 4 -> store.delay(delay.dividedBy(20));
            case 5 -> store.lostResponses(rate);
            case 6 -> store.latePuts(rate, delay);
            case 7 -> store.damagedPuts(rate);
            default -> store.damagedGets(rate);
        }
        sim.later(nanos, store::heal);
    }

    /** Injects a fault after the next few requests, so that it interrupts an operation. */
    public void injectFaultSoon() {
        faultAtRequest = store.requests() + random.between(1, 20);
    }

    public void heal() {
        faultAtRequest = Long.MAX_VALUE;
        store.heal();
    }
}
