package io.daybook.proxy.kafka.fetch;

import static io.daybook.proxy.kafka.fetch.WireClient.fetchOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class FetchSessionTest {
    private static final short VERSION = 12;
    private static final int ID = 7;
    private static final int BYTES_FOR_TWO = 700;

    private final Semaphore memory = new Semaphore(BYTES_FOR_TWO);
    private final FetchSession session = new FetchSession(memory, () -> ID);

    private static FetchRequestData request(int epoch, String... topics) {
        return fetchOf(List.of(topics)).setSessionId(ID).setSessionEpoch(epoch);
    }

    private FetchResponseData serve(FetchRequestData request, Errors error) {
        Map<FetchTarget, PartitionData> results = new LinkedHashMap<>();
        for (FetchTarget target : session.apply(request, VERSION).keySet()) {
            results.put(
                    target,
                    new PartitionData().setErrorCode(error.code()).setHighWatermark(error == Errors.NONE ? 0 : -1));
        }
        return session.respond(request, results);
    }

    private void assertRefused(FetchRequestData request, int version, Errors error) {
        assertThatThrownBy(() -> session.apply(request, (short) version)).isSameAs(error.exception());
    }

    @Test
    void reportsEveryErrorAndItsEnd() {
        serve(request(0, "a"), Errors.KAFKA_STORAGE_ERROR);
        assertThat(serve(request(1), Errors.KAFKA_STORAGE_ERROR).responses()).hasSize(1);
        assertThat(serve(request(2), Errors.NONE).responses()).hasSize(1);
        assertThat(serve(request(3), Errors.NONE).responses()).isEmpty();
    }

    @Test
    void refusesRequestsThatDoNotContinueIt() {
        serve(request(0, "a"), Errors.NONE);
        assertRefused(request(2), VERSION, Errors.INVALID_FETCH_SESSION_EPOCH);
        assertRefused(request(1), 13, Errors.FETCH_SESSION_TOPIC_ID_ERROR);
        assertThat(serve(request(-1), Errors.NONE).sessionId()).isZero();
        assertRefused(request(1), VERSION, Errors.FETCH_SESSION_ID_NOT_FOUND);
    }

    @Test
    void endsWithItsLastPartition() {
        serve(request(0, "a"), Errors.NONE);
        ForgottenTopic forgotten = new ForgottenTopic().setTopic("a").setPartitions(List.of(0));
        assertThat(serve(request(1).setForgottenTopicsData(List.of(forgotten)), Errors.NONE)
                        .sessionId())
                .isZero();
        assertThat(memory.availablePermits()).isEqualTo(BYTES_FOR_TWO);
    }

    @Test
    void fallsBackToFullFetchesWithoutMemory() {
        assertThat(serve(request(0, "a", "b"), Errors.NONE).sessionId()).isEqualTo(ID);
        assertRefused(request(1, "c"), VERSION, Errors.FETCH_SESSION_ID_NOT_FOUND);
        FetchResponseData full = serve(request(0, "a", "b", "c"), Errors.NONE);
        assertThat(full.sessionId()).isZero();
        assertThat(full.responses()).hasSize(3);
        assertThat(memory.availablePermits()).isEqualTo(BYTES_FOR_TWO);
    }
}
