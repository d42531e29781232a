package io.daybook.proxy.service;

import io.daybook.stream.StreamReader;
import java.util.concurrent.CompletableFuture;

/** Releases the resources of one operation if it fails or is cancelled. Thread-safe. */
final class Cleanup {
    private final CompletableFuture<?> operation;

    Cleanup(CompletableFuture<?> operation) {
        this.operation = operation;
    }

    /** Runs {@code release} when the operation fails or is cancelled, or immediately if that has happened. */
    void add(Runnable release) {
        operation.whenComplete((result, failure) -> {
            if (failure != null) {
                release.run();
            }
        });
    }

    /** Registers a reader to be closed, which also ends a read that is waiting. */
    void add(StreamReader reader) {
        add(reader::close);
    }

    /** Returns whether the result of the operation is no longer wanted. */
    boolean isAbandoned() {
        return operation.isCompletedExceptionally();
    }
}
