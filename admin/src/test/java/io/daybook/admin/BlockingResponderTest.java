package io.daybook.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BlockingResponderTest {

    @Test
    void rejectsRequestsWhenTheQueueBehindAHangingTaskIsFull() {
        BlockingResponder responses = new BlockingResponder("disks");
        CompletableFuture<HttpStatus> disk = new CompletableFuture<>();
        List<CompletableFuture<HttpResponse>> taken = Stream.generate(
                        () -> responses.submit(() -> HttpResponse.of(disk.join())))
                .limit(1 + BlockingResponder.QUEUE_SIZE_MAX)
                .toList();

        CompletableFuture<HttpResponse> tooMany = responses.submit(() -> HttpResponse.of(HttpStatus.OK));
        disk.complete(HttpStatus.OK);

        AggregatedHttpResponse refusal = tooMany.join().aggregate().join();
        assertThat(refusal.status()).isEqualTo(HttpStatus.SERVICE_UNAVAILABLE);
        assertThat(refusal.contentUtf8()).contains("256 requests for the disks are already queued");
        assertThat(taken)
                .extracting(response -> response.join().aggregate().join().status())
                .containsOnly(HttpStatus.OK);
    }
}
