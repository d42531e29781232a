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
final class MetadataCheck {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataCheck.class);
    private static final int WAITING_MAX = 10_000;

    private final HostedLedger ledger;
    private final Loop loop;
    private final LedgerLookup lookup;
    private ArrayDeque<Request> waiting = new ArrayDeque<>();
    private boolean lookupInFlight;

    MetadataCheck(HostedLedger ledger, Loop loop, LedgerLookup lookup) {
        this.ledger = ledger;
        this.loop = loop;
        this.lookup = lookup;
    }

    /**
     * Runs {@code action} if the metadata permits the add, and otherwise calls {@code onRefused}. The ledger has a key
     * by the time {@code action} runs.
     */
    void checkAdd(
            byte[] key, boolean recovery, @Nullable Object connection, Runnable action, StatusCallback onRefused) {
        enqueue(new Request(recovery ? Kind.RECOVERY_ADD : Kind.ADD, key, connection, action, onRefused));
    }

    /** Like {@link #checkAdd}, but for a fence request. */
    void checkFence(byte[] key, @Nullable Object connection, Runnable action, StatusCallback onRefused) {
        enqueue(new Request(Kind.FENCE, key, connection, action, onRefused));
    }

    /**
     * Like {@link #checkAdd}, but for an explicit LAC. If the metadata also permits normal adds, the connection is
     * admitted for them. A writer can thus trigger the lookup in advance, and add its first entry while the metadata
     * store is unavailable.
     */
    void checkLac(byte[] key, @Nullable Object connection, Runnable action, StatusCallback onRefused) {
        enqueue(new Request(Kind.LAC, key, connection, action, onRefused));
    }

    private void enqueue(Request request) {
        if (waiting.size() >= WAITING_MAX) {
            request.onRefused.done(Status.BUSY);
            return;
        }
        waiting.add(request);
        if (!lookupInFlight) {
            lookupInFlight = true;
            ledger.beginOperation();
            long epoch = ledger.guardEpoch();
            Futures.whenDone(
                    lookup.read(ledger.id(), loop), loop, (facts, failure) -> onLookupDone(epoch, facts, failure));
        }
    }

    private void onLookupDone(long epoch, LedgerLookup.@Nullable Facts facts, @Nullable Throwable failure) {
        lookupInFlight = false;
        ArrayDeque<Request> requests = waiting;
        waiting = new ArrayDeque<>();
        if (failure != null) {
            LOG.warn(
                    "cannot read the ledger's metadata; rejecting the requests that need it ledger={}",
                    ledger.id(),
                    failure);
        } else {
            ledger.onLookup(facts);
        }
        boolean known = ledger.hasKey();
        boolean reused = facts != null && ledger.detectReuse(facts.creationToken());
        for (Request request : requests) {
            Status status = failure != null ? Status.IO_ERROR : request.decide(facts, known);
            if (reused) {
                request.action.run();
            } else if (status == Status.OK && facts != null) {
                ledger.adopt(request.key, facts);
                if (request.kind != Kind.LAC || (facts.open() && facts.inEnsemble())) {
                    ledger.admit(request.connection, request.kind == Kind.ADD || request.kind == Kind.LAC, epoch);
                }
                request.action.run();
            } else {
                if (status == Status.NO_SUCH_LEDGER || status == Status.UNAUTHORIZED) {
                    LOG.warn("rejected a request after a metadata lookup ledger={} status={}", ledger.id(), status);
                }
                request.onRefused.done(status);
            }
        }
        ledger.endOperation();
    }

    private enum Kind {
        ADD,
        RECOVERY_ADD,
        FENCE,
        LAC
    }

    private record Request(
            Kind kind, byte[] key, @Nullable Object connection, Runnable action, StatusCallback onRefused) {

        /**
         * Returns OK if the request may proceed. {@code known} is whether this bookie had the ledger's key before the
         * lookup.
         */
        Status decide(LedgerLookup.@Nullable Facts facts, boolean known) {
            if (facts == null) {
                // A ledger without metadata is treated as deleted (R65).
                return kind == Kind.ADD || kind == Kind.RECOVERY_ADD ? Status.FENCED : Status.NO_SUCH_LEDGER;
            }
            if (facts.masterKey() != null && !MessageDigest.isEqual(facts.masterKey(), key)) {
                return Status.UNAUTHORIZED;
            }
            if (kind == Kind.ADD && !facts.open()) {
                // A slow bookie may receive its copies after the writer has closed the ledger. If the bookie already
                // knows the ledger, only its local fence can reject the add.
                return known ? Status.OK : Status.FENCED;
            }
            if (kind == Kind.ADD && !facts.inEnsemble()) {
                // This bookie is not in the current ensemble. The error makes an active writer replace it.
                return Status.UNKNOWN_STATE;
            }
            return Status.OK;
        }
    }
}
