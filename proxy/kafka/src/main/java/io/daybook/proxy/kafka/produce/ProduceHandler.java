package io.daybook.proxy.kafka.produce;

import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.StreamService;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.requests.ProduceResponse;
import org.jspecify.annotations.Nullable;

/**
 * Serves Produce. The requests of a connection start their appends in the order of arrival, even if an earlier request
 * has to wait for the metadata of a topic.
 */
final class ProduceHandler implements ApiHandler {
    private final StreamService service;
    private final TopicCatalog topics;
    private final UnknownProducerLog unknownProducers = new UnknownProducerLog();

    ProduceHandler(StreamService service, TopicCatalog topics) {
        this.service = service;
        this.topics = topics;
    }

    @Override
    public CompletableFuture<@Nullable ProduceResponse> handle(KafkaRequest request) {
        Pipeline pipeline = request.connection().attachment(Pipeline.class, Pipeline::new);
        PendingProduce produce = new PendingProduce(request, topics, service, unknownProducers);
        CompletableFuture<?> lookups = produce.lookUpTopics();
        pipeline.waiting.add(new Waiting(produce, lookups));
        pipeline.startReady();
        if (!pipeline.waiting.isEmpty()) {
            lookups.whenCompleteAsync(
                    (found, failure) -> pipeline.startReady(),
                    request.connection().executor());
        }
        return produce.response();
    }

    private record Waiting(PendingProduce produce, CompletableFuture<?> lookups) {}

    /** The Produce requests of one connection. */
    private final class Pipeline implements ConnectionState.Attachment {
        private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
        private final PartitionSessions sessions = new PartitionSessions(service.writes());

        void startReady() {
            while (!waiting.isEmpty() && waiting.getFirst().lookups().isDone()) {
                waiting.removeFirst().produce().start(sessions);
            }
        }

        /** Does nothing: a producer with acks=0 may disconnect at once, and its requests must still be stored. */
        @Override
        public void close() {}
    }
}
