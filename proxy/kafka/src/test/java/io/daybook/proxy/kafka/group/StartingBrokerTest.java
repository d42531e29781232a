package io.daybook.proxy.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.seam.HostPort;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.server.ProxyProcess;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
final class StartingBrokerTest {
    @Test
    void respondsAsSoonAsItsAddressIsPublished() throws Exception {
        try (KafkaProxies proxies = new KafkaProxies();
                Daybook observer = GroupClients.connect(proxies)) {
            CompletableFuture<ProxyProcess> started =
                    CompletableFuture.supplyAsync(() -> proxies.start(KafkaProxies.CONFIG));
            try (GroupConnection connection =
                    new GroupConnection(awaitAddress(observer.namespace().registry()))) {
                assertThat(connection.send(new ApiVersionsRequest.Builder(), 0).errorCounts())
                        .containsOnlyKeys(Errors.NONE);
            } finally {
                started.join();
            }
        }
    }

    private static HostPort awaitAddress(ProcessRegistry registry) {
        return GroupClients.eventually()
                .pollInterval(Duration.ofMillis(1))
                .until(
                        () -> registry.registrations().join().stream()
                                .map(ProcessRegistry.Registration::kafkaAddress)
                                .filter(address -> !address.isEmpty())
                                .map(HostPort::parse)
                                .findAny(),
                        Optional::isPresent)
                .orElseThrow();
    }
}
