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
public record FileDescriptorBudget(int index, int entryLogs, int connections) {
    // For locks, journal files, files being written, the index's own files, and the metadata store's session.
    private static final int RESERVED = 28;
    private static final int PER_EVENT_LOOP = 3;
    private static final int CACHED_FILES_MAX = 512;
    private static final int CONNECTIONS_MIN = 4;
    private static final int CONNECTIONS_MAX = 10_000;

    /** Computes the shares of a bookie with the given number of event loops. */
    public static FileDescriptorBudget of(Host host, int loops) {
        long rest = Math.max(0, host.filesMax() - RESERVED - (long) PER_EVENT_LOOP * loops);
        int cachedFiles = (int) Math.min(CACHED_FILES_MAX, rest / 2);
        // Leave room for a burst of new connections, which can exceed the connection limit by one eighth of the limit
        // plus one.
        long connections = (rest - cachedFiles - 1) / 9 * 8;
        return new FileDescriptorBudget(cachedFiles / 2, Math.max(1, cachedFiles / 2 / BookieProcess.READERS), (int)
                Math.max(CONNECTIONS_MIN, Math.min(CONNECTIONS_MAX, connections)));
    }
}
