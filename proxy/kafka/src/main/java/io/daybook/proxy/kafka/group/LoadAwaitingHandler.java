package io.daybook.proxy.kafka.group;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Repeats a request for a short time while its groups are loading. Each group log is created and loaded at its first
 * use, so a healthy cluster would otherwise report an error that kafkajs treats as a crash of its consumer.
 *
 * <p>This does not suit OffsetCommit, because a later commit of the connection could overtake a repeated one.
 *
 * <p>Thread safety: thread-safe.
 */
record LoadAwaitingHandler(Loop loop, ApiHandler handler) implements ApiHandler {
    private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(20);

    /** A request with no other result has changed nothing. */
    private static final Set<Errors> ONLY_LOADING = Set.of(Errors.COORDINATOR_LOAD_IN_PROGRESS);

    @Override
    public CompletableFuture<AbstractResponse> handle(KafkaRequest request) {
        return attempt(request, Deadline.after(loop.clock(), LOAD_TIMEOUT));
    }

    private CompletableFuture<AbstractResponse> attempt(KafkaRequest request, Deadline deadline) {
        return handler.handle(request).thenCompose(result -> {
            AbstractResponse response = Objects.requireNonNull(result);
            if (!response.errorCounts().keySet().equals(ONLY_LOADING) || deadline.expired(loop.clock())) {
                return CompletableFuture.completedFuture(response);
            }
            return Async.on(loop, () -> Async.delay(loop, RETRY_BACKOFF))
                    .thenComposeAsync(
                            waited -> attempt(request, deadline),
                            request.connection().executor());
        });
    }
}
