package io.daybook.testkit;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.BookieId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * One bookie of a {@link TestCluster}, which a test can stop, start and inject faults into. Faults can be combined, and
 * last until {@link #heal} or the end of the test.
 */
public final class TestBookie {
    private final EmbeddedBookies servers;
    private final int number;
    private final Faults faults;
    private final Registrations registrations;

    private boolean running = true;

    TestBookie(EmbeddedBookies servers, int number, Faults faults, Registrations registrations) {
        this.servers = servers;
        this.number = number;
        this.faults = faults;
        this.registrations = registrations;
    }

    /** Returns the id under which the bookie is registered. */
    public String name() {
        return id().value();
    }

    BookieId id() {
        return servers.id(number);
    }

    /** Returns whether the bookie is running. */
    public boolean running() {
        return running;
    }

    /**
     * Stops the bookie gracefully, if it is running.
     *
     * @return this bookie
     */
    public TestBookie stop() {
        if (running) {
            running = false;
            servers.stop(number);
        }
        return this;
    }

    /**
     * Stops the bookie as if its process had been killed: connections are reset, and nothing more is written to disk.
     *
     * @return this bookie
     */
    public TestBookie crash() {
        if (running) {
            running = false;
            servers.crash(number);
        }
        return this;
    }

    /**
     * Starts the bookie again with its existing data, if it is not running.
     *
     * @return this bookie
     */
    public TestBookie start() {
        if (!running) {
            servers.restart(number);
            running = true;
        }
        return this;
    }

    /**
     * Slows down the bookie's disks.
     *
     * @param extraDelay the delay that is added to each read and each sync
     * @return this bookie
     */
    public TestBookie slowDisk(Duration extraDelay) {
        faults.setDiskDelay(extraDelay);
        return this;
    }

    /**
     * Makes the bookie's disks report no free space, and waits until the bookie is read-only. It then rejects new
     * entries, but still serves reads.
     *
     * @return this bookie
     */
    public TestBookie fullDisk() {
        faults.diskFull(true);
        if (running) {
            registrations.awaitRegistered(id(), true);
        }
        return this;
    }

    /**
     * Closes the bookie's connections from clients, and each new one immediately. The bookie stays registered, because
     * it can still reach ZooKeeper.
     *
     * @return this bookie
     */
    public TestBookie cut() {
        faults.disconnected(true);
        return this;
    }

    /**
     * Removes all faults of the bookie, and starts it if it is not running.
     *
     * @return this bookie
     */
    public TestBookie heal() {
        boolean wasFull = faults.isFull();
        faults.clear();
        start();
        if (wasFull) {
            registrations.awaitRegistered(id(), false);
        }
        return this;
    }

    boolean hasFault() {
        return !running || !faults.descriptions().isEmpty();
    }

    /** Describes the state and the faults of the bookie. */
    @Override
    public String toString() {
        List<String> state = new ArrayList<>(faults.descriptions());
        state.add(0, running ? "up" : "stopped by the test");
        return "bookie %s (%s) %s".formatted(number, name(), String.join(", ", state));
    }
}
