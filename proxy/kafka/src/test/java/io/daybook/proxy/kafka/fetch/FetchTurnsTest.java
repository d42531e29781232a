package io.daybook.proxy.kafka.fetch;

import static io.daybook.proxy.kafka.fetch.WireClient.fetchOf;
import static io.daybook.proxy.kafka.fetch.WireClient.offsets;
import static io.daybook.proxy.kafka.fetch.WireClient.partition;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.transport.PageQueue;
import io.netty.util.concurrent.DefaultEventExecutor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Checks that large responses are assembled in turns of the {@link PageQueue}, like the pages of other protocols. */
@Isolated
final class FetchTurnsTest {
    private static final KafkaProxies PROXIES = KafkaProxies.shared();
    private static final int RECORD_BYTES = 10_000;
    private static final int BATCH_RECORDS = 10;

    private final WireClient client = new WireClient(PROXIES.first());
    private final DefaultEventExecutor busy = new DefaultEventExecutor();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    FetchTurnsTest() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        released.complete(true);
        client.close();
        busy.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private static byte[] value(long offset) {
        byte[] value = new byte[RECORD_BYTES];
        new Random(offset).nextBytes(value);
        return value;
    }

    private String topicWith(int records) throws Exception {
        String topic = KafkaProxies.uniqueName();
        try (Admin admin = PROXIES.admin()) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        }
        for (int first = 0; first < records; first += BATCH_RECORDS) {
            client.produce(
                    topic,
                    IntStream.range(first, first + BATCH_RECORDS)
                            .mapToObj(offset -> new SimpleRecord(1_000, value(offset)))
                            .toList());
        }
        return topic;
    }

    /** Checks that the records are intact and start at offset 0, and returns their number. */
    private static int verify(PartitionData partition) {
        int count = 0;
        for (RecordBatch batch : FetchResponse.recordsOrFail(partition).batches()) {
            batch.ensureValid();
            for (var record : batch) {
                assertThat(record.offset()).isEqualTo(count);
                assertThat(record.value()).isEqualTo(ByteBuffer.wrap(value(count++)));
            }
        }
        return count;
    }

    @Test
    void waitsForATurnUnlessTheResponseIsSmall() throws Exception {
        String topic = topicWith(50);
        busy.execute(released::join);
        while (PageQueue.SHARED.waiting() == 0) {
            PageQueue.SHARED.awaitTurn(PageQueue.LARGE_PAGE_BYTES, false, busy);
        }

        client.send(fetchOf(topic, 0).setMinBytes(50 * RECORD_BYTES).setMaxWaitMs(60_000), 12);
        Awaiting.until("the fetch waits", () -> PageQueue.SHARED.waiting() == 2);

        try (WireClient quiet = new WireClient(PROXIES.first())) {
            assertThat(offsets(quiet.fetch(topic, 49))).containsExactly(49L);
        }
        released.complete(true);
        assertThat(verify(client.receiveFetch().getFirst())).isEqualTo(50);
    }

    @Test
    void fillsAResponseInSeveralTurnsUpToTheClientsLimits() throws Exception {
        FetchRequestData request = fetchOf(List.of(topicWith(350), topicWith(30), topicWith(10)));
        partition(request, 0).setPartitionMaxBytes(250 * RECORD_BYTES + RECORD_BYTES / 2);
        request.setMinBytes(290 * RECORD_BYTES).setMaxWaitMs(60_000);

        List<PartitionData> partitions = client.fetch(request);

        assertThat(partitions).extracting(FetchTurnsTest::verify).containsExactly(250, 30, 10);
    }
}
