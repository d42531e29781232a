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
    private final List<Share> shares = new ArrayList<>(4);
    // The batch of the previous append. Consecutive appends usually come from the same loop.
    private @Nullable Share last;

    boolean isEmpty() {
        return shares.isEmpty();
    }

    void add(PendingAppend append) {
        Share share = last;
        if (share == null || share.caller != append.caller) {
            share = shareOf(append);
            last = share;
        }
        share.add(append);
    }

    /** Completes all appends, each on its caller's loop and in append order. A null {@code failure} means success. */
    void tell(@Nullable BookieException failure) {
        for (Share share : shares) {
            share.failure = failure;
            try {
                share.caller.execute(share);
            } catch (RejectedExecutionException closed) {
                // The caller's loop has been closed, so only the payloads need to be released.
                share.release();
            }
        }
    }

    private Share shareOf(PendingAppend append) {
        for (Share share : shares) {
            if (share.caller == append.caller) {
                return share;
            }
        }
        var share = new Share(append.caller);
        shares.add(share);
        return share;
    }

    /** The appends of one caller loop, as a linked list. */
    private static final class Share implements Runnable {
        private final Loop caller;
        private @Nullable PendingAppend first;
        private @Nullable PendingAppend last;
        private @Nullable BookieException failure;

        Share(Loop caller) {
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
