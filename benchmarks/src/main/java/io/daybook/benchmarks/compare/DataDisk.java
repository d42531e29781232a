package io.daybook.benchmarks.compare;

import io.daybook.base.time.Clock;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.benchmarks.load.SteadyWriteLoad;
import io.daybook.benchmarks.load.SyncedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Measures the bandwidth of the disk that holds a comparison's data, and estimates the space that a run needs. */
public final class DataDisk {
    /** The space that must stay free during a run. */
    public static final long RESERVE_BYTES = 2_000_000_000;

    private static final int WRITE_BYTES = 16 << 20;
    private static final long PROBE_BYTES_MAX = 1 << 30;
    private static final long PROBE_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);
    // On a faster disk, the processors usually limit the systems, so the disk's bandwidth would overstate the need.
    private static final double EXPECTED_BYTES_PER_SECOND_MAX = 1e9;
    // Each replica may write a record to a journal and to its final place.
    private static final int WRITES_PER_REPLICA = 2;

    private DataDisk() {}

    /**
     * Returns the bytes per second at which one thread appends to a new file in {@code directory}, with direct, synced
     * writes of 16 MiB. It writes for at most 2 s and at most 1 GiB, and deletes the file.
     */
    public static double measureBandwidth(Path directory, Clock clock) throws IOException {
        byte[] incompressible = new byte[WRITE_BYTES];
        new Random(1).nextBytes(incompressible);
        ByteBuffer blocks = SyncedFile.allocate(WRITE_BYTES).put(incompressible);
        Path path = directory.resolve("bandwidth");
        try (SyncedFile file = SyncedFile.create(path)) {
            long start = clock.nanos();
            long written = 0;
            do {
                file.write(blocks.clear(), written);
                written += WRITE_BYTES;
            } while (written < PROBE_BYTES_MAX && clock.nanos() - start < PROBE_NANOS_MAX);
            return written * 1e9 / (clock.nanos() - start);
        } finally {
            Files.deleteIfExists(path);
        }
    }

    /** Returns the free space that a backlog of {@code volume} bytes needs, including the reserve. */
    public static long backlogSpaceNeeded(long volume, int replicas) {
        return Math.round(RESERVE_BYTES + (double) volume * replicas * WRITES_PER_REPLICA);
    }

    /** Returns the free space that a run in a steady state needs, including the reserve. */
    public static long steadySpaceNeeded(int logs, int replicas) {
        // Two generations of logs, and one whose space is not free yet.
        return RESERVE_BYTES + 3L * replicas * SteadyWriteLoad.retainedBytes(logs);
    }

    /**
     * Returns the free space that a run of {@code plan} needs, including the reserve.
     *
     * @param replicas the number of servers that store each record
     * @param bandwidth the disk's bytes per second
     * @param halfRate whether a second load follows, at half of the rate of the first
     */
    public static long spaceNeeded(LoadPlan plan, int replicas, double bandwidth, boolean halfRate) {
        double bytesPerSecond = Math.min(bandwidth, EXPECTED_BYTES_PER_SECOND_MAX);
        // A closed loop is assumed to complete a round trip in no less than 50 µs.
        double appendsPerSecond = plan.rate() > 0 ? plan.rate() : plan.window() * 20_000.0;
        bytesPerSecond = Math.min(bytesPerSecond, appendsPerSecond * plan.size() * replicas * WRITES_PER_REPLICA);
        double seconds = plan.warmup().plus(plan.duration()).toMillis() / 1e3;
        return RESERVE_BYTES + Math.round(bytesPerSecond * seconds * (halfRate ? 1.5 : 1));
    }
}
