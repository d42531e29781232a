package io.daybook.proxy.kafka.produce;

import io.daybook.base.exec.Loop;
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
 * has to wait for the metadata of a topic or for memory.
 */
final class ProduceHandler implements ApiHandler {
    private final StreamService service;
    private final TopicCatalog topics;
    private final ConversionMemory memory;

    ProduceHandler(StreamService service, TopicCatalog topics, Loop loop) {
        this.service = service;
        this.topics = topics;
        this.memory = new ConversionMemory(service.memory().requests(), loop);
    }

    @Override
    public CompletableFuture<@Nullable ProduceResponse> handle(KafkaRequest request) {
        Pipeline pipeline = request.connection().attachment(Pipeline.class, () -> new Pipeline(request.connection()));
        PendingProduce produce = new PendingProduce(request, topics, service, memory, pipeline.order);
        pipeline.add(new Waiting(produce, produce.lookUpTopics()));
        return produce.response();
    }

    private record Waiting(PendingProduce produce, CompletableFuture<?> lookups) {}

    /** The Produce requests of one connection. */
    private final class Pipeline implements ConnectionState.Attachment {
        private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
        private final ProducerOrder order = new ProducerOrder();
        private final ConnectionState connection;
        private final PartitionSessions sessions;

        Pipeline(ConnectionState connection) {
            this.connection = connection;
            this.sessions = new PartitionSessions(service.writes(), connection);
        }

        void add(Waiting request) {
            waiting.add(request);
            if (waiting.size() == 1) {
                startWaiting();
            }
        }

        // The request itself reports a failed lookup.
        @SuppressWarnings("FutureReturnValueIgnored")
        private void startWaiting() {
            while (!waiting.isEmpty()) {
                Waiting first = waiting.getFirst();
                CompletableFuture<?> awaited =
                        first.lookups().isDone() ? first.produce().startAppends(sessions) : first.lookups();
                if (awaited != null) {
                    awaited.whenCompleteAsync((value, failure) -> startWaiting(), connection.executor());
                    return;
                }
                waiting.removeFirst();
            }
        }

        /** Lets the requests continue: a producer with acks=0 may disconnect at once, and they must still be stored. */
        @Override
        public void close() {
            waiting.forEach(request -> request.produce().onDisconnect());
        }
    }
}
