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
 * Requests that wait together for one lookup of a ledger's metadata: those that would create the ledger on this bookie
 * (R65a), and the first adds and fences of each connection (see {@link LedgerGuard}).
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

    /** Lets an add go on once metadata confirms it, when the ledger has a key, or refuses it. */
    void askAdd(byte[] key, boolean recovery, @Nullable Object connection, Runnable go, StatusAnswer refused) {
        ask(new Request(key, true, !recovery, connection, go, refused));
    }

    /** The same for a fence. */
    void askFence(byte[] key, @Nullable Object connection, Runnable go, StatusAnswer refused) {
        ask(new Request(key, false, false, connection, go, refused));
    }

    /** The same for a request that only needs the ledger to have a key. */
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
            LOG.warn("metadata could not be asked, requests that need it are refused ledger={}", ledger.id(), failure);
        }
        boolean known = ledger.hasKey();
        boolean reused = facts != null && ledger.compare(facts.creationToken());
        for (Request request : asked) {
            Status verdict = failure != null ? Status.IO_ERROR : request.verdict(facts, known);
            if (reused) {
                request.go.run();
            } else if (verdict == Status.OK && facts != null) {
                ledger.adopt(request.key, facts);
                ledger.admit(request.connection, request.normalAdd, epoch);
                request.go.run();
            } else {
                if (verdict == Status.NO_SUCH_LEDGER || verdict == Status.UNAUTHORIZED) {
                    LOG.warn("a request was refused after a metadata lookup ledger={} answer={}", ledger.id(), verdict);
                }
                request.refused.done(verdict);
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

        /** Decides the request. {@code known} is whether this bookie had a key for the ledger before the lookup. */
        Status verdict(LedgerLookup.@Nullable Facts facts, boolean known) {
            if (facts == null) {
                return add ? Status.FENCED : Status.NO_SUCH_LEDGER; // as for a deleted ledger (R65)
            }
            if (facts.masterKey() != null && !MessageDigest.isEqual(facts.masterKey(), key)) {
                return Status.UNAUTHORIZED;
            }
            if (normalAdd && !facts.open()) {
                // A slow bookie may receive its copies after the writer has closed the ledger. Its own fence decides.
                return known ? Status.OK : Status.FENCED;
            }
            if (normalAdd && !facts.here()) {
                return Status.UNKNOWN_STATE; // its writer, if there is one, replaces us
            }
            return Status.OK;
        }
    }
}
