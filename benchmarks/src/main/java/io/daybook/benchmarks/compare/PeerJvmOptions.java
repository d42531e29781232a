package io.daybook.benchmarks.compare;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The JVM options of the processes of a comparison. The memory limits are the same for all systems. */
public final class PeerJvmOptions {
    // The CPU time of a compiler thread that has exited cannot be separated from that of the application.
    private static final String KEEP_COMPILER_THREADS = "-XX:-UseDynamicNumberOfCompilerThreads";

    /** The options of every server. The memory limits are those of BookKeeper's launcher. */
    public static final List<String> SERVER_MEMORY =
            List.of("-Xmx1g", "-XX:MaxDirectMemorySize=2g", KEEP_COMPILER_THREADS);

    /** The options of every client. */
    public static final List<String> CLIENT_MEMORY =
            List.of("-Xmx1g", "-XX:MaxDirectMemorySize=1g", KEEP_COMPILER_THREADS);

    /** The options that give the peers' libraries their fast paths, and keep Kafka's logger quiet. */
    private static final List<String> LIBRARIES = List.of(
            "-Dio.netty.leakDetection.level=disabled",
            "-Dio.netty.tryReflectionSetAccessible=true",
            "--add-opens=java.base/java.io=ALL-UNNAMED",
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "--add-opens=java.base/java.util.zip=ALL-UNNAMED",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");

    private PeerJvmOptions() {}

    /** Returns the options of a stock bookie, with the garbage collector settings of BookKeeper's launcher. */
    public static List<String> bookie(Path directory) {
        return options(
                directory,
                SERVER_MEMORY,
                "-Xms1g",
                "-XX:+UseG1GC",
                "-XX:MaxGCPauseMillis=10",
                "-XX:+ParallelRefProcEnabled",
                "-XX:+DisableExplicitGC");
    }

    /** Returns the options of a Kafka broker, with the settings of Kafka's launcher. */
    static List<String> broker(Path directory) {
        return options(
                directory,
                SERVER_MEMORY,
                "-Xms1g",
                "-XX:+UseG1GC",
                "-XX:MaxGCPauseMillis=20",
                "-XX:InitiatingHeapOccupancyPercent=35",
                "-XX:+ExplicitGCInvokesConcurrent",
                "-XX:MaxInlineLevel=15");
    }

    static List<String> client(Path directory) {
        return options(directory, CLIENT_MEMORY, "-XX:+ExitOnOutOfMemoryError");
    }

    private static List<String> options(Path directory, List<String> memory, String... others) {
        List<String> options = new ArrayList<>(memory);
        options.addAll(LIBRARIES);
        options.addAll(List.of(others));
        // A killed process leaves its unpacked native libraries behind, and this directory is deleted after the run.
        options.add("-Djava.io.tmpdir=" + directory.toAbsolutePath());
        return options;
    }
}
