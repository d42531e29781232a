package io.daybook.proxy.kafka.group;

import io.daybook.base.audit.RateLimitedLog;
import io.daybook.base.exec.Futures;
import io.daybook.base.time.SystemClock;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Chooses the error of an offset request that depends on whether a metadata restore is in progress. Thread-safe. */
final class RestoreCheck {
    private final Supplier<CompletableFuture<Boolean>> isRestoring;
    private final RateLimitedLog warnings;

    RestoreCheck(Supplier<CompletableFuture<Boolean>> isRestoring, Consumer<String> warnings) {
        this.isRestoring = isRestoring;
        this.warnings = new RateLimitedLog(warnings);
    }

    /** Completes with NONE if no restore is in progress. A failed check is logged at a limited rate, because clients retry. */
    CompletableFuture<Errors> error(Errors ifRestoring, Errors ifUnknown) {
        return error(isRestoring.get(), ifRestoring, ifUnknown);
    }

    /**
     * Chooses the error for a topic in which a group has the offsets of another stream. That stream may get the name back during a restore.
     *
     * @param keepsName finds out whether an operator has ruled that out
     */
    CompletableFuture<Errors> errorIfSuperseded(
            String group, String topic, Supplier<CompletableFuture<Boolean>> keepsName) {
        CompletableFuture<Boolean> undecided = isRestoring
                .get()
                .thenCompose(restoring -> restoring
                        ? keepsName.get().thenApply(kept -> !kept)
                        : CompletableFuture.completedFuture(false));
        return error(undecided, Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.COORDINATOR_NOT_AVAILABLE)
                .thenApply(error -> {
                    if (error == Errors.UNKNOWN_TOPIC_OR_PARTITION) {
                        warnings.log(
                                "a Kafka group waits, because its offsets belong to another stream than a restore has left under their topic's name",
                                "group %1$s, topic %2$s; give that stream its name back, or keep the topic with 'daybook stream rename %2$s %2$s'"
                                        .formatted(group, topic),
                                SystemClock.INSTANCE.nanos());
                    }
                    return error;
                });
    }

    private CompletableFuture<Errors> error(CompletableFuture<Boolean> check, Errors ifRestoring, Errors ifUnknown) {
        return check.handle((restoring, failure) -> {
            if (failure == null) {
                return restoring ? ifRestoring : Errors.NONE;
            }
            warnings.log(
                    "refused a Kafka offset request with %s, because the check for a metadata restore failed"
                            .formatted(ifUnknown),
                    Futures.cause(failure).toString(),
                    SystemClock.INSTANCE.nanos());
            return ifUnknown;
        });
    }
}
