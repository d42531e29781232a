package io.daybook.proxy.kafka.server;

import io.daybook.base.exec.Loop;
import io.daybook.proxy.owned.MovePreparation;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.common.requests.ProduceRequest;
import org.jspecify.annotations.Nullable;

/**
 * Stores the records of producers with acks=0 before their partitions move, because such producers do not retry.
 *
 * <p>Their connections are <i>dismissed</i>: the proxy ends its output, which makes a client stop sending, and stores
 * the remaining input. The clients cannot connect again until shortly after their first attempt that follows the
 * move. They therefore keep their further records, refresh their metadata, and continue at the new leader in order. A
 * client's later records are stored after its dismissed connections have caught up.
 * Records that remain after a move, or that a client sends regardless, are forwarded to the new owner.
 *
 * <p>Thread safety: thread-safe. Moves run on the loop.
 */
// The futures of this class do not fail.
@SuppressWarnings("FutureReturnValueIgnored")
final class UnacknowledgedProducers implements MovePreparation {
    /** The longest delay of a move. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** How much longer a stop waits, because it ends the forwarding. Service managers allow 90 s in all. */
    static final Duration BACKLOG_TIMEOUT = Duration.ofSeconds(30);

    /** The time in which a client that cannot connect learns the new leaders. */
    static final Duration REFRESH_TIME = Duration.ofSeconds(3);

    /** The default age at which even an idle client refreshes its metadata. */
    private static final Duration METADATA_AGE_MAX = Duration.ofMinutes(5);

    private static final int TOPIC_HASHES = 4093;

    private final Loop loop;
    private final Set<Source> sources = ConcurrentHashMap.newKeySet();
    private final Set<Move> moves = ConcurrentHashMap.newKeySet();
    private volatile boolean stopping;

    private record ClientKey(InetAddress address, int idHash) {}

    /** @param stored completes when the connection's records are stored, or its client turns out to keep sending */
    private record Dismissal(ClientKey client, CompletableFuture<Void> stored) {}

    UnacknowledgedProducers(Loop loop) {
        this.loop = loop;
    }

    /**
     * Returns the state of a new connection, which must close it.
     *
     * @param dismiss dismisses the connection; called on any thread, and possibly more than once
     */
    Source newSource(InetAddress address, Runnable dismiss) {
        return new Source(address, dismiss);
    }

