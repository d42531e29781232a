package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.ConcurrencyLimit;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Opens the writers of a proxy, and waits for owners that may soon be gone. Permits limit the concurrent recoveries.
 * Otherwise the thousands of streams of a failed proxy would all finish late, and would delay this proxy's responses to
 * liveness challenges and the recovery of consumer groups.
 *
 * <p>Thread safety: thread-safe. Promises complete on the caller's loop.
 */
final class WriterOpener {
    /** How long to wait for an owner that is a direct client and not a proxy. Such a writer may finish soon. */
    private static final Duration DIRECT_OWNER_TIMEOUT = Duration.ofSeconds(5);

    /** How long to wait for an unreachable proxy. Unless it is evicted, it owns streams until its session expires. */
    private static final Duration DEAD_OWNER_TIMEOUT = Duration.ofSeconds(30);

    private static final int PARALLELISM = 64;

    /** A recovery that takes longer is waiting for a server, and must not hold up the others. */
    private static final Duration PERMIT_HOLD_MAX = Duration.ofSeconds(1);

    /** After this wait, a recovery starts without a permit. */
    private static final Duration PERMIT_WAIT_MAX = Duration.ofSeconds(5);

    private final String self;
    private final String instanceId;
    private final OwnerWaits waits;
    private final ConcurrencyLimit recoveries = new ConcurrencyLimit(PARALLELISM, PERMIT_HOLD_MAX, PERMIT_WAIT_MAX);

    private final AtomicInteger unfinished = new AtomicInteger();

    WriterOpener(String self, String instanceId, OwnerWaits waits) {
        this.self = self;
        this.instanceId = instanceId;
        this.waits = waits;
    }

    /**
     * Opens a writer. If a live proxy owns the stream, fails without waiting, so that the client can be redirected.
     * Waits for any other owner to release the stream.
     *
     * @param claim evaluated only when an attempt starts, because appends may arrive during the wait for a permit
     * @param deadProxy the URL of a proxy that is presumed dead, or the empty string
     */
    Promise<StreamWriter> open(LogStream stream, Supplier<WriterClaim> claim, String deadProxy, Loop loop) {
        Supplier<Promise<StreamWriter>> attempt = () -> openWithPermit(stream, claim, loop);
        return attempt.get().recoverWith(StreamException.Owned.class, other -> {
            String owner = other.owner().address();
            if (owner.isEmpty()) {
                return loop.failed(other);
            }
            if (!Redirects.isProxy(owner) || other.owner().instanceId().equals(instanceId)) {
                return loop.adopt(stream.openWriter(WriterOptions.waiting(DIRECT_OWNER_TIMEOUT), claim.get()));
            }
            return owner.equals(self) || owner.equals(deadProxy)
                    ? openAfter(
                            other.owner(), stream.id(), attempt, Deadline.after(loop.clock(), DEAD_OWNER_TIMEOUT), loop)
                    : loop.failed(other);
        });
    }

    /** Returns whether more streams are being opened than there are permits, ignoring those that wait for a server. */
    boolean hasBacklog() {
        return unfinished.get() > PARALLELISM;
    }

    /** Retries while {@code dead} owns the stream. Fails with Owned if it responds, is replaced, or time runs out. */
    private Promise<StreamWriter> openAfter(
            StreamOwner dead, StreamId stream, Supplier<Promise<StreamWriter>> attempt, Deadline deadline, Loop loop) {
        return loop.<Boolean>adopt(waits.await(stream, dead))
                .thenCompose(unreachable -> attempt.get()
                        .recoverWith(
                                StreamException.Owned.class,
                                other -> unreachable && other.owner().equals(dead) && !deadline.expired(loop.clock())
                                        ? openAfter(dead, stream, attempt, deadline, loop)
                                        : loop.failed(other)));
    }

    private Promise<StreamWriter> openWithPermit(LogStream stream, Supplier<WriterClaim> claim, Loop loop) {
        unfinished.incrementAndGet();
        return recoveries.newTicket(loop).run(() -> {
            Promise<Void> counted = Async.delay(loop, PERMIT_HOLD_MAX);
            counted.whenComplete((done, loopEnded) -> unfinished.decrementAndGet());
            return loop.<StreamWriter>adopt(stream.openWriter(WriterOptions.DEFAULT, claim.get()))
                    .whenComplete((writer, failure) -> counted.complete(null));
        });
    }
}
