package io.daybook.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ShuttingDownException;
import org.junit.jupiter.api.Test;

class ProblemTest {
    @Test
    void reportsShutdownAsRetriable() {
        AggregatedHttpResponse response =
                Problem.of(ShuttingDownException.get()).aggregate().join();

        assertThat(response.status()).isEqualTo(HttpStatus.SERVICE_UNAVAILABLE);
        assertThat(response.contentUtf8()).contains("shutting down");
    }
}
