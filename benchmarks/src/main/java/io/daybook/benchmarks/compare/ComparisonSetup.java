package io.daybook.benchmarks.compare;

import io.daybook.benchmarks.load.LocalCluster;
import java.util.List;
import java.util.Map;

/**
 * How a comparison starts the servers and clients of each system.
 *
 * @param mainClass the main class of the {@code daybook} command
 * @param mismatchExitCode the exit code of that command if a benchmark reads back other data than it wrote
 * @param initializer initializes the metadata of a new cluster
 * @param servers the number of bookies or brokers
 * @param daybookArguments the command-line arguments with the settings of Daybook's client
 * @param serverSettings the user's settings of a peer's servers
 * @param clientSettings the user's settings of a peer's client
 */
public record ComparisonSetup(
        String mainClass,
        int mismatchExitCode,
        LocalCluster.MetadataInitializer initializer,
        int servers,
        List<String> daybookArguments,
        Map<String, String> serverSettings,
        Map<String, String> clientSettings) {}
