package io.daybook.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.service.ServiceLimits;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeadlinesTest {
    private static final String TIMEOUT = "grpc-timeout";

    private static HttpRequest request(String timeout) {
        return HttpRequest.of(RequestHeaders.of(HttpMethod.POST, "/", TIMEOUT, timeout));
    }

    @Test
    void appliesDefaultDeadlineAndExtendsItForLongPoll() {
        for (HttpRequest request : List.of(HttpRequest.of(HttpMethod.POST, "/"), request("0n"))) {
            ServiceRequestContext context = ServiceRequestContext.of(request);

            assertThat(Deadlines.withDefault(context, request).headers().get(TIMEOUT))
                    .isEqualTo("60000m");
            Deadlines.replaceDefault(context, ServiceLimits.readTimeout(Duration.ofMinutes(5)));

            Awaiting.until("the time limit is extended", () -> context.requestTimeoutMillis() >= 360_000);
        }
    }

    @Test
    void keepsClientDeadline() {
        HttpRequest request = request("2H");
        ServiceRequestContext context = ServiceRequestContext.of(request);
        long before = context.requestTimeoutMillis();

        assertThat(Deadlines.withDefault(context, request).headers().get(TIMEOUT))
                .isEqualTo("2H");
        Deadlines.replaceDefault(context, Duration.ofMinutes(6));

        assertThat(context.requestTimeoutMillis()).isEqualTo(before);
    }
}
