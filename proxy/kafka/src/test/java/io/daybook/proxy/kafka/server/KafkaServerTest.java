package io.daybook.proxy.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.SystemClock;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.server.KafkaPort;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.transport.SharedConnectionLimit;
import java.io.IOException;
import java.net.Socket;
import org.junit.jupiter.api.Test;

final class KafkaServerTest {
    @Test
    void closesConnectionsUntilItServes() throws IOException {
        ProxyConfig config = ProxyConfig.builder().kafka(KafkaPortConfig.at(0)).build();
        KafkaPort.Shared shared = new KafkaPort.Shared(
                Authenticator.DISABLED,
                ProxyMemory.of(config.memory(), SystemClock.INSTANCE),
                null,
                new SharedConnectionLimit(1));

        try (KafkaPort port = new KafkaServer.Factory().listen(config, shared);
                Socket client = new Socket(config.bind().host(), port.address().port())) {
            client.setSoTimeout(30_000);

            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }
}
