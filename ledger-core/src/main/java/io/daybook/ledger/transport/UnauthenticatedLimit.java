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
public final class UnauthenticatedLimit {
    private static final int TOTAL_MAX = 1_000;
    private static final int PER_SOURCE_MAX = 64;
    // New connections per second from one source.
    private static final int PER_SECOND_MAX = 200;
    private static final long SECOND_NANOS = 1_000_000_000;

    private final Clock clock;
    // Unauthenticated connections per source. This and the following fields are guarded by this object's lock.
    private final Map<String, Integer> open = new TreeMap<>();
    // Connections per source that were started in the current second.
    private final Map<String, Integer> startedThisSecond = new TreeMap<>();
    private long secondStartNanos;
    private int total;

    public UnauthenticatedLimit() {
        this(SystemClock.INSTANCE);
    }

    /** Creates a limit that measures its rate with {@code clock}. */
    public UnauthenticatedLimit(Clock clock) {
        this.clock = clock;
        this.secondStartNanos = clock.nanos();
    }

    /**
     * Counts a new connection from {@code address}. Returns false if that would exceed a limit. If it returns true, the
     * caller must call {@link #leave} exactly once.
     */
    public synchronized boolean enter(String address) {
        String source = source(address);
        int count = open.getOrDefault(source, 0);
        long now = clock.nanos();
        if (now - secondStartNanos >= SECOND_NANOS) {
            secondStartNanos = now;
            startedThisSecond.clear();
        }
        if (total >= TOTAL_MAX
                || count >= PER_SOURCE_MAX
                || startedThisSecond.merge(source, 1, Integer::sum) > PER_SECOND_MAX) {
            return false;
        }
        open.put(source, count + 1);
        total++;
        return true;
    }

    /** Stops counting a connection, because its peer has authenticated or disconnected. */
    public synchronized void leave(String address) {
        total--;
        open.computeIfPresent(source(address), (source, count) -> count == 1 ? null : count - 1);
    }

    /** Returns the name under which an address is limited. One host can use all addresses of an IPv6 network. */
    public static String source(String address) {
        byte[] bytes = NetUtil.createByteArrayFromIpAddressString(address);
        return bytes == null || bytes.length == 4 ? address : Arrays.toString(Arrays.copyOf(bytes, 8));
    }
}
