package io.daybook.bookie.server;

import io.daybook.base.seam.Host;

/**
 * Divides the file descriptors that a bookie may use.
 *
 * <p>A fixed number is reserved for the journal, flushes, the index and the event loops. Half of the rest, up to a
 * limit, keeps index files and entry logs open so that reads need not reopen them. The remainder is for connections,
 * including a margin for bursts of new ones ({@link io.daybook.ledger.transport.NettyTransport#burstMax}).
 *
 * @param index the maximum number of files that the index keeps open
 * @param entryLogs the maximum number of entry logs that each read loop keeps open
 * @param connections the maximum number of client connections
 */
public record OpenFiles(int index, int entryLogs, int connections) {
    // For locks, journal files, files being written, the index's own files, and the metadata store's session.
    private static final int ALWAYS = 28;
    private static final int LOOP = 3;
    private static final int KEPT_MAX = 512;
    private static final int CONNECTIONS_MIN = 4;
    private static final int CONNECTIONS_MAX = 10_000;

    /** Computes the shares of a bookie with the given number of event loops. */
    public static OpenFiles of(Host host, int loops) {
        long rest = Math.max(0, host.filesMax() - ALWAYS - (long) LOOP * loops);
        int kept = (int) Math.min(KEPT_MAX, rest / 2);
        // Leave room for a burst, which adds an eighth of the limit plus one.
        long connections = (rest - kept - 1) / 9 * 8;
        return new OpenFiles(kept / 2, Math.max(1, kept / 2 / BookieProcess.READERS), (int)
                Math.max(CONNECTIONS_MIN, Math.min(CONNECTIONS_MAX, connections)));
    }
}
