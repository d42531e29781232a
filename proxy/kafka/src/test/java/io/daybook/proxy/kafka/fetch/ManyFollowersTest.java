package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Namespace;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.ends.DeferredCheck;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamWriter;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests fetches while so many wait that they share a {@link DeferredCheck}. */
@Tag("kafka")
@Timeout(120)
class ManyFollowersTest {
    @Test
    void everyFollowerSeesEachNewWriter() throws Exception {
        List<WireClient> followers = new ArrayList<>();
        try (KafkaProxies proxies = new KafkaProxies()) {
            ProxyProcess proxy = proxies.start(KafkaProxies.CONFIG);
            try (Namespace direct = Namespaces.connect(SharedCluster.uri().toString(), proxies.namespace())
                            .join();
                    WireClient poller = new WireClient(proxy)) {
                direct.create("followed").join();
                direct.create("polled").join();
                while (followers.size() < 2 * DeferredCheck.FETCHES_MIN) {
                    followers.add(new WireClient(proxy));
                }
                for (long offset = 0; offset < 5; offset++) {
                    for (WireClient follower : followers) {
                        follower.send(waitAt("followed", offset, Integer.MAX_VALUE), 12);
                    }

                    // Nothing expedites the check of this fetch.
                    PartitionData empty =
                            poller.fetch(waitAt("polled", offset, 20)).get(0);
                    assertThat(empty.highWatermark()).isEqualTo(offset);
                    append(direct, "polled");
                    assertThat(WireClient.offsets(
                                    poller.fetch(waitAt("polled", offset, 20)).get(0)))
                            .containsExactly(offset);

                    append(direct, "followed");
                    for (WireClient follower : followers) {
                        assertThat(WireClient.offsets(follower.receiveFetch().get(0)))
                                .containsExactly(offset);
                    }
                }
            }
        } finally {
            for (WireClient follower : followers) {
                follower.close();
            }
        }
    }

    private static FetchRequestData waitAt(String topic, long offset, int millis) {
        return WireClient.fetchOf(topic, offset).setMinBytes(1).setMaxWaitMs(millis);
    }

    private static void append(Namespace direct, String topic) {
        StreamWriter writer = direct.openWriter(topic).join();
        writer.append(LogRecord.of(new byte[1])).join();
        writer.close().join();
    }
}
