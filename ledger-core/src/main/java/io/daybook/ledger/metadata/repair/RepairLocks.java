package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.CasOutcome;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.LedgerMetadataFormat;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.Steps;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.proto.RepairerRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Who may repair a ledger: one at a time, stock software included. A lock ends with the session that took it, and a ledger's record is changed only
 * together with a look at the lock, in the same session (R74): who slept and lost it changes nothing any more.
 *
 * <p><b>Threads.</b> Safe from any thread; promises complete on the loop named, and fail with {@link MetaException} or {@link
 * MalformedMetadataException}.
 */
public final class RepairLocks {
    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    private final MetaStore store;
    private final ClusterLayout layout;
    private final RepairPaths tree;
    private final Incarnations incarnations;
    private final byte[] holder;

    /** @param holder who takes the locks, for people who look at them */
    public RepairLocks(MetaStore store, ClusterLayout layout, BookieId holder) {
        this.store = store;
        this.layout = layout;
        this.tree = new RepairPaths(layout);
        this.incarnations = new Incarnations(store, layout);
        this.holder = RepairPaths.encode(
                RepairerRecord.newBuilder().setBookieId(holder.value()).build());
    }

    /**
     * A lock that was taken.
     *
     * @param session whose end is the lock's
     */
    public record Lock(LedgerId ledger, long session) {}

    /** Takes the lock of {@code ledger}; null if somebody has it. */
    public Promise<@Nullable Lock> take(LedgerId ledger, Loop loop) {
        long session = store.sessionId();
        String path = tree.lock(ledger);
        Lock lock = new Lock(ledger, session);
        return Async.on(
                loop,
                () -> Steps.after(
                        store.inSession(session).create(path, holder, Mode.EPHEMERAL, loop), (made, failure) -> {
                            if (failure == null) {
                                return Steps.<@Nullable Lock>done(loop, lock);
                            }
                            if (Steps.kind(failure) != Kind.AMBIGUOUS) {
                                return Steps.kind(failure) == Kind.NODE_EXISTS
                                        ? Steps.absent(loop)
                                        : loop.failed(failure);
                            }
                            return untilKnown(() -> store.getLinearizable(path, loop), loop)
                                    .thenApply(node -> holds(lock, node) ? lock : null);
                        }));
    }

    /** Gives a lock back, however long that takes: it would stay as long as the session. One that is lost is left alone. */
    public Promise<Void> release(Lock lock, Loop loop) {
        String path = tree.lock(lock.ledger());
        return untilKnown(
                () -> store.getLinearizable(path, loop).thenCompose(node -> {
                    if (node == null || !holds(lock, node)) {
                        return Steps.nothing(loop);
                    }
                    return new ConditionalWrites(store)
                            .delete(path, node.version(), loop)
                            .thenAccept(deleted -> {});
                }),
                loop);
    }

    private static boolean holds(Lock lock, MetaStore.@Nullable Node node) {
        return node != null && node.ephemeralOwner() == lock.session();
    }

    /** Does {@code step}, which may be done twice, again and again while nobody answers. */
    private static <T extends @Nullable Object> Promise<T> untilKnown(Supplier<Promise<T>> step, Loop loop) {
        Promise<T> result = loop.promise();
        loop.run(() -> untilKnown(step, PAUSE_NANOS_MIN, result));
        return result;
    }

    private static <T extends @Nullable Object> void untilKnown(
            Supplier<Promise<T>> step, long pauseNanos, Promise<T> result) {
        Loop loop = result.loop();
        Futures.whenDone(step.get(), loop, (value, failure) -> {
            Kind kind = Steps.kind(failure);
            if (kind == Kind.UNAVAILABLE || kind == Kind.AMBIGUOUS) {
                loop.schedule(pauseNanos, () -> untilKnown(step, Math.min(pauseNanos * 2, PAUSE_NANOS_MAX), result));
            } else if (failure != null) {
                result.completeExceptionally(failure);
            } else {
                result.complete(value);
            }
        });
    }

    /** The incarnations of {@code bookies}, to be read before anything is copied there; a stock bookie has none. */
    public Promise<SortedMap<BookieId, Long>> incarnations(Collection<BookieId> bookies, Loop loop) {
        return Async.on(loop, () -> incarnations.of(bookies, loop).thenApply(RepairLocks::numbers));
    }

    private static SortedMap<BookieId, Long> numbers(SortedMap<BookieId, Versioned<Long>> found) {
        SortedMap<BookieId, Long> numbers = new TreeMap<>();
        found.forEach((bookie, incarnation) -> numbers.put(bookie, incarnation.value()));
        return numbers;
    }

