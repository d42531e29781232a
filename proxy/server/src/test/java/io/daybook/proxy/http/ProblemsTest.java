package io.daybook.proxy.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ShuttingDownException;
import com.linecorp.armeria.common.stream.AbortedStreamException;
import com.linecorp.armeria.common.stream.CancelledSubscriptionException;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class ProblemsTest {
    private static AggregatedHttpResponse render(Throwable failure) {
        return Problems.of(new CompletionException(failure)).aggregate().join();
    }

    /** Only failures that are rendered as 500 are logged. */
    @Test
    void doesNotReportDisconnectAsInternalError() {
        assertThat(List.of(
                        new CancellationException(),
                        ClosedSessionException.get(),
                        ClosedStreamException.get(),
                        AbortedStreamException.get(),
                        CancelledSubscriptionException.get()))
                .allMatch(failure -> render(failure).status().equals(HttpStatus.SERVICE_UNAVAILABLE));
    }

    @Test
    void reportsShutdownAsRetriable() {
        assertThat(render(ShuttingDownException.get()).status()).isEqualTo(HttpStatus.SERVICE_UNAVAILABLE);
    }

    @Test
    void addsRetryDelayToOverloadAndUnavailability() {
        assertThat(List.of(
                        new StreamException.Throttled("full"),
                        new StreamException.Unavailable(Outcome.NOT_APPLIED, "starting", null)))
                .allMatch(failure -> "1".equals(render(failure).headers().get("retry-after")));
    }

    @Test
    void addsChallengeToEveryUnauthorizedResponse() {
        assertThat(List.of(
                        render(new StreamException.Unauthenticated(Outcome.NOT_APPLIED, "no token")),
                        Problems.of(HttpStatus.UNAUTHORIZED, "UNAUTHENTICATED", "no token")
                                .aggregate()
                                .join()))
                .allMatch(response -> "Bearer".equals(response.headers().get("www-authenticate")));
    }
}
