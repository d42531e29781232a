package io.daybook.sim;

/**
 * The rates of random faults, in occurrences per million opportunities. All rates are 0 by default.
 *
 * <p>Each run in a {@link SimWorld#exploring} world draws new rates, and turns about half of the faults off (swarm
 * testing: Groce et al., ISSTA 2012). If a fault occurred in every run, it would hide the bugs that appear only in its
 * absence.
 */
public final class SimFaults {
    /** A connection breaks. The rate is per frame sent. */
    public int connectionBreak;
    /** Only one end notices that a connection broke. The rate is per broken connection. */
    public int halfOpen;
    /** A frame is delayed by a factor of up to 100. */
    public int frameDelay;
    /** A loop stalls for up to 10 ms, as in a garbage collection pause or a preemption. */
    public int loopStall;
    /** A disk operation is delayed by a factor of up to 1000. */
    public int diskDelay;
    /** A write stores only part of its data, and fails. */
    public int diskShortWrite;
    /** A write fails because the disk is full. */
    public int diskFull;
    /** A read fails. */
    public int diskReadError;
    /** A sync fails. The unsynced data never becomes durable, although reads still return it. */
    public int diskSyncError;
    /** The response to a metadata write is lost. The write may or may not have been applied. */
    public int metaLostReply;
    /** A metadata request is not delivered. */
    public int metaUnavailable;
    /** A non-linearizable metadata read returns stale data. */
    public int metaStaleRead;
    /** A watch notification is delayed by seconds. */
    public int metaLateWatch;
    /** A watch notification is delivered twice. */
    public int metaDoubleWatch;
    /** A metadata session expires. The rate is per request. */
    public int metaExpiry;
    /** Has no effect. It is still drawn, because removing the draw would change the schedule of every recorded seed. */
    public int rareDecision;

    /** Returns rates that inject no faults. */
    public static SimFaults none() {
        return new SimFaults();
    }

    /** Draws random rates. Disk operations can fail only if {@code diskFaults} is true. */
    static SimFaults drawn(SimRandom random, boolean diskFaults) {
        SimFaults faults = new SimFaults();
        faults.connectionBreak = rate(random, 20_000);
        faults.halfOpen = rate(random, 500_000);
        faults.frameDelay = rate(random, 100_000);
        faults.loopStall = rate(random, 20_000);
        faults.diskDelay = rate(random, 50_000);
        faults.metaLostReply = rate(random, 200_000);
        faults.metaUnavailable = rate(random, 100_000);
        faults.metaStaleRead = rate(random, 500_000);
        faults.metaLateWatch = rate(random, 200_000);
        faults.metaDoubleWatch = rate(random, 200_000);
        faults.metaExpiry = rate(random, 20_000);
        faults.rareDecision = rate(random, 500_000);
        if (diskFaults) {
            faults.diskShortWrite = rate(random, 5_000);
            faults.diskFull = rate(random, 5_000);
            faults.diskReadError = rate(random, 10_000);
            faults.diskSyncError = rate(random, 5_000);
        }
        return faults;
    }

    private static int rate(SimRandom random, int max) {
        return random.flip() ? 0 : (int) random.magnitude(Math.max(1, max / 1000), max);
    }

    SimFaults copy() {
        SimFaults copy = new SimFaults();
        copy.connectionBreak = connectionBreak;
        copy.halfOpen = halfOpen;
        copy.frameDelay = frameDelay;
        copy.loopStall = loopStall;
        copy.diskDelay = diskDelay;
        copy.diskShortWrite = diskShortWrite;
        copy.diskFull = diskFull;
        copy.diskReadError = diskReadError;
        copy.diskSyncError = diskSyncError;
        copy.metaLostReply = metaLostReply;
        copy.metaUnavailable = metaUnavailable;
        copy.metaStaleRead = metaStaleRead;
        copy.metaLateWatch = metaLateWatch;
        copy.metaDoubleWatch = metaDoubleWatch;
        copy.metaExpiry = metaExpiry;
        copy.rareDecision = rareDecision;
        return copy;
    }

    /** Sets every rate to 0. */
    void clear() {
        connectionBreak = 0;
        halfOpen = 0;
        frameDelay = 0;
        loopStall = 0;
        diskDelay = 0;
        diskShortWrite = 0;
        diskFull = 0;
        diskReadError = 0;
        diskSyncError = 0;
        metaLostReply = 0;
        metaUnavailable = 0;
        metaStaleRead = 0;
        metaLateWatch = 0;
        metaDoubleWatch = 0;
        metaExpiry = 0;
        rareDecision = 0;
    }

    @Override
    public String toString() {
        return ("break=%d half-open=%d frame-delay=%d stall=%d disk-delay=%d short-write=%d full=%d read-error=%d sync-error=%d"
                        + " lost-reply=%d unavailable=%d stale=%d late-watch=%d double-watch=%d expiry=%d rare=%d")
                .formatted(
                        connectionBreak,
                        halfOpen,
                        frameDelay,
                        loopStall,
                        diskDelay,
                        diskShortWrite,
                        diskFull,
                        diskReadError,
                        diskSyncError,
                        metaLostReply,
                        metaUnavailable,
                        metaStaleRead,
                        metaLateWatch,
                        metaDoubleWatch,
                        metaExpiry,
                        rareDecision);
    }
}
