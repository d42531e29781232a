package io.daybook.proxy.service;

import io.daybook.base.exec.Promise;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.StreamTransfers;
import io.daybook.stream.StreamException.Outcome;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Fails reads and cursor commits with Unavailable while this proxy is cut off from the bookies, so that clients use
 * another proxy. Thread-safe.
 */
final class ReadGate {
    private final ProxyComponents serving;
    private final StreamTransfers transfers;

    /** The requests in flight, each with the outcome to report if a cut-off interrupts it. */
    private final Map<CompletableFuture<?>, Outcome> inFlight = Collections.synchronizedMap(new LinkedHashMap<>());

    ReadGate(ProxyComponents serving) {
        this.serving = serving;
        this.transfers = serving.owned().transfers();
        serving.loop().run(() -> transfers.addDrainParticipant(this::onDrainChange));
    }

    /** Starts a read. A cut-off discards its result, so it must free its resources itself, with a {@link Cleanup}. */
    <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> read) {
        return run(read, Outcome.NOT_APPLIED);
    }

    /** Starts a commit, which needs the bookies to compare its offset with the tail. */
    <T> CompletableFuture<T> commit(Supplier<CompletableFuture<T>> commit) {
        return run(commit, Outcome.UNKNOWN);
    }

    private <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> request, Outcome ifInterrupted) {
        if (transfers.isCutOff()) {
            return CompletableFuture.failedFuture(SharedTails.cutOffFailure(Outcome.NOT_APPLIED));
        }
        CompletableFuture<T> result = request.get().copy();
        inFlight.put(result, ifInterrupted);
        result.whenComplete((value, failure) -> inFlight.remove(result));
        if (transfers.isCutOff()) {
            // onDrainChange() may have missed this request.
            result.completeExceptionally(SharedTails.cutOffFailure(ifInterrupted));
        }
        return result;
    }

    private Promise<Void> onDrainChange() {
        serving.tails().setCutOff(transfers.isCutOff());
        if (transfers.isCutOff()) {
            Map<CompletableFuture<?>, Outcome> interrupted = new LinkedHashMap<>();
            inFlight.forEach(interrupted::put);
            interrupted.forEach(
                    (request, outcome) -> request.completeExceptionally(SharedTails.cutOffFailure(outcome)));
        }
        return serving.loop().completed(null);
    }
}