    /**
     * Replaces the record of the locked ledger if it still has the version that {@code next} was derived from, the lock is still held, and the bookies that got copies have
     * lost nothing since: one write. Its outcome is known (R7).
     *
     * <p>Fails, with nothing written, with NO_NODE if the lock is lost, and with BAD_VERSION if a bookie has lost data.
     *
     * @param targets what {@link #incarnations} said of the bookies that got copies
     */
    public Promise<CasOutcome> compareAndSet(
            Lock lock, LedgerMetadata next, int expectedVersion, SortedMap<BookieId, Long> targets, Loop loop) {
        Change change = new Change(lock, next, expectedVersion, targets, loop);
        loop.run(change::write);
        return change.outcome;
    }

    /** One change until its outcome is known. Belongs to its loop. */
    private final class Change {
        private final Lock lock;
        private final LedgerMetadata next;
        private final int expectedVersion;
        private final SortedMap<BookieId, Long> targets;
        private final Loop loop;
        private final String path;
        private final byte[] data;
        private final Promise<CasOutcome> outcome;
        private boolean doubtful; // a reply was lost
        private long pauseNanos = PAUSE_NANOS_MIN;

        Change(Lock lock, LedgerMetadata next, int expectedVersion, SortedMap<BookieId, Long> targets, Loop loop) {
            this.lock = lock;
            this.next = next;
            this.expectedVersion = expectedVersion;
            this.targets = targets;
            this.loop = loop;
            this.path = layout.root() + layout.tree().path(lock.ledger());
            this.data = LedgerMetadataFormat.encode(next);
            this.outcome = loop.promise();
        }

        void write() {
            Futures.whenDone(
                    untilKnown(() -> incarnations.of(targets.keySet(), loop), loop), loop, (found, failure) -> {
                        if (found == null) {
                            outcome.completeExceptionally(failure);
                        } else if (!numbers(found).equals(targets)) {
                            outcome.completeExceptionally(new MetaException(
                                    Kind.BAD_VERSION,
                                    "a bookie has lost data since it got copies of ledger %s: of %s the incarnations are %s now"
                                            .formatted(lock.ledger(), targets, numbers(found))));
                        } else {
                            write(found);
                        }
                    });
        }

        private void write(SortedMap<BookieId, Versioned<Long>> identities) {
            if (store.sessionId() != lock.session()) {
                readBack(null);
                return;
            }
            List<Op> operations = new ArrayList<>();
            operations.add(new Op.CheckVersion(tree.lock(lock.ledger()), 0));
            identities.forEach((bookie, identity) ->
                    operations.add(new Op.CheckVersion(incarnations.path(bookie), identity.version())));
            operations.add(new Op.Set(path, data, expectedVersion));
            Futures.whenDone(store.inSession(lock.session()).multi(operations, loop), loop, (done, failure) -> {
                if (failure == null) {
                    outcome.complete(new CasOutcome.Applied(new Versioned<>(next, expectedVersion + 1)));
                    return;
                }
                doubtful |= Steps.kind(failure) == Kind.AMBIGUOUS;
                readBack(Steps.kind(failure));
            });
        }

        /** @param refusal of the last attempt, null if none was made because the session had ended */
        private void readBack(@Nullable Kind refusal) {
            Futures.whenDone(untilKnown(() -> store.getLinearizable(path, loop), loop), loop, (node, failure) -> {
                if (failure != null) {
                    outcome.completeExceptionally(failure);
                } else {
                    judge(node, refusal);
                }
            });
        }

        private void judge(MetaStore.@Nullable Node node, @Nullable Kind refusal) {
            if (node == null) {
                outcome.complete(new CasOutcome.Gone());
            } else if (node.version() == expectedVersion) {
                if (refusal == Kind.AMBIGUOUS || refusal == Kind.UNAVAILABLE) {
                    again();
                } else {
                    lookAtLock();
                }
            } else if (doubtful && node.version() == expectedVersion + 1 && Arrays.equals(node.data(), data)) {
                outcome.complete(new CasOutcome.Applied(new Versioned<>(next, node.version())));
            } else {
                complete(node);
            }
        }

        /** The record is as it was: then the lock is lost, or the identity of a bookie was renewed, which means nothing. */
        private void lookAtLock() {
            String its = tree.lock(lock.ledger());
            Futures.whenDone(untilKnown(() -> store.getLinearizable(its, loop), loop), loop, (node, failure) -> {
                if (failure != null) {
                    outcome.completeExceptionally(failure);
                } else if (holds(lock, node)) {
                    again();
                } else {
                    outcome.completeExceptionally(new MetaException(
                            Kind.NO_NODE,
                            "the lock on the repair of ledger %s is lost; somebody else may go on"
                                    .formatted(lock.ledger())));
                }
            });
        }

        private void again() {
            loop.schedule(pauseNanos, this::write);
            pauseNanos = Math.min(pauseNanos * 2, PAUSE_NANOS_MAX);
        }

        private void complete(MetaStore.Node other) {
            try {
                outcome.complete(new CasOutcome.Conflict(new Versioned<>(
                        LedgerMetadataFormat.decode(other.data(), other.createdMillis()), other.version())));
            } catch (MalformedMetadataException unreadable) {
                outcome.completeExceptionally(unreadable);
            }
        }
    }
}
