package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.metrics.Metrics;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.SilentRelay;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamWriter;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests which fetches ask the bookies whether a stream has a new owner. */
@Tag("kafka")
@Timeout(120)
class OwnerConfirmationTest {
    private static final int RECORDS = 200;
    private static final int RECORD_BYTES = 4 << 10;

    private final EmbeddedBookies cluster = EmbeddedBookies.start(3);
    private final KafkaProxies proxies = new KafkaProxies();
    private final SilentRelay relay = SilentRelay.to(cluster.uri().servers().getFirst());
    private final WireClient consumer = new WireClient(proxies.start(
            KafkaProxies.CONFIG,
            new MetadataUri(
                    List.of(relay.address()),
                    cluster.uri().tree(),
                    cluster.uri().root())));
    private final Namespace direct =
            Namespaces.connect(cluster.uri().toString(), proxies.namespace()).join();

    OwnerConfirmationTest() throws IOException {}

    @BeforeEach
    void writeBacklog() {
        direct.create("idle").join();
        StreamWriter writer =
                direct.openWriter(direct.create("backlog").join().name()).join();
        for (int i = 0; i < RECORDS; i++) {
            writer.append(LogRecord.of(new byte[RECORD_BYTES])).join();
        }
        writer.close().join();
    }

    @AfterEach
    void close() throws IOException {
        try (cluster;
                relay;
                proxies;
                direct;
                consumer) {
            relay.dropResponses(false);
            relay.disconnect();
        }
    }

    /** Returns how many checks a bookie has answered. */
    private long checks() {
        return cluster.bookie(0).metrics().series().stream()
                .filter(series -> series.name().equals("daybook.request.seconds")
                        && series.tags().contains("bookie-info"))
                .mapToLong(Metrics.Series::value)
                .sum();
    }

    /** Fetches one record of the backlog, and the end of the other topics. */
    private void fetchOne(long offset, List<String> topics) throws IOException {
        FetchRequestData request = WireClient.fetchOf(topics);
        WireClient.partition(request, 0).setFetchOffset(offset).setPartitionMaxBytes(1);
        PartitionData result = consumer.fetch(request).getFirst();
        assertThat(WireClient.offsets(result)).containsExactly(offset);
        assertThat(result.highWatermark()).isEqualTo(RECORDS);
    }

    @Test
    void fetchesThatStayBehindShareChecks() throws IOException {
        long start = checks();
        for (int offset = 0; offset < RECORDS / 2; offset++) {
            fetchOne(offset, List.of("backlog"));
        }

        assertThat(checks() - start).isLessThan(RECORDS / 2);
    }

    @Test
    void consumerThatCatchesUpDoesNotStopBeforeTheRecordsOfAnUnnoticedWriter() throws IOException {
        for (int offset = 0; offset < RECORDS / 2; offset++) {
            fetchOne(offset, List.of("backlog"));
        }
        relay.dropResponses(true);
        // Fetching the idle topic forces a check, so that the next fetch finds a recent one.
        consumer.fetch("idle", 0);
        StreamWriter writer = direct.openWriter("backlog").join();
        writer.append(LogRecord.of("new")).join();

        PartitionData last = consumer.fetch("backlog", RECORDS / 2);
        for (long next = RECORDS / 2 + WireClient.offsets(last).size();
                next < RECORDS;
                next += WireClient.offsets(last).size()) {
            last = consumer.fetch("backlog", next);
        }

        assertThat(last.highWatermark()).isIn(-1L, RECORDS + 1L);
        writer.close().join();
    }

    @Test
    void everyFetchIsCheckedIfOnePartitionIsAtItsEnd() throws IOException {
        long start = checks();
        for (int offset = 0; offset < 20; offset++) {
            fetchOne(offset, List.of("backlog", "idle"));
        }

        Awaiting.until("all fetches have been checked", () -> checks() - start >= 20);
    }
}
