package io.daybook.proxy.kafka.metadata;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamService;
import io.daybook.stream.StreamException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Creates the missing topics that Metadata requests name. Thread-safe. */
final class AutoCreation {
    /** Never created, because a tool that reads an empty internal topic would conclude that there are no groups. */
    private static final Set<String> INTERNAL_TOPICS =
            Set.of("__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata");

    private final int partitions;
    private final StreamService service;
    private final TopicCatalog catalog;

    AutoCreation(StreamService service, TopicCatalog catalog, int partitions) {
        this.partitions = partitions;
        this.service = service;
        this.catalog = catalog;
    }

    /**
     * Creates a topic with the defaults of the namespace, unless another client is faster. Fails with
     * Denied if the caller may not create it, and with NotFound during a restore or for an internal topic of Kafka.
     */
    CompletableFuture<Topic> create(Caller caller, String name) {
        if (INTERNAL_TOPICS.contains(name)) {
            return CompletableFuture.failedFuture(
                    new StreamException.NotFound("Daybook does not have Kafka's internal topic '%s'".formatted(name)));
        }
        return service.topics()
                .create(caller, name, partitions)
                .thenRun(() -> {})
                .exceptionallyCompose(Futures.on(
                        StreamException.AlreadyExists.class, exists -> CompletableFuture.completedFuture(null)))
                .thenCompose(exists -> {
                    catalog.invalidate(name);
                    return catalog.topic(name);
                });
    }
}
