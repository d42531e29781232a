package io.daybook.proxy.kafka.fetch;

import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.service.StreamService;
import org.apache.kafka.common.protocol.ApiKeys;

/** The entry point of this package. */
public final class ReadApis {
    private ReadApis() {}

    /** Adds Fetch, ListOffsets and DeleteRecords to {@code apis}. */
    public static void register(
            ApiRegistry apis, TopicCatalog catalog, StreamService service, ProxyComponents components) {
        PartitionStreams streams = new PartitionStreams(catalog, service.reads());
        LatestOffsets latest = new LatestOffsets(service.reads(), service.writes());
        ConvertedBatches converted =
                new ConvertedBatches(service.memory().sharedTails().bytes() / 8);
        FetchComponents shared = new FetchComponents(
                streams,
                latest,
                service.reads(),
                service.memory().responses(),
                converted,
                components.loop().clock());
        apis.add(ApiKeys.FETCH, 4, 12, request -> {
            ConnectionState connection = request.connection();
            return connection
                    .attachment(FetchConnection.class, () -> new FetchConnection(shared, connection.executor()))
                    .fetch(request);
        });
        apis.add(ApiKeys.LIST_OFFSETS, 1, 6, new ListOffsetsHandler(streams, latest, components));
        apis.add(ApiKeys.DELETE_RECORDS, 0, 2, new DeleteRecordsHandler(streams, latest, service.streams()));
    }
}
