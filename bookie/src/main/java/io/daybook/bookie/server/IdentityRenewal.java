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
 * Renews the identity of a bookie that is in use: once it is registered, every ten minutes, and when it has stopped, so that a copy of its directories made
 * before does not pass for them later. One that fails is made good by the next. Belongs to its loop.
 */
final class IdentityRenewal {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityRenewal.class);
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final Identity identity;
    private final Identity.Places places;
    private final Loop loop;
    private Promise<Void> last;
    private Loop.@Nullable Timer timer;
    private @Nullable String problem; // as last logged

    IdentityRenewal(Identity identity, Identity.Places places) {
        this.identity = identity;
        this.places = places;
        this.loop = places.loop();
        this.last = loop.completed(null);
    }

    /** Completes when that was done once. */
    Promise<Void> start() {
        timer = loop.schedule(PAUSE_NANOS, this::start);
        return renew();
    }

    /** No more from now on, but what is under way. Completes when that is done, whether or not it went well: until then it may write to the directories. */
    Promise<Void> close() {
        if (timer != null) {
            timer.cancel();
        }
        return last;
    }

    /** The last time, when nothing is written to the directories any more. Completes whether or not it went well. */
    Promise<Void> finish() {
        close();
        return renew();
    }

    private Promise<Void> renew() {
        Promise<Void> done = loop.promise();
        Promise<Void> before = last;
        last = done;
        Futures.whenDone(
                before,
                loop,
                (ended, never) -> Futures.whenDone(identity.incrementGeneration(places), loop, (renewed, failure) -> {
                    report(failure == null ? null : String.valueOf(failure.getMessage()));
                    done.complete(null);
                }));
        return done;
    }

    private void report(@Nullable String why) {
        if (why != null && !why.equals(problem)) {
            LOG.warn(
                    "bookie {}: an old copy of its directories might pass for them, since their identity could not be renewed: {}",
                    identity.bookie(),
                    why);
        }
        problem = why;
    }
}
