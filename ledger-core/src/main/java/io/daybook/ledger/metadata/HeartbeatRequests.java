package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.BookieId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the registered bookies for {@link Heartbeats}, and waits for them. A bookie that has responded has compared the metadata with its disks, so
 * it has already reported a restore and advanced the ledger ids. This depends on no wall clock.
 *
 * <p>A response consists of two heartbeats, because the first may have been sent before a restore and applied after it.
 *
 * <p>A rollback breaks all connections. If a bookie responds on a connection that is 30 s old, the others have had that long to report one, and the wait ends. A crashed
 * bookie therefore delays clients only while all connections are new.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with {@link MetaException} or {@link MalformedMetadataException}.
 */
public final class HeartbeatRequests {
    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatRequests.class);

    /** Longer than the interval between the heartbeats of an idle bookie that ignores requests. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(8);

    /** How long a bookie may take to check the metadata. A bookie that cannot reach the store usually loses its registration earlier. */
    private static final Duration CHECK_WAIT_MAX = Duration.ofSeconds(30);

    private static final Duration REQUEST_INTERVAL = Duration.ofSeconds(3);
    private static final Duration POLL_INTERVAL_MIN = Duration.ofMillis(5);
    private static final Duration POLL_INTERVAL_MAX = Duration.ofMillis(250);
    private static final int PARALLELISM = 16;

    private final MetaStore store;
    private final Heartbeats heartbeats;
    private final BookieRegistry registry;

    public HeartbeatRequests(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.heartbeats = new Heartbeats(store, layout);
        this.registry = new BookieRegistry(store, layout);
    }

    /**
     * Waits until the running bookies have had the chance to record a {@link Rollback}, and to stop garbage collection. Fails with UNAVAILABLE if bookies stay registered, but none responds.
     *
     * @return a promise of false if no bookie has checked this metadata yet, although some may do so later
     */
    public Promise<Boolean> awaitCheck(Loop loop) {
        return awaitCheck(true, loop);
    }

    /** @param earlierReleases whether to also wait for bookies that ignore requests, which takes seconds */
    Promise<Boolean> awaitCheck(boolean earlierReleases, Loop loop) {
        return send(
                        bookie -> earlierReleases ? bookie.takesOrders() : takesRequests(bookie),
                        CHECK_WAIT_MAX,
                        Round::isChecked,
                        loop)
                .thenCompose(round -> resultOf(round, loop));
    }

    /**
     * Waits for the bookies of this release, but leaves out one of them after an election, because it may have failed together with ZooKeeper's leader.
     * The others then show that a rollback can have lost only seconds. One of them would know of it if it had lost a ledger with an ack quorum of two.
     *
     * @param onIncomplete called if a bookie is left out
     */
    Promise<Boolean> awaitCheckByMost(Runnable onIncomplete, Loop loop) {
        return send(
                        HeartbeatRequests::takesRequests,
                        CHECK_WAIT_MAX,
                        round -> round.isChecked() || (round.uninterrupted && round.lacksOnlyOneOfSeveral()),
                        loop)
                .thenCompose(round -> {
                    if (!round.isChecked()) {
                        onIncomplete.run();
                    }
                    return resultOf(round, loop);
                });
    }

    private Promise<Boolean> resultOf(Round round, Loop loop) {
        if (round.isSlow() && !round.silent().isEmpty()) {
            onTimeout(round);
        }
        return round.responded.isEmpty() ? isCheckedWithoutResponse(loop) : loop.completed(true);
    }

    private static void onTimeout(Round round) {
        String problem =
                "bookies %s are registered, but have not written a heartbeat on request".formatted(round.silent());
        if (round.responded.isEmpty()) {
            throw new MetaException(
                    Kind.UNAVAILABLE,
                    problem + ", so the metadata may be outdated; check their connections to ZooKeeper");
        }
        LOG.warn("{}; continuing without them", problem);
    }

    /** A bookie that is registered now either writes no heartbeats, or has checked the metadata before it registered. */
    private Promise<Boolean> isCheckedWithoutResponse(Loop loop) {
        return registry.registered(loop)
                .thenCompose(running ->
                        running.isEmpty() ? heartbeats.paths(loop).thenApply(List::isEmpty) : loop.completed(true));
    }

    /** Completes with the bookies that respond within {@link #WAIT_MAX}. Restored files also contain the registrations of bookies that are down. */
    public Promise<List<RegisteredBookie>> responders(Loop loop) {
        return send(bookie -> true, WAIT_MAX, round -> round.silent().isEmpty(), loop)
                .thenApply(round -> List.copyOf(round.responded));
    }

    /**
     * Waits until the bookies have had the chance to advance the ledger ids, but at most for {@link #WAIT_MAX}. That includes bookies which lose
     * their registration, because they may be restarting. One of several may be missing even while all connections are new, so that its crash delays no ledger. Bookies usually detect a reused id.
     *
     * @param earlierReleases whether to also wait for bookies that ignore requests, which takes seconds
     */
    Promise<Void> awaitAdvance(boolean earlierReleases, Loop loop) {
        return send(
                        bookie -> earlierReleases || takesRequests(bookie),
                        WAIT_MAX,
                        round -> round.isComplete() || round.lacksOnlyOneOfSeveral(),
                        loop)
                .thenRun(() -> {});
    }

    private static boolean takesRequests(RegisteredBookie bookie) {
        return bookie.can(BookieServiceInfo.HEARTBEAT_REQUEST);
    }

    private Promise<Round> send(
            Predicate<RegisteredBookie> asked, Duration waitMax, Predicate<Round> isDone, Loop loop) {
        return Async.on(loop, () -> {
            Round round = new Round(Deadline.after(loop.clock(), waitMax), isDone, loop);
            return registry.registered(loop)
                    .thenCompose(bookies ->
                            Async.forEach(loop, bookies.stream().filter(asked).toList(), PARALLELISM, round::add))
                    .thenCompose(added -> round.run())
                    .thenCompose(
                            done -> round.isOutdated() ? send(asked, waitMax, isDone, loop) : loop.completed(round));
        });
    }

    /** A bookie that has not responded yet, with the heartbeat node that it had before the request. */
    private static final class Awaited {
        private final RegisteredBookie bookie;
        private final @Nullable Node before;
        private boolean registered = true;

        Awaited(RegisteredBookie bookie, @Nullable Node before) {
            this.bookie = bookie;
            this.before = before;
        }

        boolean hasResponded(Node now) {
            int firstVersion = before == null || before.createdMillis() != now.createdMillis() ? -1 : before.version();
            return now.version() - firstVersion >= (takesRequests(bookie) ? 2 : 1);
        }
    }

    /** One request and its responses. Confined to its loop. */
    private final class Round {
        private final List<RegisteredBookie> responded = new ArrayList<>();
        private final List<Awaited> awaited = new ArrayList<>();
        private final long connection = store.connectionId();
        private final Deadline deadline;
        private final Deadline slow;
        private final Predicate<Round> isDone;
        private final Loop loop;
        private final Promise<Void> done;
        private @Nullable Deadline nextRequest;

        /** When the oldest connection on which a bookie has responded is {@link #CHECK_WAIT_MAX} old. */
        private @Nullable Deadline settled;

        /** Whether a bookie has responded whose heartbeats have been uninterrupted for {@link #CHECK_WAIT_MAX}. */
        private boolean uninterrupted;

        Round(Deadline deadline, Predicate<Round> isDone, Loop loop) {
            this.deadline = deadline;
            this.slow = Deadline.after(loop.clock(), REQUEST_INTERVAL.multipliedBy(2));
            this.isDone = isDone;
            this.loop = loop;
            this.done = loop.promise();
        }

        Promise<Void> add(RegisteredBookie bookie) {
            return store.get(heartbeats.path(bookie.id()), loop).thenAccept(node -> {
                if (node != null || takesRequests(bookie)) {
                    awaited.add(new Awaited(bookie, node));
                }
            });
        }

        /** Returns the bookies that are still registered, and have not responded. */
        List<BookieId> silent() {
            return awaited.stream()
                    .filter(each -> each.registered)
                    .map(each -> each.bookie.id())
                    .toList();
        }

        /** Any single bookie may be the only one that knows of a rollback, so a majority is not enough. */
        boolean isComplete() {
            return awaited.isEmpty() || (settled != null && settled.expired(loop.clock()));
        }

        boolean isChecked() {
            return isComplete() || silent().isEmpty();
        }

        /** A round that an old connection has ended quickly leaves out healthy bookies too, which is no reason for a warning. */
        boolean isSlow() {
            return slow.expired(loop.clock());
        }

        boolean lacksOnlyOneOfSeveral() {
            return awaited.size() == 1 && responded.size() > 1;
        }

        /** The store may have been restored while this client was disconnected. */
        boolean isOutdated() {
            return store.connectionId() != connection;
        }

        Promise<Void> run() {
            pollAfter(POLL_INTERVAL_MIN.toNanos());
            return done;
        }

        private void pollAfter(long delayNanos) {
            if (isDone.test(this) || deadline.expired(loop.clock()) || isOutdated()) {
                done.complete(null);
                return;
            }
            long nextNanos = Math.min(2 * delayNanos, POLL_INTERVAL_MAX.toNanos());
            boolean overdue = nextNanos == delayNanos;
            requestIfDue()
                    .thenCompose(requested -> Async.delay(loop, Duration.ofNanos(delayNanos)))
                    .thenCompose(waited ->
                            Async.forEach(loop, List.copyOf(awaited), PARALLELISM, each -> poll(each, overdue)))
                    .onComplete(polled -> pollAfter(nextNanos), done::completeExceptionally);
        }

        /** The bookies also write heartbeats periodically, so a request that fails only prolongs the wait. */
        private Promise<Void> requestIfDue() {
            if (nextRequest != null && !nextRequest.expired(loop.clock())) {
                return loop.completed(null);
            }
            nextRequest = Deadline.after(loop.clock(), REQUEST_INTERVAL);
            return heartbeats.request(loop).recoverWith(MetaException.class, failure -> {
                LOG.debug("cannot request heartbeats: {}", failure.getMessage());
                return loop.completed(null);
            });
        }

        private void noteConnection(Duration age) {
            Duration left = CHECK_WAIT_MAX.minus(age);

            if (settled == null || left.toNanos() < settled.remainingNanos(loop.clock())) {
                settled = Deadline.after(loop.clock(), left);
            }
        }

        private Promise<Void> poll(Awaited each, boolean overdue) {
            BookieId id = each.bookie.id();
            return store.get(heartbeats.path(id), loop).thenCompose(node -> {
                if (node != null && each.hasResponded(node)) {
                    awaited.remove(each);
                    responded.add(each.bookie);
                    noteConnection(heartbeats.connected(id, node));
                    uninterrupted |= heartbeats.uninterrupted(id, node).compareTo(CHECK_WAIT_MAX) >= 0;
                    return loop.completed(null);
                }
                return overdue
                        ? registry.findReadable(id, loop).thenAccept(found -> each.registered = found != null)
                        : loop.completed(null);
            });
        }
    }
}
