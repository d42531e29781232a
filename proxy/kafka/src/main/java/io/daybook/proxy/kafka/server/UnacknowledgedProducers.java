package io.daybook.proxy.kafka.server;

import io.daybook.base.exec.Loop;
import io.daybook.proxy.owned.MovePreparation;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.requests.ProduceRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the records of producers with acks=0 before their partitions move, because such producers do not retry.
 *
 * <p>Their connections are <i>dismissed</i>: the proxy ends its output, which makes a client stop sending, and stores
 * the remaining input. The clients cannot connect again until shortly after their first attempt that follows the
 * move. They therefore keep their further records, refresh their metadata, and continue at the new leader in order. A
 * client that sends records without a handshake is served after its dismissed connections have closed.
 *
 * <p>Thread safety: thread-safe. Moves run on the loop.
 */
// The futures of this class do not fail.
@SuppressWarnings("FutureReturnValueIgnored")
final class UnacknowledgedProducers implements MovePreparation {
    /** The longest delay of a move. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** The time in which a client that cannot connect learns the new leaders. */
    static final Duration REFRESH_TIME = Duration.ofSeconds(3);

    /** The default age at which even an idle client refreshes its metadata. */
    private static final Duration METADATA_AGE_MAX = Duration.ofMinutes(5);

    private static final Logger LOG = LoggerFactory.getLogger(UnacknowledgedProducers.class);
    private static final int TOPIC_HASHES = 4093;

    private final Loop loop;
    private final Set<Source> sources = ConcurrentHashMap.newKeySet();
    private final Set<Move> moves = ConcurrentHashMap.newKeySet();

    private record ClientKey(InetAddress address, int idHash) {}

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
        loop.schedule(TIMEOUT.toNanos(), move::onTimeout);
        loop.execute(move::dismissSources);
        return move.prepared;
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

        void onTimeout() {
            if (prepared.complete(null)) {
                LOG.warn(
                        "Kafka producers have not finished within {} s before a hand-over, so their remaining records "
                                + "with acks=0 may be lost; use acks=all",
                        TIMEOUT.toSeconds());
            }
        }
    }

    /** One connection. Guarded by this, because moves inspect it from the loop. */
    final class Source implements AutoCloseable {
        private final InetAddress address;
        private final Runnable dismiss;
        // Hashes bound the memory. A collision only costs a reconnection.
        private final BitSet topics = new BitSet();
        private final CompletableFuture<Void> closed = new CompletableFuture<>();
        private @Nullable CompletableFuture<Void> unreadRequest;
        private @Nullable ClientKey client;
        private boolean hasProduced;
        private volatile @Nullable ClientKey dismissedClient;
        private CompletableFuture<?> predecessors = CompletableFuture.completedFuture(null);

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
                if (refused) {
                    predecessors = CompletableFuture.allOf(sources.stream()
                            .filter(other -> key.equals(other.dismissedClient))
                            .map(other -> other.closed)
                            .toArray(CompletableFuture<?>[]::new));
                }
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

        /** Returns a future that completes when the earlier records of an admitted client are stored. */
        synchronized CompletableFuture<?> predecessors() {
            return predecessors;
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
            } else if (client != null && (move.topic == null ? isUnacknowledged() : topics.get(hash(move.topic)))) {
                dismissedClient = client;
                move.refused.add(client);
                waits.add(closed);
                dismiss.run();
            }
        }

        @Override
        public synchronized void close() {
            sources.remove(this);
            topics.clear();
            endUnreadRequest();
            closed.complete(null);
        }
    }
}
