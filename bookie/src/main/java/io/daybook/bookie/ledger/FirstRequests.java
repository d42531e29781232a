package io.daybook.bookie.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.ledger.protocol.Status;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The requests that wait for a lookup of a ledger's metadata, and share that lookup. A lookup is needed before the
 * ledger is created on this bookie (R65a), and for the first add or fence on each connection (see {@link LedgerGuard}).
 */
final class FirstRequests {
    private static final Logger LOG = LoggerFactory.getLogger(FirstRequests.class);
    private static final int WAITING_MAX = 10_000;

    private final HostedLedger ledger;
    private final Loop loop;
    private final LedgerLookup lookup;
    private ArrayDeque<Request> waiting = new ArrayDeque<>();
    private boolean reading;

    FirstRequests(HostedLedger ledger, Loop loop, LedgerLookup lookup) {
        this.ledger = ledger;
        this.loop = loop;
        this.lookup = lookup;
    }

    /**
     * Runs {@code action} if the metadata permits the add, and otherwise calls {@code onRefused}. The ledger has a key
     * by the time {@code action} runs.
     */
    void askAdd(byte[] key, boolean recovery, @Nullable Object connection, Runnable go, StatusAnswer refused) {
        ask(new Request(key, true, !recovery, connection, go, refused));
    }

    /** Like {@link #checkAdd}, but for a fence request. */
    void askFence(byte[] key, @Nullable Object connection, Runnable go, StatusAnswer refused) {
        ask(new Request(key, false, false, connection, go, refused));
    }

    /** Like {@link #checkAdd}, but for a request that only requires the ledger to have a key. */
    void askOther(byte[] key, Runnable go, StatusAnswer refused) {
        ask(new Request(key, false, false, null, go, refused));
    }

    private void ask(Request request) {
        if (waiting.size() >= WAITING_MAX) {
            request.refused.done(Status.BUSY);
            return;
        }
        waiting.add(request);
        if (!reading) {
            reading = true;
            ledger.began();
            long epoch = ledger.guardEpoch();
            Futures.whenDone(lookup.read(ledger.id(), loop), loop, (facts, failure) -> answered(epoch, facts, failure));
        }
    }

    private void answered(long epoch, LedgerLookup.@Nullable Facts facts, @Nullable Throwable failure) {
        reading = false;
        ArrayDeque<Request> asked = waiting;
        waiting = new ArrayDeque<>();
        if (failure != null) {
            LOG.warn("cannot read the ledger's metadata; rejecting the requests that need it ledger={}", ledger.id(), failure);
        }
        boolean known = ledger.hasKey();
        boolean reused = facts != null && ledger.compare(facts.creationToken());
        for (Request request : asked) {
            Status status = failure != null ? Status.IO_ERROR : request.verdict(facts, known);
            if (reused) {
                request.go.run();
            } else if (status == Status.OK && facts != null) {
                ledger.adopt(request.key, facts);
                ledger.admit(request.connection, request.normalAdd, epoch);
                request.go.run();
            } else {
                if (status == Status.NO_SUCH_LEDGER || status == Status.UNAUTHORIZED) {
                    LOG.warn("rejected a request after a metadata lookup ledger={} status={}", ledger.id(), status);
                }
                request.refused.done(status);
            }
        }
        ledger.ended();
    }

    private record Request(
            byte[] key,
            boolean add,
            boolean normalAdd,
            @Nullable Object connection,
            Runnable go,
            StatusAnswer refused) {

        /**
         * Returns OK if the request may proceed. {@code known} is whether this bookie had the ledger's key before the
         * lookup.
         */
        Status verdict(LedgerLookup.@Nullable Facts facts, boolean known) {
            if (facts == null) {
                // A ledger without metadata is treated as deleted (R65).
                return add ? Status.FENCED : Status.NO_SUCH_LEDGER;
            }
            if (facts.masterKey() != null && !MessageDigest.isEqual(facts.masterKey(), key)) {
                return Status.UNAUTHORIZED;
            }
            if (normalAdd && !facts.open()) {
                // A slow bookie may receive its copies after the writer has closed the ledger. If the bookie already
                // knows the ledger, only its local fence can reject the add.
                return known ? Status.OK : Status.FENCED;
            }
            if (normalAdd && !facts.here()) {
                // This bookie is not in the current ensemble. The error makes an active writer replace it.
                return Status.UNKNOWN_STATE;
            }
            return Status.OK;
        }
    }
}
