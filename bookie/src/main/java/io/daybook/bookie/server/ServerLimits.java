package io.daybook.bookie.server;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;

/**
 * The limits on the work that a bookie has in flight.
 *
 * @param connectionBytes the bytes of requests and responses per connection; at the limit, the bookie stops reading
 *     from the connection
 * @param totalBytes the bytes of requests and responses of all connections together
 * @param batchBytes the maximum size of a response with several entries, or with a list of entry ids
 * @param connections the maximum number of open connections; at the limit, a new connection evicts an idle one or is
 *     closed immediately
 * @param pollsPerConnection the maximum number of waiting long polls per connection; further polls fail with BUSY
 * @param residentLedgers the number of ledgers whose state is kept in memory on all loops together; above this number,
 *     idle ledgers are evicted
 * @hidden
 */
@Internal
public record ServerLimits(
        DataSize connectionBytes,
        DataSize totalBytes,
        DataSize batchBytes,
        int connections,
        int pollsPerConnection,
        int residentLedgers) {

    /** The bytes that a waiting long poll is charged. */
    static final int POLL_BYTES = 512;

    public ServerLimits {
        Check.argument(
                totalBytes.compareTo(connectionBytes) >= 0,
                "the limit for all connections must be at least the limit for one, %s, but is %s",
                connectionBytes,
                totalBytes);
        Check.argument(
                connections > 0 && pollsPerConnection > 0 && residentLedgers > 0,
                "the limits on connections, polls and resident ledgers must be positive");
    }

    /** Returns a copy that allows at most {@code max} connections. */
    ServerLimits withConnections(int max) {
        return new ServerLimits(
                connectionBytes,
                totalBytes,
                batchBytes,
                Math.min(connections, max),
                pollsPerConnection,
                residentLedgers);
    }

    /** Derives all limits from the memory that is available for requests and responses. */
    public static ServerLimits within(DataSize total, DataSize frameSizeMax) {
        long connection = Math.max(frameSizeMax.bytes() * 2, total.bytes() / 4);
        return new ServerLimits(
                DataSize.bytes(connection),
                DataSize.bytes(Math.max(total.bytes(), connection)),
                frameSizeMax,
                10_000,
                // A proxy follows thousands of streams over one connection. It may use half of what all polls may use.
                (int) Math.max(1_000, Math.min(Integer.MAX_VALUE, total.bytes() / 8 / POLL_BYTES)),
                100_000);
    }
}
