package io.daybook.ledger.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class QuorumLedgerClientTest {
    @ParameterizedTest
    @CsvSource({"1, 2", "5, 2", "60, 24", "3600, 30"})
    void waitsLongerForSlowBookiesWithALongerAddTimeout(long addSeconds, long closeSeconds) {
        assertThat(QuorumLedgerClient.pendingAddsTimeout(Duration.ofSeconds(addSeconds)))
                .hasSeconds(closeSeconds);
    }
}
