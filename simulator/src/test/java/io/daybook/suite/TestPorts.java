package io.daybook.suite;

import io.daybook.base.net.PortReservations;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Ports for servers that cannot listen on port 0, or that a test restarts at the same address. On Linux, the ports stay
 * reserved until the JVM exits, so that concurrent tests do not get them.
 */
public final class TestPorts {
    private static final PortReservations RESERVATIONS = new PortReservations();

    private TestPorts() {}

    public static int reserve() {
        return RESERVATIONS.reserve();
    }

    public static List<Integer> reserve(int count) {
        return IntStream.range(0, count).mapToObj(i -> reserve()).toList();
    }

    /** Reserves ten ports that differ only in their last digit, and returns their other digits. */
    public static int reservePrefix() {
        while (true) {
            // Below the ephemeral ports, from which other JVMs reserve.
            int prefix = ThreadLocalRandom.current().nextInt(1_000, 3_000);
            if (IntStream.range(10 * prefix, 10 * prefix + 10)
                    .allMatch(port -> RESERVATIONS.reserveIfFree(port) == port)) {
                return prefix;
            }
        }
    }
}
