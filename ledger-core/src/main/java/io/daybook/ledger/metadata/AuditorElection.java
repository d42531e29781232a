package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.proto.RepairerRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the one auditor of a cluster, among candidates of ours and stock ones: who has the oldest vote that lives. The others each watch the vote before their
 * own. For a moment there may be two; what an auditor does harms nobody if done twice.
 *
 * <p>Belongs to its loop.
 */
public final class AuditorElection {
    private static final Logger LOG = LoggerFactory.getLogger(AuditorElection.class);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final String VOTE = "V_";

    private final MetaStore store;
    private final String votes;
    private final byte[] data;
    private final Loop loop;
    private final Consumer<Boolean> told;
    private final MetaStore.Watch session;

    private @Nullable String own; // name of our vote
    private long ownSession; // in which it was given
    private MetaStore.@Nullable Watch before; // the vote before ours
    private @Nullable String watched; // its name
    private boolean elected;
    private boolean looking;
    private boolean again; // something changed since the look began
    private boolean closed;

    /** @param told whether this candidate is the auditor, each time that changes */
    public AuditorElection(
            MetaStore store, ClusterLayout layout, BookieId candidate, Loop loop, Consumer<Boolean> told) {
        this.store = store;
        this.votes = new RepairTree(layout).election();
        this.data = RepairTree.encode(
                RepairerRecord.newBuilder().setBookieId(candidate.value()).build());
        this.loop = loop;
        this.told = told;
        this.session = store.watchSession(state -> look(), loop);
        loop.execute(this::look);
    }

    /** The auditor of the cluster, null if there is none now. */
    public static Promise<@Nullable BookieId> auditor(MetaStore store, ClusterLayout layout, Loop loop) {
        String votes = new RepairTree(layout).election();
        return Async.on(
                loop,
                () -> store.getLinearizable(votes, loop)
                        .thenCompose(parent -> store.children(votes, loop))
                        .thenCompose(names -> {
                            List<String> all = names == null ? List.of() : ordered(names);
                            return all.isEmpty() ? Steps.<Node>absent(loop) : store.get(votes + "/" + all.get(0), loop);
                        })
                        .thenApply(vote -> {
                            String name = vote == null
                                    ? ""
                                    : RepairTree.decode(votes, vote.data(), RepairerRecord.newBuilder())
                                            .getBookieId();
                            return BookieId.valid(name) ? new BookieId(name) : null;
                        }));
    }

    /** Gives up the office, or the hope for it; completes when the vote is gone. */
    public Promise<Void> close() {
        closed = true;
        session.close();
        watchBefore(null);
        elected = false;
        return withdraw();
    }

    private Promise<Void> withdraw() {
        String vote = own;
        own = null;
        return vote == null || ownSession != store.sessionId()
                ? Steps.nothing(loop)
                : Steps.after(
                        store.delete(votes + "/" + vote, MetaStore.ANY_VERSION, loop), // nobody else writes it
                        (deleted, failure) -> failure == null || Steps.kind(failure) == Kind.NO_NODE
                                ? Steps.nothing(loop)
                                : loop.failed(failure));
    }

    private void look() {
        if (closed) {
            return;
        }
        if (looking) {
            again = true;
            return;
        }
        looking = true;
        again = false;
        long now = store.sessionId();
        if (ownSession != now) {
            own = null;
            ownSession = now;
        }
        var place = store.getLinearizable(votes, loop)
                .thenCompose(parent -> store.children(votes, loop))
                .thenCompose(names -> place(names == null ? List.of() : ordered(names)));
        Futures.whenDone(place, loop, (before, failure) -> {
            looking = false;
            if (closed) {
                withdrawLate();
            } else if (failure != null) {
                LOG.debug("the election of the auditor goes on later: {}", failure.getMessage());
                become(false);
                loop.schedule(RETRY_NANOS, this::look);
            } else {
                watchBefore(before);
                become(before != null && before.isEmpty());
                if (again || before == null) {
                    look();
                }
            }
        });
    }

    /** The vote before ours, the empty word if ours is the first, null if there was none of ours or the one before has just vanished. */
    private Promise<@Nullable String> place(List<String> ordered) {
        int at = own == null ? -1 : ordered.indexOf(own);
        if (at < 0) {
            return find(ordered, 0).thenCompose(found -> {
                own = found;
                return found != null ? Steps.absent(loop) : vote();
            });
        }
        if (at == 0) {
            return Steps.done(loop, "");
        }
        String earlier = ordered.get(at - 1);
        watchBefore(earlier); // first, so that its end is not missed
        return store.get(votes + "/" + earlier, loop).thenApply(node -> node == null ? null : earlier);
    }

    /** A vote of this session whose name was not learned, since the reply was lost. */
    private Promise<@Nullable String> find(List<String> ordered, int from) {
        if (from == ordered.size()) {
            return Steps.absent(loop);
        }
        String name = ordered.get(from);
        return store.get(votes + "/" + name, loop)
                .thenCompose(node -> node != null && node.ephemeralOwner() == ownSession
                        ? Steps.<@Nullable String>done(loop, name)
                        : find(ordered, from + 1));
    }

    private Promise<@Nullable String> vote() {
        return store.inSession(ownSession)
                .create(votes + "/" + VOTE, data, Mode.EPHEMERAL_SEQUENTIAL, loop)
                .<@Nullable String>thenApply(path -> {
                    own = path.substring(path.lastIndexOf('/') + 1);
                    return null;
                });
    }

    private void withdrawLate() {
        Futures.whenDone(withdraw(), loop, (gone, failure) -> {
            if (failure != null) {
                LOG.warn("a vote for the auditor stays until the session ends: {}", failure.getMessage());
            }
        });
    }

    private void become(boolean auditor) {
        if (auditor != elected) {
            elected = auditor;
            told.accept(auditor);
        }
    }

    private void watchBefore(@Nullable String name) {
        String next = name == null || name.isEmpty() ? null : name;
        if (Objects.equals(next, watched)) {
            return;
        }
        if (before != null) {
            before.close();
        }
        watched = next;
        before = next == null ? null : store.watch(votes + "/" + next, this::look, loop);
    }

    private static List<String> ordered(List<String> names) {
        return names.stream()
                .filter(name -> name.startsWith(VOTE))
                .sorted(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
                .toList();
    }
}
