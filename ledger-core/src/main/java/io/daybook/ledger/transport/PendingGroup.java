package io.daybook.ledger.transport;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.protocol.AddOutcomes;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * A pending group add. All entries share one deadline. The bookie may send several responses, which together report
 * each entry once.
 */
final class PendingGroup extends Pending {
    private final int count;
    private final Bookies.AddListener listener;
    // The number of entries that no response has reported yet.
    private int remaining;
    // The size of the unreported entries, estimated as if all entries were equally large.
    private int bytes;
    // The entries that partial responses have reported. Null until there is a partial response.
    private @Nullable BitSet reported;

    PendingGroup(Request.GroupAdd group, long timeoutNanos, Bookies.AddListener listener) {
        super(Operation.GROUP_ADD, EntryGroup.firstLedger(group.entries()), timeoutNanos);
        this.count = group.count();
        this.bytes = group.entries().readableBytes();
        this.listener = listener;
        this.remaining = count;
    }

    @Override
    int addBytes() {
        return bytes;
    }

    @Override
    boolean matches(Response response) {
        if (!(response instanceof Response.GroupAdd group)) {
            return response instanceof Response.Plain && response.status() != Status.OK;
        }
        if (group.status() != Status.OK) {
            return true;
        }
        AddOutcomes outcomes = group.outcomes();
        boolean valid = outcomes.count() == count && outcomes.reported() > 0;
        int from = 0;
        for (int run = 0; run < outcomes.runs() && valid; run++) {
            valid = outcomes.status(run) == null || !anyReported(from, outcomes.end(run));
            from = outcomes.end(run);
        }
        return valid;
    }

    @Override
    int settledBy(Response response) {
        AddOutcomes outcomes = outcomes(response);
        return outcomes == null ? bytes : (int) ((long) bytes * outcomes.reported() / remaining);
    }

    @Override
    boolean isLast(Response response) {
        AddOutcomes outcomes = outcomes(response);
        return outcomes == null || outcomes.reported() == remaining;
    }

    @Override
    void complete(BookieId bookie, Response response) {
        AddOutcomes outcomes = outcomes(response);
        if (outcomes == null) {
            completeRemaining(bookie, response.status(), null);
            return;
        }
        if (!isLast(response) && reported == null) {
            reported = new BitSet(count);
        }
        bytes -= settledBy(response);
        remaining -= outcomes.reported();
        if (reported != null) {
            // Update the state before the callbacks run.
            markReported(reported, outcomes);
        }
        int from = 0;
        for (int run = 0; run < outcomes.runs(); run++) {
            Status status = outcomes.status(run);
            if (status != null) {
                listener.onAdds(bookie, from, outcomes.end(run), status, null);
            }
            from = outcomes.end(run);
        }
    }

    @Override
    void fail(BookieId bookie, UnreachableException failure) {
        completeRemaining(bookie, Status.UNKNOWN_STATE, failure);
    }

    private void completeRemaining(BookieId bookie, Status status, @Nullable UnreachableException failure) {
        BitSet before = reported;
        int from = 0;
        while (from < count) {
            int to = before == null ? count : before.nextSetBit(from);
            to = to < 0 ? count : to;
            if (to > from) {
                listener.onAdds(bookie, from, to, status, failure);
            }
            from = before == null ? count : before.nextClearBit(to);
        }
        remaining = 0;
    }

    /** Returns the per-entry results of a response, or null if its one status applies to all unreported entries. */
    private static @Nullable AddOutcomes outcomes(Response response) {
        return response instanceof Response.GroupAdd group && group.status() == Status.OK ? group.outcomes() : null;
    }

    private static void markReported(BitSet reported, AddOutcomes outcomes) {
        int from = 0;
        for (int run = 0; run < outcomes.runs(); run++) {
            if (outcomes.status(run) != null) {
                reported.set(from, outcomes.end(run));
            }
            from = outcomes.end(run);
        }
    }

    private boolean anyReported(int from, int to) {
        BitSet before = reported;
        int next = before == null ? -1 : before.nextSetBit(from);
        return next >= 0 && next < to;
    }
}
