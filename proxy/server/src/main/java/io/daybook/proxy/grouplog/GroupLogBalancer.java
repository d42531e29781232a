package io.daybook.proxy.grouplog;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Spreads the group streams over proxies that have joined. Each round releases at most one stream, and only if the
 * stream's preferred proxy (see {@link GroupLogSuccession}) has been available for a while and owns fewer streams. If
 * that proxy does not acquire the stream, for example because it is still reading the topics, the next proxy in the
 * ranking does, and further moves to the preferred proxy back off.
 *
 * <p>Thread safety: confined to the main loop, except {@link #close}.
 */
final class GroupLogBalancer {
    private static final Logger LOG = LoggerFactory.getLogger(GroupLogBalancer.class);

    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /**
     * How long a proxy must be available before it gets streams. A move restarts the timeouts of a group's rebalance
     * (five minutes by default), so the rebalances that an outage has caused must end first.
     */
    private static final Duration SETTLING_TIME = Duration.ofMinutes(6);

    private static final int DOUBLINGS_MAX = 4;

    /** With a smaller difference, a move would pause groups without improving the balance. */
    private static final int DIFFERENCE_MIN = 2;

    private final Collection<GroupLogOwnership> streams;
    private final GroupLogSuccession succession;
    private final Namespace namespace;
    private final Loop loop;
    private final PeriodicTask rounds;

    // The proxies that may receive streams, by URL.
    private Map<String, Peer> peers = Map.of();
    private @Nullable Move lastMove;

    private record Move(GroupLogOwnership ownership, Peer to) {}

    /** @param streams a live view of all group streams */
    GroupLogBalancer(
            Collection<GroupLogOwnership> streams, GroupLogSuccession succession, Namespace namespace, Loop loop) {
        this.streams = streams;
        this.succession = succession;
        this.namespace = namespace;
        this.loop = loop;
        this.rounds = new PeriodicTask(loop, "balancing the group streams", INTERVAL, this::balance);
    }

    void start() {
        rounds.start(INTERVAL);
    }

    void close() {
        rounds.close();
    }

    void onProxiesChanged(List<Registration> proxies) {
        Map<String, Registration> latest = new TreeMap<>();
        proxies.stream()
                .sorted(Comparator.comparingLong(Registration::createdMillis))
                .forEach(proxy -> latest.put(proxy.address(), proxy));
        Map<String, Peer> next = new TreeMap<>();
        latest.forEach((address, proxy) -> {
            if (GroupLogSuccession.isCandidate(proxy) && !proxy.silent() && !proxy.onProbation()) {
                Peer known = peers.get(address);
                next.put(address, known != null && known.registration.equals(proxy) ? known : new Peer(proxy));
            }
        });
        peers = next;
    }

    /** Restarts the settling time of every peer, because the peers may have lost the metadata store too. */
    void onConnectionChanged() {
        peers.values().forEach(Peer::postpone);
    }

    private Promise<Void> balance() {
        if (lastMove != null
                && !lastMove.ownership().isOwnedBy(lastMove.to().registration.address())) {
            lastMove.to().failures++;
            lastMove.to().postpone();
        }
        lastMove = null;
        return choose().map(this::releaseIfMovable).orElseGet(() -> loop.completed(null));
    }

    /** Releases the stream, except during an outage of the metadata store or bookies: no proxy could write to it. */
    private Promise<Void> releaseIfMovable(Move move) {
        return loop.<Boolean>adopt(
                        namespace.canOpenSegment(move.ownership().stream().id()))
                .recover(StreamException.Unavailable.class, outage -> false)
                .thenAccept(movable -> {
                    if (!movable) {
                        LOG.debug("the group streams stay until the metadata store and enough bookies respond");
                    } else if (choose().equals(Optional.of(move))) {
                        release(move);
                    }
                });
    }

    private Optional<Move> choose() {
        List<GroupLogOwnership> owned =
                streams.stream().filter(GroupLogOwnership::isOwner).toList();
        for (GroupLogOwnership ownership : owned) {
            Optional<Peer> to = succession
                    .preferredOther(ownership.stream().name())
                    .filter(address -> owned.size() - countOwnedBy(address) >= DIFFERENCE_MIN)
                    .map(peers::get)
                    .filter(peer -> peer.settled.expired(loop.clock()));
            if (to.isPresent()) {
                return Optional.of(new Move(ownership, to.get()));
            }
        }
        return Optional.empty();
    }

    private long countOwnedBy(String address) {
        return streams.stream().filter(each -> each.isOwnedBy(address)).count();
    }

    private void release(Move move) {
        LOG.info(
                "this proxy has more group streams than {}; releasing stream {}",
                move.to().registration.address(),
                move.ownership().stream().name());
        lastMove = move;
        move.ownership().handOver();
    }

    private final class Peer {
        private final Registration registration;
        private Deadline settled = Deadline.after(loop.clock(), SETTLING_TIME);
        private int failures;

        Peer(Registration registration) {
            this.registration = registration;
        }

        void postpone() {
            settled = Deadline.after(loop.clock(), SETTLING_TIME.multipliedBy(1L << Math.min(DOUBLINGS_MAX, failures)));
        }
    }
}
