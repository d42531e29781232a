package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.Clock;
import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.service.ReadOperations;

/** The components that the fetches of all connections share. */
record FetchComponents(
        PartitionStreams streams,
        EndOffsets ends,
        ReadOperations reads,
        MemoryBudget responses,
        MemoryBudget readers,
        ConvertedBatches converted,
        Clock clock) {}
