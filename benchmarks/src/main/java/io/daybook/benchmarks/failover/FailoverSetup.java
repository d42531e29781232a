package io.daybook.benchmarks.failover;

import io.daybook.base.seam.HostPort;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.benchmarks.load.LocalCluster;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How a failover benchmark starts and administers its clusters.
 *
 * @param mainClass the main class whose commands run the servers
 * @param initializer initializes the metadata of a new cluster
 * @param movers connects to the proxy with the given address
 * @param kafka the release of the stock brokers that are measured too, or null for none
 * @param logs the directory that receives the servers' logs, or null to delete them
 */
public record FailoverSetup(
        String mainClass,
        LocalCluster.MetadataInitializer initializer,
        Function<HostPort, StreamMover> movers,
        @Nullable StockRelease kafka,
        @Nullable Path logs) {}
