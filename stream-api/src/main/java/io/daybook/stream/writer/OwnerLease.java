package io.daybook.stream.writer;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaException;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import java.time.Duration;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the owner of a stream may still acknowledge appends.
 *
 * <p>After an owner has been replaced, its ledger is kept for at least two lease periods. Once the ledger is deleted,
 * bookies forget that it was fenced, and may accept appends again. An owner that was paused for that long therefore
 * cannot trust the responses of bookies. To be safe, the owner confirms its ownership by reading the metadata, and
 * acknowledges appends only for one lease period from the start of that read.
 *
 * <p>If the store orders its events, and the watch has reported no change, one request renews the leases of all streams.
 *
 * <p>While the metadata store is unavailable, an expired lease delays acknowledgements. If the store is available but
 * the metadata cannot be read, waiting does not help, and the lease ends permanently.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class OwnerLease {
    /**
     * The number of renewals per lease period. Renewing early lets the lease survive a metadata outage that lasts for
     * most of a period.
     */
    private static final int RENEWALS_PER_LEASE = 4;

    private static final Logger LOG = LoggerFactory.getLogger(OwnerLease.class);
    private static final long RETRY_BACKOFF_NANOS = 1_000_000_000;

    /** A read also makes an idle writer check its ledger, which no watch covers. */
    private static final int SHARED_RENEWALS_MAX = 15;

    /** A shared request may be this fraction of the time between two renewals old. */
    private static final int SHARING_DIVISOR = 8;

    /** Receives the results of renewals, on the loop. */
    interface Listener {
        /** Returns the newest metadata that the owner has seen. */
        StreamMetadata knownMetadata();

        /** Returns whether a read has confirmed the ownership, and the watch would have reported any change since. */
        boolean isUnchanged();

        /** The metadata has lost segments. This is the last call. */
        void onRolledBack(MetadataRollback rollback);

        /** The metadata still names this owner. */
        void onRenewed();

        /** The stream has another owner or was deleted. This is the last call. */
        void onRefused(StreamException refusal);

        /** The lease has expired, and the metadata is damaged, too new or inaccessible. This is the last call. */
        void onUnreadable(Throwable failure);
    }

    private final OwnerMutations mutations;
    private final StreamMetadataHandle store;
    private final Loop loop;
    private final long leaseNanos;
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>(0);

    // The start of the last metadata read that confirmed the ownership.
    private long confirmedNanos;
    private Loop.@Nullable Timer timer;
    private boolean ended;
    private boolean expiryLogged;
    private long session;
    private int sharedRenewals;

    /** Creates a lease that starts at {@code claimedNanos}, which must be a time before the stream was claimed. */
    OwnerLease(OwnerMutations mutations, StreamMetadataHandle store, Loop loop, Duration lease, long claimedNanos) {
        this.mutations = mutations;
        this.store = store;
        this.loop = loop;
        this.leaseNanos = lease.toNanos();
        this.confirmedNanos = claimedNanos;
        this.session = store.sessionId();
    }

    /** Renews the lease periodically until it ends. */
    void start(Listener listener) {
        renewIn(confirmedNanos + leaseNanos / RENEWALS_PER_LEASE - loop.clock().nanos(), listener);
    }

    private void renewIn(long nanos, Listener listener) {
        timer = loop.schedule(Math.max(0, nanos), () -> renew(listener));
    }

    boolean isValid() {
        return loop.clock().nanos() - confirmedNanos < leaseNanos;
    }

    /** Runs {@code then} after a renewal has made the lease valid again. It never runs if the lease ends first. */
    void await(String stream, Runnable then) {
        if (!expiryLogged) {
            expiryLogged = true;
            LOG.warn(
                    "stream={} acknowledges no appends until ZooKeeper responds, because its lease has expired (client.stream.owner-lease)",
                    stream);
        }
        waiting.add(then);
    }

    private void renew(Listener listener) {
        // After a new session, only a read can detect restored metadata.
        if (sharedRenewals == SHARED_RENEWALS_MAX || session != store.sessionId() || !listener.isUnchanged()) {
            renewByRead(listener);
            return;
        }
        Duration ageMax = Duration.ofNanos(leaseNanos / RENEWALS_PER_LEASE / SHARING_DIVISOR);
        Futures.whenDone(store.awaitEvents(ageMax), loop, (nanos, failure) -> {
            if (ended) {
                return;
            }
            if (nanos != null && session == store.sessionId() && listener.isUnchanged()) {
                sharedRenewals++;
                confirm(nanos, listener);
            } else {
                renewByRead(listener);
            }
        });
    }

    private void confirm(long nanos, Listener listener) {
        confirmedNanos = nanos;
        expiryLogged = false;
        start(listener);
        while (isValid() && !waiting.isEmpty()) {
            waiting.remove().run();
        }
    }

    private void renewByRead(Listener listener) {
        long readSession = store.sessionId();
        long readStartNanos = loop.clock().nanos();
        Deadline deadline = Deadline.after(loop.clock(), Duration.ofNanos(leaseNanos / RENEWALS_PER_LEASE));
        StreamMetadata known = listener.knownMetadata();
        Futures.whenDone(store.read(deadline), loop, (metadata, failure) -> {
            if (ended) {
                return;
            }
            StreamException refusal = metadata != null
                    ? mutations.ownerRefusal(metadata)
                    : failure instanceof StreamException.Deleted deleted ? deleted : null;
            MetadataRollback rollback = metadata == null ? null : MetadataRollback.between(known, metadata);
            if (rollback != null) {
                listener.onRolledBack(rollback);
            } else if (refusal != null) {
                listener.onRefused(refusal);
            } else if (failure == null) {
                session = readSession;
                sharedRenewals = 0;
                confirm(readStartNanos, listener);
                listener.onRenewed();
            } else if (isValid() || isOutage(failure)) {
                renewIn(Math.min(RETRY_BACKOFF_NANOS, leaseNanos / RENEWALS_PER_LEASE), listener);
            } else {
                listener.onUnreadable(failure);
            }
        });
    }

    private static boolean isOutage(Throwable failure) {
        return failure.getCause() instanceof MetaException cause && cause.kind() != MetaException.Kind.REFUSED;
    }

    void end() {
        ended = true;
        if (timer != null) {
            timer.cancel();
        }
    }
}
