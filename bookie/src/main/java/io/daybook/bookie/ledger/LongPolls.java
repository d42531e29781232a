package io.daybook.bookie.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.protocol.Status;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The long polls of one loop, which wait for a ledger's LAC (last add confirmed) to advance (R63a). Their number is
 * bounded, and they are cancelled when their connection closes. A poll holds a timer and a small object, but no thread.
 */
final class LongPolls {
    private final Loop loop;
    private static final long TIMEOUT_MAX_MILLIS = TimeUnit.HOURS.toMillis(1);

    private final int max;
    private final Map<Object, Set<Poll>> byRequester = new LinkedHashMap<>();
    private int parked;

    LongPolls(Loop loop, int max) {
        this.loop = loop;
        this.max = max;
    }

    /**
     * Parks a poll until {@link Poll#complete} is called or the timeout expires. The timeout is capped at one hour.
     *
     * @param ledgerPolls the set of all polls for {@code ledger}, which contains this poll until it ends
     */
    void park(
            HostedLedger ledger,
            Set<Poll> ledgerPolls,
            long previousLac,
            long timeoutMillis,
            Object requester,
            PollCallback callback) {
        if (parked >= max || !callback.wanted()) {
            // The connection may have closed while the ledger was being loaded.
            callback.refused(Status.BUSY);
            return;
        }
        parked++;
        Poll poll = new Poll(ledger, ledgerPolls, previousLac, requester, callback);
        ledgerPolls.add(poll);
        byRequester.computeIfAbsent(requester, first -> new LinkedHashSet<>()).add(poll);
        long nanos = TimeUnit.MILLISECONDS.toNanos(Math.min(timeoutMillis, TIMEOUT_MAX_MILLIS));
        poll.timer = loop.schedule(nanos, () -> poll.complete(PollCallback.NO_UPDATE));
    }

    /** Completes each poll in {@code ledgerPolls} whose own previous LAC is at most {@code previousLac}. */
    static void wake(@Nullable Set<Poll> ledgerPolls, long previousLac, long updateMillis) {
        if (ledgerPolls != null) {
            for (Poll poll : List.copyOf(ledgerPolls)) {
                if (poll.previousLac <= previousLac) {
                    poll.complete(updateMillis);
                }
            }
        }
    }

    /** Cancels all polls of a closed connection. Their callbacks are notified, so that they can release resources. */
    void abandon(Object requester) {
        for (Poll poll : List.copyOf(byRequester.getOrDefault(requester, Set.of()))) {
            if (poll.unregister()) {
                poll.callback.refused(Status.BUSY);
                poll.ledger.dropIfUnknown();
            }
        }
    }

    int parked() {
        return parked;
    }

    /** A parked long poll. */
    final class Poll {
        private final HostedLedger ledger;
        private final Set<Poll> ledgerPolls;
        private final long previousLac;
        private final Object requester;
        private final PollCallback callback;
        private Loop.@Nullable Timer timer;

        private Poll(
                HostedLedger ledger, Set<Poll> ledgerPolls, long previousLac, Object requester, PollCallback callback) {
            this.ledger = ledger;
            this.ledgerPolls = ledgerPolls;
            this.previousLac = previousLac;
            this.requester = requester;
            this.callback = callback;
        }

        /** Completes this poll after an update or a timeout; see {@link PollCallback#completed}. */
        void complete(long updateMillis) {
            if (unregister()) {
                callback.completed(ledger, updateMillis);
                ledger.dropIfUnknown();
            }
        }

        /** Unregisters this poll. Returns false if it had already ended. */
        private boolean unregister() {
            if (!ledgerPolls.remove(this)) {
                return false;
            }
            parked--;
            if (timer != null) {
                timer.cancel();
            }
            Set<Poll> others = byRequester.get(requester);
            if (others != null && others.remove(this) && others.isEmpty()) {
                byRequester.remove(requester);
            }
            return true;
        }
    }
}
