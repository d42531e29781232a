package io.daybook.bookie.journal;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.BookieException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * The appends that share one write and one sync. They are grouped by the caller's loop, so that completing them takes
 * only one task per loop.
 *
 * <p>That task also releases the payloads, because a pooled buffer is cheapest to release on the thread that allocated
 * it.
 */
final class JournalGroup {
    private final List<CallerBatch> batches = new ArrayList<>(4);
    // The batch of the previous append. Consecutive appends usually come from the same loop.
    private @Nullable CallerBatch last;

    boolean isEmpty() {
        return batches.isEmpty();
    }

    void add(PendingAppend append) {
        CallerBatch batch = last;
        if (batch == null || batch.caller != append.caller) {
            batch = batchFor(append);
            last = batch;
        }
        batch.add(append);
    }

    /** Completes all appends, each on its caller's loop and in append order. A null {@code failure} means success. */
    void complete(@Nullable BookieException failure) {
        for (CallerBatch batch : batches) {
            batch.failure = failure;
            try {
                batch.caller.execute(batch);
            } catch (RejectedExecutionException closed) {
                // The caller's loop has been closed, so only the payloads need to be released.
                batch.release();
            }
        }
    }

    /** Takes the appends out of this group, which must not be used again. Those of each caller keep their order. */
    List<PendingAppend> dissolve() {
        List<PendingAppend> appends = new ArrayList<>();
        for (CallerBatch batch : batches) {
            for (PendingAppend each = batch.first; each != null; each = each.next) {
                appends.add(each);
            }
        }
        appends.forEach(append -> append.next = null);
        return appends;
    }

    private CallerBatch batchFor(PendingAppend append) {
        for (CallerBatch batch : batches) {
            if (batch.caller == append.caller) {
                return batch;
            }
        }
        var batch = new CallerBatch(append.caller);
        batches.add(batch);
        return batch;
    }

    /** The appends of one caller loop, as a linked list. */
    private static final class CallerBatch implements Runnable {
        private final Loop caller;
        private @Nullable PendingAppend first;
        private @Nullable PendingAppend last;
        private @Nullable BookieException failure;

        CallerBatch(Loop caller) {
            this.caller = caller;
        }

        void add(PendingAppend append) {
            if (last == null) {
                first = append;
            } else {
                last.next = append;
            }
            last = append;
        }

        @Override
        public void run() {
            for (PendingAppend each = first; each != null; each = each.next) {
                each.releasePayload();
                each.completion.done(failure);
            }
        }

        void release() {
            for (PendingAppend each = first; each != null; each = each.next) {
                each.releasePayload();
            }
        }
    }
}
