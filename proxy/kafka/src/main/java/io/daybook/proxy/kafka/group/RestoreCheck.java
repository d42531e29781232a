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
        return isRestoring.get().handle((restoring, failure) -> {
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
