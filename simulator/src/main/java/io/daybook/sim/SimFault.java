package io.daybook.sim;

/** The kinds of random fault. Each has a rate in {@link SimFaults} and its own random number generator. */
enum SimFault {
    CONNECTION_BREAK,
    HALF_OPEN,
    FRAME_DELAY,
    LOOP_STALL,
    DISK_DELAY,
    DISK_SHORT_WRITE,
    DISK_FULL,
    DISK_READ_ERROR,
    DISK_SYNC_ERROR,
    META_LOST_REPLY,
    META_UNAVAILABLE,
    META_STALE_READ,
    META_LATE_WATCH,
    META_DOUBLE_WATCH,
    META_EXPIRY;

    /** The name of this fault's decision stream in a {@link SimReplay}. */
    final String stream = name().toLowerCase(java.util.Locale.ROOT).replace('_', '-');
}
