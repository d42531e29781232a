package io.daybook.proxy.kafka.produce;

import io.daybook.base.exec.Loop;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.StreamService;
import org.apache.kafka.common.protocol.ApiKeys;

/** The APIs that a Kafka producer needs. */
public final class ProduceApis {
    private ProduceApis() {}

    /** Adds Produce and InitProducerId to {@code apis}. */
    public static void register(ApiRegistry apis, StreamService service, TopicCatalog topics, Loop loop) {
        // Versions 0 to 2 cannot be parsed, but librdkafka stops compressing unless they are announced (KAFKA-18659).
        apis.add(ApiKeys.PRODUCE, 0, 9, new ProduceHandler(service, topics, loop));
        apis.add(ApiKeys.INIT_PRODUCER_ID, 0, 4, new InitProducerIdHandler());
    }
}
