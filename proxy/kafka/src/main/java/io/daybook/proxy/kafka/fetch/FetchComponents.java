package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.Clock;
import io.daybook.proxy.owned.SharedTails;

/** The components that the fetches of all connections share. */
record FetchComponents(
        PartitionStreams streams, LatestOffsets latest, SharedTails tails, ConvertedBatches converted, Clock clock) {}
