package io.daybook.proxy.kafka.server;

import io.daybook.fuzz.DecoderContract;

final class KafkaDecodersTest extends DecoderContract {
    KafkaDecodersTest() {
        super(new KafkaTargets());
    }
}
