package io.daybook.bookie.server;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;

/**
 * How much a bookie has under way at most.
 *
 * @param connectionBytes requests and answers of one connection; beyond it nothing more is read from the connection
 * @param totalBytes the same for all connections together
 * @param batchBytes answer with several entries, or with the list of them
 * @param connections open connections; further ones take the place of idle ones or are closed at once
 * @param pollsPerConnection long polls parked by one connection; further ones are told BUSY
 * @param residentLedgers ledgers with their state in memory, all loops together, before idle ones are forgotten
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

    /** Bytes a parked long poll is counted as. */
    static final int POLL_BYTES = 512;

    public ServerLimits {
        Check.argument(
                totalBytes.compareTo(connectionBytes) >= 0,
                "all connections together need at least the %s of one, not %s",
                connectionBytes,
                totalBytes);
        Check.argument(
                connections > 0 && pollsPerConnection > 0 && residentLedgers > 0, "each limit of a bookie is above 0");
    }

    /** These limits with at most {@code max} connections. */
    ServerLimits withConnections(int max) {
        return new ServerLimits(
                connectionBytes,
                totalBytes,
                batchBytes,
                Math.min(connections, max),
                pollsPerConnection,
                residentLedgers);
    }

    /** What {@code total} bytes for requests and answers are enough for. */
    public static ServerLimits within(DataSize total, DataSize frameSizeMax) {
        long connection = Math.max(frameSizeMax.bytes() * 2, total.bytes() / 4);
        return new ServerLimits(
                DataSize.bytes(connection),
                DataSize.bytes(Math.max(total.bytes(), connection)),
                frameSizeMax,
                10_000,
                1_000,
                100_000);
    }
}
