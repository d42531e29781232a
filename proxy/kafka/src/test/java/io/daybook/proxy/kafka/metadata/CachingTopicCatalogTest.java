package io.daybook.proxy.kafka.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.stream.Retention;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class CachingTopicCatalogTest {
    @Test
    void followsTheOwnerAndTheConfigurationOfTheFirstOfSeveralPartitions() {
        try (ThreadLoop loop = ThreadLoop.start("catalog", SystemClock.INSTANCE);
                Namespace namespace = Namespaces.connect(
                                SharedCluster.uri().toString(),
                                SharedCluster.newNamespace().withAddress("application"))
                        .join()) {
            namespace.topics().grow("t", namespace.create("t").join().id(), 2).join();
            CachingTopicCatalog catalog = new CachingTopicCatalog(namespace.topics(), namespace.cache(), loop);
            namespace.cache().subscribe(catalog);
            Awaiting.until("the watches are active", catalog::reportsAllChanges);
            assertThat(catalog.topic("t").join().partition(0).owner()).isEmpty();

            namespace.openWriter("t").join();
            Awaiting.value(
                    "the owner is known",
                    () -> catalog.topic("t").join().partition(0).owner(),
                    "application"::equals);

            Retention retention = Retention.of(Duration.ofDays(1));
            namespace.configure("t", config -> config.withRetention(retention)).join();
            Awaiting.value(
                    "the retention is known",
                    () -> catalog.topic("t").join().config().retention(),
                    retention::equals);
        }
    }
}
