package io.daybook.proxy.client;

import io.daybook.base.exec.Loop;
import io.daybook.proxy.proto.LeadResponse;
import io.daybook.proxy.proto.RenewRequest;
import io.daybook.proxy.proto.RenewResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.UnaryCall;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the lease of a leader, and thereby learns when the leader has been replaced. If one renewal has not succeeded
 * when the next is due, the next goes to all proxies. A proxy that hangs, or whose ZooKeeper server hangs, therefore
 * costs only half of the lease.
 *
 * <p>Thread safety: {@link #stop} may be called from any thread. All other state is confined to the loop of its pool.
 */
final class ProxyLease {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyLease.class);
    private static final int RENEWALS_PER_LEASE = 4;

    /** How often a leader with its own term, which has no lease, checks whether it was replaced. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final StreamCalls stream;
    private final ProxyPool pool;
    private final long leaderEpoch;
    private final Duration interval;
    private final CompletableFuture<StreamException> replaced = new CompletableFuture<>();
    private boolean stopped;

    /** The proxy that has renewed the lease since the last round began, or null. */
    private @Nullable ProxyConnection renewedBy;

    private Loop.@Nullable Timer timer;

    ProxyLease(StreamCalls stream, LeadResponse leader) {
        this.stream = stream;
        this.pool = stream.pool();
        this.leaderEpoch = leader.getEpoch();
        this.interval = leader.getLeaseMs() == 0
                ? CHECK_INTERVAL
                : Duration.ofMillis(leader.getLeaseMs()).dividedBy(RENEWALS_PER_LEASE);
        this.renewedBy = pool.preferredProxy();
    }

    /** Starts to renew. The returned future completes with the reason if the leadership ends before {@link #stop}. */
    CompletableFuture<StreamException> start() {
        timer = pool.loop().schedule(interval.toNanos(), this::renew);
        return replaced;
    }

    /** Stops renewing. Unless the leader has resigned, the lease then expires. */
    void stop() {
        pool.loop().post(() -> {
            stopped = true;
            if (timer != null) {
                timer.cancel();
            }
        });
    }

    private void renew() {
        if (stopped || pool.isClosed()) {
            return;
        }
        timer = pool.loop().schedule(interval.toNanos(), this::renew);
        ProxyConnection last = renewedBy;
        renewedBy = null;
        if (last != null) {
            send(last);
        } else {
            pool.proxies().forEach(this::send);
        }
    }

    private void send(ProxyConnection proxy) {
        RenewRequest request = RenewRequest.newBuilder()
                .setStream(stream.name())
                .setId(stream.id().value())
                .setLeaderEpoch(leaderEpoch)
                .build();
        // Behind a load balancer, only the detector can replace the connection to a proxy that hangs.
        SilenceDetector.Call waiting = new SilenceDetector.Call() {
            @Override
            public void onSilence() {
                if (!stopped && renewedBy == null) {
                    send(pool.preferredProxy());
                }
            }
        };
        proxy.silence().add(waiting);
        UnaryCall.<ProxyConnection, RenewResponse>start(
                        (target, response) -> target.data()
                                .withDeadlineAfter(interval.multipliedBy(RENEWALS_PER_LEASE))
                                .renew(request, response),
                        proxy)
                .whenComplete((renewed, failure) -> {
                    proxy.silence().remove(waiting);
                    if (failure == null) {
                        renewedBy = renewedBy == null ? proxy : renewedBy;
                    } else if (!stream.followRename(failure)) {
                        onFailure(Failures.from(failure));
                    }
                });
    }

    private void onFailure(StreamException failure) {
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof StreamException.FenceRejected) {
            replaced.complete(new StreamException.OwnershipLost(Outcome.NOT_APPLIED, null, message));
        } else if (failure instanceof StreamException.NotFound || failure instanceof StreamException.Deleted) {
            replaced.complete(new StreamException.Deleted(Outcome.NOT_APPLIED, message));
        } else if (failure instanceof StreamException.SealedStream) {
            replaced.complete(failure);
        } else {
            LOG.debug("stream={} cannot renew the lease of its leader: {}", stream.name(), message);
        }
    }
}
