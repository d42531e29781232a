package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class UnavailablePartitionsTest {
    private final UnavailablePartitions unavailable = new UnavailablePartitions();
    private boolean sharedOutage;

    private Errors sent(Errors error, int version, int intervals) {
        PartitionData result = new PartitionData().setErrorCode(error.code());
        unavailable.adapt(
                List.of(result), (short) version, sharedOutage, intervals * UnavailablePartitions.ERROR_INTERVAL_NANOS);
        return Errors.forCode(result.errorCode());
    }

    @Test
    void sendsOlderClientsAnOccasionalErrorButNeverTwoInARow() {
        assertThat(sent(Errors.KAFKA_STORAGE_ERROR, 11, 0)).isEqualTo(Errors.NONE);
        assertThat(sent(Errors.KAFKA_STORAGE_ERROR, 11, 1)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(sent(Errors.KAFKA_STORAGE_ERROR, 11, 9)).isEqualTo(Errors.NONE);
    }

    @Test
    void sendsNoErrorIfNoOtherProxyCanDoBetter() {
        sharedOutage = true;
        assertThat(sent(Errors.KAFKA_STORAGE_ERROR, 11, 0)).isEqualTo(Errors.NONE);
        assertThat(sent(Errors.KAFKA_STORAGE_ERROR, 11, 9)).isEqualTo(Errors.NONE);
    }

    @Test
    void keepsOtherErrorsAndThoseOfNewerClients() {
        assertThat(sent(Errors.CORRUPT_MESSAGE, 11, 0)).isEqualTo(Errors.CORRUPT_MESSAGE);
        assertThat(sent(Errors.KAFKA_STORAGE_ERROR, 12, 0)).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    }
}
