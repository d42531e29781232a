package io.daybook.proxy.kafka.metadata;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamService;
import io.daybook.stream.StreamException;
import java.util.concurrent.CompletableFuture;

/** Creates the missing topics that Metadata requests name. Thread-safe. */
final class AutoCreation {
    private final StreamService service;
    private final TopicCatalog catalog;

    AutoCreation(StreamService service, TopicCatalog catalog) {
        this.service = service;
        this.catalog = catalog;
    }

    /**
     * Creates a topic with one partition and the defaults of the namespace, unless another client is faster. Fails with
     * Denied if the caller may not create it, and with NotFound during a restore.
     */
    CompletableFuture<Topic> create(Caller caller, String name) {
        return service.topics()
                .create(caller, name)
                .thenRun(() -> {})
                .exceptionallyCompose(failure -> Futures.cause(failure) instanceof StreamException.AlreadyExists
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(failure))
                .thenCompose(exists -> {
                    catalog.invalidate(name);
                    return catalog.topic(name);
                });
    }
}
