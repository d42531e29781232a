package io.daybook.ledger.transport;

import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.netty.util.NetUtil;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/**
 * Limits the connections whose peers have not authenticated yet. There is a total limit, and a limit per source address
 * so that one machine cannot use up the total. The rate of new connections per address is also limited, because a TLS
 * handshake costs as much as thousands of appends. IPv6 addresses are grouped by their /64 prefix, because one machine
 * usually controls the whole prefix.
 *
 * <p>Thread safety: safe from any thread.
 */
public final class UnprovenLimit {
    private static final int MAX = 1_000;
    private static final int PER_SOURCE_MAX = 64;
    // New connections per second from one source.
    private static final int PER_SECOND_MAX = 200;
    private static final long SECOND_NANOS = 1_000_000_000;

    private final Clock clock;
    // Unauthenticated connections per source. This and the following fields are guarded by this object's lock.
    private final Map<String, Integer> open = new TreeMap<>();
    // Connections per source that were started in the current second.
    private final Map<String, Integer> begun = new TreeMap<>();
    private long secondBegan;
    private int all;

    public UnprovenLimit() {
        this(SystemClock.INSTANCE);
    }

    /** Creates a limit that measures its rate with {@code clock}. */
    public UnprovenLimit(Clock clock) {
        this.clock = clock;
        this.secondBegan = clock.nanos();
    }

    /**
     * Counts a new connection from {@code address}. Returns false if that would exceed a limit. After true, the caller
     * must call {@link #leave} exactly once.
     */
    public synchronized boolean enter(String address) {
        String source = source(address);
        int its = open.getOrDefault(source, 0);
        long now = clock.nanos();
        if (now - secondBegan >= SECOND_NANOS) {
            secondBegan = now;
            begun.clear();
        }
        if (all >= MAX || its >= PER_SOURCE_MAX || begun.merge(source, 1, Integer::sum) > PER_SECOND_MAX) {
            return false;
        }
        open.put(source, its + 1);
        all++;
        return true;
    }

    /** Stops counting a connection, because its peer has authenticated or disconnected. */
    public synchronized void leave(String address) {
        all--;
        open.computeIfPresent(source(address), (source, its) -> its == 1 ? null : its - 1);
    }

    private static String source(String address) {
        byte[] bytes = NetUtil.createByteArrayFromIpAddressString(address);
        return bytes == null || bytes.length == 4 ? address : Arrays.toString(Arrays.copyOf(bytes, 8));
    }
}