    @Override
    public CompletableFuture<Void> prepare(@Nullable String stream, CompletableFuture<?> moved) {
        if (sources.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Move move = new Move(stream == null ? null : stream.split("/", 2)[0]);
        moves.add(move);
        moved.thenRun(move::onMoved);
        loop.schedule(TIMEOUT.toNanos(), () -> move.prepared.complete(null));
        loop.execute(move::dismissSources);
        return move.prepared;
    }

    /** Follows the preparation of a stop, and completes when the dismissed connections have caught up. */
    CompletableFuture<Void> awaitBacklogs() {
        stopping = true;
        Stream<CompletableFuture<Void>> unread =
                sources.stream().flatMap(source -> Stream.ofNullable(source.unreadRequest));
        return CompletableFuture.allOf(
                Stream.concat(dismissals().map(Dismissal::stored), unread).toArray(CompletableFuture<?>[]::new));
    }

    private Stream<Dismissal> dismissals() {
        return sources.stream().flatMap(source -> Stream.ofNullable(source.dismissal));
    }

    /** Returns whether dismissed clients have yet to find their new leaders. */
    boolean refusesClients() {
        return moves.stream().anyMatch(move -> !move.refused.isEmpty());
    }

    private static int hash(String topic) {
        return Math.floorMod(topic.hashCode(), TOPIC_HASHES);
    }

    /** The move of a partition of {@code topic}, or of all partitions if that is null. */
    private final class Move {
        private final @Nullable String topic;
        private final Set<ClientKey> refused = ConcurrentHashMap.newKeySet();
        private final CompletableFuture<Void> prepared = new CompletableFuture<>();
        private final Set<Source> dismissed = new HashSet<>();
        private volatile boolean ended;

        Move(@Nullable String topic) {
            this.topic = topic;
        }

        /** Repeats until no source is left, because further ones can appear during the wait. */
        void dismissSources() {
            List<CompletableFuture<Void>> waits = new ArrayList<>();
            if (!prepared.isDone()) {
                sources.forEach(source -> source.prepareFor(this, waits));
            }
            if (waits.isEmpty()) {
                prepared.complete(null);
            } else {
                CompletableFuture.allOf(waits.toArray(CompletableFuture<?>[]::new))
                        .thenRun(() -> loop.execute(this::dismissSources));
            }
        }

        void onMoved() {
            loop.execute(dismissed::clear);
            ended = true;
            loop.schedule(refused.isEmpty() ? 0 : METADATA_AGE_MAX.toNanos(), () -> moves.remove(this));
        }

        /** Notes an attempt to connect, and returns whether to refuse it. */
        boolean refuse(ClientKey client) {
            boolean listed = refused.contains(client);
            if (listed && ended) {
                loop.schedule(REFRESH_TIME.toNanos(), () -> refused.remove(client));
            }
            return listed;
        }
    }

    /** One connection. Guarded by this, because moves inspect it from the loop. */
    final class Source implements AutoCloseable {
        private final InetAddress address;
        private final Runnable dismiss;
        // Hashes bound the memory. A collision only costs a reconnection.
        private final BitSet topics = new BitSet();

        private volatile @Nullable CompletableFuture<Void> unreadRequest;
        private @Nullable ClientKey client;
        private boolean hasProduced;
        private volatile @Nullable Dismissal dismissal;
        private List<Dismissal> predecessors = List.of();

        private Source(InetAddress address, Runnable dismiss) {
            this.address = address;
            this.dismiss = dismiss;
        }

        /** Notes a request. Returns false if it is the first, and its client may not connect at the moment. */
        synchronized boolean admit(String clientId, @Nullable ProduceRequest produce) {
            boolean refused = false;
            if (client == null) {
                ClientKey key = new ClientKey(address, clientId.hashCode());
                client = key;
                for (Move move : moves) {
                    refused |= move.refuse(key);
                }
                predecessors =
                        dismissals().filter(other -> key.equals(other.client())).toList();
            }
            hasProduced |= produce != null;
            if (produce != null && produce.acks() == 0) {
                produce.data().topicData().forEach(data -> topics.set(hash(data.name())));
                sources.add(this);
            }
            endUnreadRequest();
            // Refusing records that a client has already sent could lose them.
            return !refused || hasProduced;
        }

        /** Returns the backlog of an earlier connection of this client, or null if all are stored. */
        synchronized @Nullable CompletableFuture<?> awaitPredecessor() {
            for (Dismissal earlier : predecessors) {
                if (!earlier.stored().isDone()) {
                    return earlier.stored();
                }
            }
            return null;
        }

        /** Makes moves wait for a request that lacks memory, if it could be the first with acks=0. */
        synchronized void onMemoryWait() {
            if (!hasProduced && unreadRequest == null) {
                unreadRequest = new CompletableFuture<>();
                sources.add(this);
            }
        }

        /** Returns whether the client has sent records with acks=0. */
        synchronized boolean isUnacknowledged() {
            return !topics.isEmpty();
        }

        private void endUnreadRequest() {
            CompletableFuture<Void> awaited = unreadRequest;
            if (awaited != null) {
                unreadRequest = null;
                if (topics.isEmpty()) {
                    sources.remove(this);
                }
                awaited.complete(null);
            }
        }

        private synchronized void prepareFor(Move move, List<CompletableFuture<Void>> waits) {
            if (unreadRequest != null) {
                waits.add(unreadRequest);
            } else if (client != null && delays(move) && move.dismissed.add(this)) {
                CompletableFuture<Void> stored =
                        dismissal == null || dismissal.stored().isDone()
                                ? new CompletableFuture<>()
                                : dismissal.stored();
                dismissal = new Dismissal(client, stored);
                move.refused.add(client);
                waits.add(stored);
                dismiss.run();
            }
        }

        /** A client that has ignored a dismissal is awaited again only before all partitions move, and only once in a stop. */
        private boolean delays(Move move) {
            boolean ignored = dismissal != null && dismissal.stored().isDone();
            return move.topic == null
                    ? isUnacknowledged() && !(stopping && ignored)
                    : topics.get(hash(move.topic)) && !ignored;
        }

        /** Lets the moves proceed that wait for this connection. */
        synchronized void onCaughtUp() {
            if (dismissal != null) {
                dismissal.stored().complete(null);
            }
        }

        @Override
        public synchronized void close() {
            sources.remove(this);
            topics.clear();
            endUnreadRequest();
            onCaughtUp();
        }
    }
}
