package io.daybook.testkit;

import io.daybook.base.seam.Conn;
import io.daybook.bookie.server.BookieSeams;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The disk and network faults that are currently injected into one bookie. The test's thread sets them, and the
 * bookie's loops read them.
 */
final class Faults {
    private final Set<Conn> connections = ConcurrentHashMap.newKeySet();

    private volatile Duration diskDelay = Duration.ZERO;
    private volatile boolean diskFull;
    private volatile boolean disconnected;

    /** Wraps the transport and disk of {@code real} so that they apply these faults. */
    BookieSeams wrap(BookieSeams real) {
        return real.with(new FaultyTransport(real.transport(), this), new FaultyDisk(real.disk(), this));
    }

    void setDiskDelay(Duration delay) {
        diskDelay = delay;
    }

    Duration diskDelay() {
        return diskDelay;
    }

    void diskFull(boolean enabled) {
        diskFull = enabled;
    }

    boolean isFull() {
        return diskFull;
    }

    void disconnected(boolean enabled) {
        disconnected = enabled;
        if (enabled) {
            connections.forEach(Conn::close);
        }
    }

    /** Registers a new connection from a client, and closes it immediately if the network is cut. */
    void opened(Conn connection) {
        connections.add(connection);
        if (disconnected) {
            connection.close();
        }
    }

    void closed(Conn connection) {
        connections.remove(connection);
    }

    void clear() {
        diskDelay = Duration.ZERO;
        diskFull = false;
        disconnected = false;
    }

    /** Returns a description of each active fault. */
    List<String> descriptions() {
        List<String> active = new ArrayList<>();
        if (!diskDelay.isZero()) {
            active.add("its disk slower by " + diskDelay.toMillis() + " ms");
        }
        if (diskFull) {
            active.add("its disk full");
        }
        if (disconnected) {
            active.add("its connections cut");
        }
        return active;
    }
}
