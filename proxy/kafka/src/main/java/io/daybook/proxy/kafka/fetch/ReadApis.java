package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.Brokers;
import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.StreamService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.apache.kafka.common.protocol.ApiKeys;

/** Registers the Kafka APIs that read and truncate partitions. */
public final class ReadApis {
    /** The memory limit of all fetch sessions is that of the shared tails, divided by this number. */
    private static final int SESSION_MEMORY_DIVISOR = 8;

    private ReadApis() {}

    /** Adds Fetch, ListOffsets and DeleteRecords to {@code apis}. The returned action stops their background work. */
    public static Runnable register(
            ApiRegistry apis,
            TopicCatalog catalog,
            Brokers brokers,
            StreamService service,
            ProxyComponents components) {
        PartitionStreams streams = new PartitionStreams(catalog, brokers, service.reads());
        EndOffsets ends = service.ends();
        ends.startWatching();
        ConvertedBatches converted =
                new ConvertedBatches(service.memory().sharedTails().bytes() / 8);
        catalog.onPartitionAdded(added -> {
            if (streams.isLeader(added)) {
                ends.expectConsumers(service.reads().stream(added.stream()));
            }
        });
        Semaphore sessionBytes = new Semaphore(
                (int) Math.min(Integer.MAX_VALUE, service.memory().sharedTails().bytes() / SESSION_MEMORY_DIVISOR));
        AtomicInteger lastSession = new AtomicInteger();
        IntSupplier sessionIds = () -> lastSession.updateAndGet(id -> id % Integer.MAX_VALUE + 1);
        FetchComponents shared = new FetchComponents(
                streams,
                ends,
                service.reads(),
                service.memory().responses(),
                service.memory().readers(),
                converted,
                components.loop().clock());
        apis.add(ApiKeys.FETCH, 4, 18, request -> {
            ConnectionState connection = request.connection();
            return connection
                    .attachment(
                            FetchConnection.class,
                            () -> new FetchConnection(
                                    shared, new FetchSession(sessionBytes, sessionIds), connection.executor()))
                    .fetch(request);
        });
        apis.add(ApiKeys.LIST_OFFSETS, 1, 11, new ListOffsetsHandler(streams, ends, components));
        apis.add(ApiKeys.DELETE_RECORDS, 0, 2, new DeleteRecordsHandler(streams, ends, service.streams()));
        return ends::close;
    }
}
