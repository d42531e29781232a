package io.daybook.stream.reader;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.stream.Records;
import org.jspecify.annotations.Nullable;

/** A read request that is waiting for records, with its size limits. Confined to the reader's loop. */
final class PendingRead {
    final Promise<Records> promise;
    final int maxRecords;
    final long maxBytes;
    private Loop.@Nullable Timer timer;

    PendingRead(Promise<Records> promise, int maxRecords, long maxBytes) {
        this.promise = promise;
        this.maxRecords = maxRecords;
        this.maxBytes = maxBytes;
    }

    /** Sets the timer that ends the wait. It is cancelled when the read completes. */
    void setTimer(Loop.Timer timeout) {
        timer = timeout;
    }

    /** Completes the read. Returns false if the caller has already cancelled it. */
    boolean complete(Records records) {
        stopTimer();
        return promise.complete(records);
    }

    void fail(Throwable failure) {
        stopTimer();
        promise.completeExceptionally(failure);
    }

    void stopTimer() {
        if (timer != null) {
            timer.cancel();
        }
    }
}
