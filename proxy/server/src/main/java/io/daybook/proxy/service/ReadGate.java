package io.daybook.proxy.service;

import io.daybook.base.exec.Promise;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.Refusals;
import io.daybook.proxy.owned.StreamTransfers;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Fails all reads with Unavailable while this proxy is cut off from the bookies, so that clients use another. Thread-safe. */
final class ReadGate {
    private final ProxyComponents serving;
    private final StreamTransfers transfers;
    private final Set<CompletableFuture<?>> inFlight = Collections.synchronizedSet(new LinkedHashSet<>());

    ReadGate(ProxyComponents serving) {
        this.serving = serving;
        this.transfers = serving.owned().transfers();
        serving.loop().run(() -> transfers.addDrainParticipant(this::onDrainChange));
    }

    /** Starts a read, which must release its resources through a {@link Cleanup}, because its result may be dropped. */
    <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> read) {
        if (transfers.isCutOff()) {
            return CompletableFuture.failedFuture(Refusals.cutOff());
        }
        CompletableFuture<T> result = read.get().copy();
        inFlight.add(result);
        result.whenComplete((value, failure) -> inFlight.remove(result));
        if (transfers.isCutOff()) {
            // onDrainChange() may have missed this read.
            result.completeExceptionally(Refusals.cutOff());
        }
        return result;
    }

    private Promise<Void> onDrainChange() {
        serving.tails().setCutOff(transfers.isCutOff());
        if (transfers.isCutOff()) {
            List.copyOf(inFlight).forEach(read -> read.completeExceptionally(Refusals.cutOff()));
        }
        return serving.loop().completed(null);
    }
}
