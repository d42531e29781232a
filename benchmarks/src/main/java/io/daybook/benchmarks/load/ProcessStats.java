package io.daybook.benchmarks.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the resource usage of one or more processes, read from /proc.
 *
 * @param cpuUser user CPU time in seconds
 * @param cpuSystem system CPU time in seconds
 * @param cpuCompilers the part of the CPU time that JIT compiler threads used, in seconds
 * @param diskWritten bytes written to disk, including dirty pages that have not been flushed yet
 * @param diskRead bytes read from disk
 * @param resident resident memory in bytes
 */
public record ProcessStats(
        double cpuUser, double cpuSystem, double cpuCompilers, long diskWritten, long diskRead, long resident) {
    // USER_HZ, the unit of CPU times in /proc. It does not depend on the kernel's timer frequency.
    private static final double TICKS_PER_SECOND = 100;

    double cpu() {
        return cpuUser + cpuSystem;
    }

    /**
     * Returns the total usage of {@code pids}, or null if the list is empty or any process cannot be read from /proc.
     */
    public static @Nullable ProcessStats of(List<Long> pids) {
        if (pids.isEmpty()) {
            return null;
        }
        ProcessStats sum = new ProcessStats(0, 0, 0, 0, 0, 0);
        for (long pid : pids) {
            ProcessStats stats;
            try {
                stats = read(Path.of("/proc", Long.toString(pid)));
            } catch (IOException | NumberFormatException | ArrayIndexOutOfBoundsException notLinuxOrGone) {
                return null;
            }
            sum = sum.plus(stats);
        }
        return sum;
    }

    /** Returns the usage of this process, or null if /proc is not available. */
    public static @Nullable ProcessStats ofCurrentProcess() {
        return of(List.of(ProcessHandle.current().pid()));
    }

    private static ProcessStats read(Path process) throws IOException {
        String stat = text(process.resolve("stat"));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        Map<String, Long> io = numbers(process.resolve("io"));
        Map<String, Long> status = numbers(process.resolve("status"));
        return new ProcessStats(
                Long.parseLong(fields[11]) / TICKS_PER_SECOND,
                Long.parseLong(fields[12]) / TICKS_PER_SECOND,
                compilerSeconds(process),
                io.getOrDefault("write_bytes", 0L) - io.getOrDefault("cancelled_write_bytes", 0L),
                io.getOrDefault("read_bytes", 0L),
                status.getOrDefault("VmRSS", 0L) * 1024);
    }

    private static double compilerSeconds(Path process) throws IOException {
        double seconds = 0;
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(process.resolve("task"))) {
            for (Path thread : threads) {
                try {
                    String name = text(thread.resolve("comm"));
                    if (name.startsWith("C1 Compiler") || name.startsWith("C2 Compiler")) {
                        seconds +=
                                Long.parseLong(text(thread.resolve("schedstat")).split(" ", -1)[0]) / 1e9;
                    }
                } catch (IOException threadExited) {
                    // The thread has exited. The JVM starts and stops compiler threads on demand.
                    continue;
                }
            }
        }
        return seconds;
    }

    /** Parses lines such as "VmRSS: 1234 kB" into a map from name to number. */
    private static Map<String, Long> numbers(Path file) throws IOException {
        Map<String, Long> numbers = new java.util.TreeMap<>();
        for (String line : text(file).split("\n", -1)) {
            String[] fields = line.split("[:\\s]+", -1);
            if (fields.length >= 2 && !fields[1].isEmpty() && fields[1].chars().allMatch(c -> c >= '0' && c <= '9')) {
                numbers.put(fields[0], Long.parseLong(fields[1]));
            }
        }
        return numbers;
    }

    private static String text(Path file) throws IOException {
        // Thread names can contain any bytes, and ISO 8859-1 decodes all of them.
        return Files.readString(file, StandardCharsets.ISO_8859_1).strip();
    }

    ProcessStats plus(ProcessStats other) {
        return new ProcessStats(
                cpuUser + other.cpuUser,
                cpuSystem + other.cpuSystem,
                cpuCompilers + other.cpuCompilers,
                diskWritten + other.diskWritten,
                diskRead + other.diskRead,
                resident + other.resident);
    }

    /** Returns the usage since {@code earlier}. Resident memory is the current value, not a difference. */
    ProcessStats since(ProcessStats earlier) {
        return new ProcessStats(
                cpuUser - earlier.cpuUser,
                cpuSystem - earlier.cpuSystem,
                cpuCompilers - earlier.cpuCompilers,
                diskWritten - earlier.diskWritten,
                diskRead - earlier.diskRead,
                resident);
    }
}
