package io.daybook.bookie.server;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.membership.Identity;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the identity that a bookie stores in its directories and in the metadata store, by incrementing its generation
 * number. An older copy of the directories, such as a restored snapshot, then has an outdated generation and is
 * detected at startup.
 *
 * <p>The identity is renewed after the bookie has registered, every ten minutes, and at shutdown. A failed renewal is
 * retried at the next interval. Confined to its loop.
 */
final class IdentityRenewal {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityRenewal.class);
    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final Identity identity;
    private final Identity.Context context;
    private final Loop loop;
    private Promise<Void> lastRenewal;
    private Loop.@Nullable Timer timer;
    // The last failure that was logged, so that it is not logged repeatedly.
    private @Nullable String lastLoggedFailure;

    IdentityRenewal(Identity identity, Identity.Context context) {
        this.identity = identity;
        this.context = context;
        this.loop = context.loop();
        this.lastRenewal = loop.completed(null);
    }

    /** Renews the identity now and periodically. Completes when the first attempt has ended. */
    Promise<Void> start() {
        timer = loop.schedule(INTERVAL_NANOS, this::start);
        return renew();
    }

    /**
     * Stops the periodic renewals. Completes when the renewal in flight, if any, has succeeded or failed. That renewal
     * may write to the directories until the promise completes.
     */
    Promise<Void> close() {
        if (timer != null) {
            timer.cancel();
        }
        return lastRenewal;
    }

    /** Runs the last renewal, after all other writes to the directories. Completes even if the renewal fails. */
    Promise<Void> finish() {
        close();
        return renew();
    }

    private Promise<Void> renew() {
        Promise<Void> done = loop.promise();
        Promise<Void> before = lastRenewal;
        lastRenewal = done;
        Futures.whenDone(
                before,
                loop,
                (ended, ignored) ->
                        Futures.whenDone(identity.incrementGeneration(context), loop, (renewed, failure) -> {
                            report(failure == null ? null : String.valueOf(failure.getMessage()));
                            done.complete(null);
                        }));
        return done;
    }

    private void report(@Nullable String message) {
        if (message != null && !message.equals(lastLoggedFailure)) {
            LOG.warn(
                    "bookie {}: cannot renew the identity of its directories, so an old copy of them might not be detected: {}",
                    identity.bookie(),
                    message);
        }
        lastLoggedFailure = message;
    }
}
