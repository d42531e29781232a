package io.daybook.benchmarks.load;

import io.daybook.base.time.Clock;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the resource usage of servers and clients. Figures are computed from the difference of two snapshots.
 *
 * @param nanos the clock time of the snapshot
 * @param server the total usage of the servers, or null if unknown
 * @param client the usage of the client, or null if unknown
 */
public record Usage(
        long nanos, @Nullable ProcessStats server, @Nullable ProcessStats client) {

    /** Takes a snapshot of the given server and client processes on this machine. */
    public static Usage of(List<Long> servers, List<Long> clients, Clock clock) {
        return new Usage(clock.nanos(), ProcessStats.of(servers), ProcessStats.of(clients));
    }

    static Usage now(Servers servers, Clock clock) {
        return new Usage(clock.nanos(), ProcessStats.of(servers.pids()), ProcessStats.ofCurrentProcess());
    }

    double secondsSince(Usage earlier) {
        return (nanos - earlier.nanos) / 1e9;
    }

    /**
     * Returns this snapshot advanced by the usage between {@code from} and {@code to}, so that differences from the
     * result exclude that interval.
     */
    public Usage skipping(Usage from, Usage to) {
        return new Usage(
                nanos + to.nanos - from.nanos,
                sum(server, between(from.server, to.server)),
                sum(client, between(from.client, to.client)));
    }

    /** Returns the bytes that the servers have read from the disk since {@code earlier}, or null if that is unknown. */
    public @Nullable Long diskReadSince(Usage earlier) {
        ProcessStats servers = between(earlier.server, server);
        return servers == null ? null : servers.diskRead();
    }

    /**
     * Adds the usage since {@code earlier} to {@code row}, both in total and per record. Unknown values are omitted.
     */
    public void put(Map<String, Object> row, Usage earlier, long records) {
        ProcessStats servers = between(earlier.server, server);
        ProcessStats clients = between(earlier.client, client);
        if (servers != null) {
            row.put("serverCpuUser", Figures.round(servers.cpuUser(), 2));
            row.put("serverCpuSys", Figures.round(servers.cpuSystem(), 2));
        }
        if (clients != null) {
            row.put("clientCpuUser", Figures.round(clients.cpuUser(), 2));
            row.put("clientCpuSys", Figures.round(clients.cpuSystem(), 2));
        }
        if (records > 0) {
            perRecord(row, servers, clients, records);
        }
        if (servers != null) {
            double seconds = secondsSince(earlier);
            row.put("diskWriteMBs", Figures.round(servers.diskWritten() / 1e6 / seconds, 1));
            row.put("diskReadMBs", Figures.round(servers.diskRead() / 1e6 / seconds, 1));
            row.put("serverRssMB", servers.resident() >> 20);
        }
        if (clients != null) {
            row.put("clientRssMB", clients.resident() >> 20);
        }
    }

    private static void perRecord(
            Map<String, Object> row, @Nullable ProcessStats servers, @Nullable ProcessStats clients, long records) {
        if (servers != null) {
            row.put("serverCpuUsPerEntry", micros(servers.cpu(), records));
            row.put("serverNoJitUsPerEntry", micros(servers.cpu() - servers.cpuCompilers(), records));
            row.put("diskWriteBytesPerEntry", Math.round(servers.diskWritten() / (double) records));
        }
        if (clients != null) {
            row.put("clientCpuUsPerEntry", micros(clients.cpu(), records));
            row.put("clientNoJitUsPerEntry", micros(clients.cpu() - clients.cpuCompilers(), records));
        }
        if (servers != null && clients != null) {
            ProcessStats all = servers.plus(clients);
            row.put("jitCpu", Figures.round(all.cpuCompilers(), 2));
            row.put("cpuUsPerEntry", micros(all.cpu(), records));
            row.put("cpuNoJitUsPerEntry", micros(all.cpu() - all.cpuCompilers(), records));
        }
    }

    private static @Nullable ProcessStats between(@Nullable ProcessStats earlier, @Nullable ProcessStats later) {
        return earlier == null || later == null ? null : later.since(earlier);
    }

    private static @Nullable ProcessStats sum(@Nullable ProcessStats first, @Nullable ProcessStats second) {
        return first == null || second == null ? null : first.plus(second);
    }

    private static double micros(double seconds, long records) {
        return Figures.round(seconds * 1e6 / records, 2);
    }
}
