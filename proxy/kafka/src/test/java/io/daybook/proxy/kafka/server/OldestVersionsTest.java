package io.daybook.proxy.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.kafka.group.GroupConnection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.junit.jupiter.api.Test;

/** Clients that do not negotiate versions, such as sarama 1.22, must need no other settings than with Kafka. */
final class OldestVersionsTest {

    @Test
    void everyCallStartsAtTheOldestVersionThatKafkaServes() throws Exception {
        try (var connection = new GroupConnection(KafkaProxies.shared().first())) {
            var response = (ApiVersionsResponse) connection.send(new ApiVersionsRequest.Builder(), 0);

            assertThat(response.data().apiKeys())
                    .isNotEmpty()
                    .allMatch(api ->
                            api.minVersion() <= ApiKeys.forId(api.apiKey()).oldestVersion());
        }
    }
}
