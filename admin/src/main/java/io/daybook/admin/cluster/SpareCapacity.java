package io.daybook.admin.cluster;

import io.daybook.admin.AdminClient;
import io.daybook.admin.AdminJson;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.RegisteredBookie;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out how much more data bookies can store before the health check reports their disks as nearly full. */
public final class SpareCapacity {
    private static final Logger LOG = LoggerFactory.getLogger(SpareCapacity.class);

    private SpareCapacity() {}

    /** The fields of a bookie's {@code /api/v2/bookie} response that describe its disks. */
    record Status(String id, List<Directory> directories) {}

    /** A directory, without its path. Directories that report the same sizes are assumed to share a disk. */
    record Directory(boolean data, boolean failed, long freeBytes, long totalBytes) {}

    /**
     * Queries the admin ports of bookies. Completes within seconds, and never fails. May be called from any thread.
     *
     * @param bookies the bookies to query
     * @param client the client for the admin ports
     * @param loop the loop on which the promise completes
     * @return the spare bytes of each bookie that has responded
     */
    public static Promise<Map<BookieId, Long>> read(
            Collection<RegisteredBookie> bookies, AdminClient client, Loop loop) {
        Map<BookieId, Long> spare = new TreeMap<>();
        return Async.on(
                        loop,
                        () -> Async.forEach(loop, bookies, Integer.MAX_VALUE, bookie -> {
                            HostPort port = bookie.admin();
                            if (port == null || !bookie.takesOrders()) {
                                return loop.<Void>completed(null);
                            }
                            return loop.adopt(client.get(port, "/api/v2/bookie"))
                                    .thenAccept(json ->
                                            parse(bookie.id(), json).ifPresent(bytes -> spare.put(bookie.id(), bytes)))
                                    .recover(Exception.class, unreachable -> {
                                        LOG.debug("cannot read the free space of {}", bookie.id(), unreachable);
                                        return null;
                                    });
                        }))
                .thenApply(done -> spare);
    }

    /** Returns the spare bytes, or nothing if the response is not the status of {@code bookie}. */
    static OptionalLong parse(BookieId bookie, byte[] json) {
        Status status;
        try {
            status = AdminJson.parse(json, Status.class);
        } catch (IOException malformed) {
            LOG.debug("cannot parse the status of {}", bookie, malformed);
            return OptionalLong.empty();
        }
        // If a remote bookie's admin port is on loopback, the request may have reached this machine's own bookie.
        if (!status.id().equals(bookie.value())) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(status.directories().stream()
                .filter(directory -> directory.data() && !directory.failed())
                .distinct()
                .mapToLong(disk ->
                        Math.max(0, disk.freeBytes() - disk.totalBytes() * ClusterHealth.FREE_PERCENT_MIN / 100))
                .sum());
    }
}
