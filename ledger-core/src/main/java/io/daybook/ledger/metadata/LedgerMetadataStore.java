package io.daybook.ledger.metadata;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.LedgerException.MetadataFailed;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the metadata of ledgers, one node per ledger. Every change is a compare-and-set (R6), and a lost
 * response is resolved by reading the node back (R7).
 *
 * <p>Thread safety: may be called from any thread. Promises complete and watches run on the given loop. Promises fail
 * with {@link MetadataFailed}. Its outcome is NOT_APPLIED if the store is unreachable or the metadata is malformed, and
 * UNKNOWN only if the store was closed during a write.
 */
public final class LedgerMetadataStore {
    // A creation is repeated if the deletion of another ledger has just removed the empty parent.
    private static final int PARENT_ATTEMPTS_MAX = 16;
    // A creation is repeated if an application has already chosen the generated id.
    private static final int ID_ATTEMPTS_MAX = 64;

    // Applications must choose ids below this limit. After a metadata restore, generated ids continue above the highest
    // id in use, and must still have at most 18 digits.
    private static final long CHOSEN_ID_LIMIT = 1L << 59;

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final ClusterLayout layout;
    private final Tombstones tombstones;
    private final LedgerIdGenerator ids;
    private final Entropy entropy;
    private final RepairHintStore hints;
    private final long firstConnection;

    public LedgerMetadataStore(MetaStore store, ClusterLayout layout, Entropy entropy) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.layout = layout;
        this.tombstones = new Tombstones(store, layout, entropy);
        this.ids = new LedgerIdGenerator(store, layout);
        this.entropy = entropy;
        this.hints = new RepairHintStore(store, layout);
        this.firstConnection = store.connectionId();
    }

    /** Returns the {@link MetaStore#generation}, which increases when the metadata is restored from a backup. */
    public long generation() {
        return store.generation();
    }

    /** Returns the store of repair hints, which record the entries that may lack copies. */
    public RepairHintStore hints() {
        return hints;
    }

    /** Returns the tombstones of deleted ledgers. */
    public Tombstones tombstones() {
        return tombstones;
    }

    /** Returns the store for one kind of auxiliary notes about ledgers. */
    public LedgerNotes notes(String kind) {
        return new LedgerNotes(store, layout, kind);
    }

    /** Creates the metadata of a new ledger, with a creation token and an id that has never been used (R3). */
    public Promise<NewLedger> create(LedgerMetadata metadata, Loop loop) {
        return Async.on(loop, () -> createWithNextId(metadata, ID_ATTEMPTS_MAX, loop));
    }

    /**
     * Creates the metadata of a new ledger with the given id. Completes with null if a ledger with this id exists or
     * has been deleted (R3, R65).
     */
    public Promise<@Nullable NewLedger> create(LedgerId id, LedgerMetadata metadata, Loop loop) {
        return Async.on(loop, () -> createUnlessDeleted(id, metadata, tombstones.exists(id, loop), loop));
    }

    private Promise<@Nullable NewLedger> createUnlessDeleted(
            LedgerId id, LedgerMetadata metadata, Promise<Boolean> deleted, Loop loop) {
        return translateFailure(id, loop, "create", deleted)
                .thenCompose(wasDeleted ->
                        wasDeleted ? loop.<@Nullable NewLedger>completed(null) : createWithId(id, metadata, loop));
    }

    private Promise<@Nullable NewLedger> createWithId(LedgerId id, LedgerMetadata metadata, Loop loop) {
        LedgerMetadata withToken =
                metadata.creationToken() == 0 ? metadata.withCreationToken(entropy.nextLong() >>> 1) : metadata;
        return Async.on(
                loop,
                () -> translateFailure(
                        id,
                        loop,
                        "create",
                        createWithParents(id, withToken, LedgerMetadataFormat.encode(withToken), 1, loop)));
    }

    /** Reads the metadata, which may be stale. Completes with null if there is no such ledger. */
    public Promise<@Nullable Versioned<LedgerMetadata>> read(LedgerId id, Loop loop) {
        return Async.on(loop, () -> translateFailure(id, loop, "read", decoded(id, store.get(path(id), loop))));
    }

    /** Reads the metadata linearizably. Completes with null if there is no such ledger. */
    public Promise<@Nullable Versioned<LedgerMetadata>> readLinearizable(LedgerId id, Loop loop) {
        return Async.on(
                loop, () -> translateFailure(id, loop, "read", decoded(id, store.getLinearizable(path(id), loop))));
    }

    /**
     * Reads the metadata for a recovery. A result in state OPEN may be stale, which the recovery's first
     * compare-and-set detects. Any other result is linearizable.
     */
    public Promise<@Nullable Versioned<LedgerMetadata>> readLikelyOpen(LedgerId id, Loop loop) {
        return read(id, loop)
                .thenCompose(found -> found != null && found.value().state() == LedgerState.OPEN
                        ? loop.<@Nullable Versioned<LedgerMetadata>>completed(found)
                        : readLinearizable(id, loop));
    }

    /**
     * Replaces the metadata if its node still has {@code expectedVersion}.
     *
     * <p>Prefer the overload with a {@code connection} if the caller knows on which connection it read the version.
     * This overload assumes the store's first connection, and so needs an extra read after any reconnection.
     */
    public Promise<CasOutcome> compareAndSet(LedgerId id, LedgerMetadata next, int expectedVersion, Loop loop) {
        return compareAndSet(id, next, expectedVersion, firstConnection, loop);
    }

    /**
     * Replaces the metadata if its node still has {@code expectedVersion}.
     *
     * <p>After a restore from a backup, the version number is not enough: the node may have the same version but
     * different content, or may belong to a different ledger with the same id. If the connection has changed, the
     * current metadata is therefore read first, and {@code next} must be a valid successor of that metadata. A
     * different ledger with the same id is reported as {@link CasOutcome.Gone}.
     *
     * @param connection the {@link #connectionId} from before the caller first read or created the ledger
     */
    public Promise<CasOutcome> compareAndSet(
            LedgerId id, LedgerMetadata next, int expectedVersion, long connection, Loop loop) {
        Promise<CasOutcome> write = store.connectionId() == connection
                ? write(id, next, expectedVersion, loop)
                : readLinearizable(id, loop).thenCompose(current -> {
                    if (current == null) {
                        return loop.<CasOutcome>completed(new CasOutcome.Gone());
                    }
                    return canFollow(next, current.value())
                            ? write(id, next, expectedVersion, loop)
                            : loop.<CasOutcome>completed(new CasOutcome.Conflict(current));
                });
        return write.thenApply(outcome -> outcome instanceof CasOutcome.Conflict conflict
                        && !sameLedger(next, conflict.current().value())
                ? new CasOutcome.Gone()
                : outcome);
    }

    private static boolean canFollow(LedgerMetadata next, LedgerMetadata current) {
        return sameLedger(next, current)
                && switch (current.state()) {
                    case OPEN -> true;
                    case IN_RECOVERY -> next.state() != LedgerState.OPEN;
                    case CLOSED -> next.closed() && next.lastEntry() == current.lastEntry();
                };
    }

    private static boolean sameLedger(LedgerMetadata one, LedgerMetadata other) {
        return one.creationToken() == other.creationToken() || one.creationToken() == 0 || other.creationToken() == 0;
    }

    private Promise<CasOutcome> write(LedgerId id, LedgerMetadata next, int expectedVersion, Loop loop) {
        byte[] data = LedgerMetadataFormat.encode(next);
        return Async.on(
                loop,
                () -> translateFailure(
                        id,
                        loop,
                        "change",
                        writes.cas(path(id), data, expectedVersion, loop).thenApply(outcome -> {
                            if (outcome instanceof WriteOutcome.Applied applied) {
                                return new CasOutcome.Applied(new Versioned<>(next, applied.version()));
                            }
                            return toFailedOutcome(id, outcome);
                        })));
    }

    /**
     * Deletes the metadata if its node still has {@code expectedVersion}, and creates a tombstone in the same
     * transaction (R65). Then deletes the parents that have become empty.
     *
     * @return a promise of {@link CasOutcome.Gone} if this call or another one has deleted the ledger, or of
     *     {@link CasOutcome.Conflict} if the metadata has changed
     */
    public Promise<CasOutcome> delete(LedgerId id, int expectedVersion, Loop loop) {
        return Async.on(
                loop,
                () -> translateFailure(id, loop, "delete", deleteWithTombstone(id, expectedVersion, false, loop)));
    }

    private Promise<CasOutcome> deleteWithTombstone(
            LedgerId id, int expectedVersion, boolean replaceTombstone, Loop loop) {
        return tombstones
                .replace(path(id), expectedVersion, id, replaceTombstone, loop)
                .thenCompose(done -> finishDeletion(id, loop))
                .recoverWith(MetaException.class, failure -> switch (failure.kind()) {
                    // An earlier ledger with this id has left a tombstone.
                    case NODE_EXISTS -> deleteWithTombstone(id, expectedVersion, true, loop);
                    case BAD_VERSION, NO_NODE -> readAfterConflict(id, loop);
                    default -> loop.failed(failure);
                });
    }

    /** Finds out whether a conditional delete has failed because the ledger was changed or was already deleted. */
    private Promise<CasOutcome> readAfterConflict(LedgerId id, Loop loop) {
        return store.getLinearizable(path(id), loop)
                .thenCompose(node -> node == null
                        ? finishDeletion(id, loop)
                        : loop.completed(toFailedOutcome(id, new WriteOutcome.Conflict(node))));
    }

    private Promise<CasOutcome> finishDeletion(LedgerId id, Loop loop) {
        Promise<Void> cleanup = layout.tree().removesEmptyParents()
                ? writes.deleteEmptyParents(path(id), layout.root(), loop)
                : loop.completed(null);
        return cleanup.thenApply(done -> new CasOutcome.Gone());
    }

    /** Checks linearizably whether the ledger has a tombstone, which means that it was deleted (R65). */
    public Promise<Boolean> deleted(LedgerId id, Loop loop) {
        return Async.on(loop, () -> translateFailure(id, loop, "read", tombstones.exists(id, loop)));
    }

    /** Returns the {@link MetaStore#connectionId}. While it stays the same, reads never go back in time. */
    public long connectionId() {
        return store.connectionId();
    }

    /**
     * Lists the ids of all ledgers in ascending order, starting with a linearizable read. Ledgers that are created or
     * deleted during the call may or may not be included. The call fails rather than return an incomplete list.
     */
    public Promise<long[]> list(Loop loop) {
        return listed(Async.on(loop, new LedgerListing(store, layout, loop)::ids));
    }

    /** Lists one page of ids from {@code first} on, in ascending order. The page is empty if there are no more. */
    public Promise<long[]> listFrom(LedgerId first, Loop loop) {
        return listed(Async.on(loop, new LedgerPage(store, layout, first.value(), loop)::ids));
    }

    /** Throws IllegalArgumentException if an application may not choose {@code id}. */
    public void checkStorable(LedgerId id) {
        Check.argument(id.value() < CHOSEN_ID_LIMIT, "ledger id %s is too large; choose one below 2^59", id);
        boolean longIds = layout.tree() == LedgerTree.HIERARCHICAL || layout.tree() == LedgerTree.LONG_HIERARCHICAL;
        Check.argument(
                longIds || Long.toString(id.value()).length() <= 10,
                "ledger id %s has more than the ten digits that the %s layout allows",
                id,
                layout.tree().uriName());
    }

    private Promise<long[]> listed(Promise<long[]> ids) {
        return ids.recover(Exception.class, failure -> {
            throw new MetadataFailed(
                    Outcome.NOT_APPLIED,
                    "the ledgers below %s could not be listed: %s".formatted(layout.root(), failure.getMessage()),
                    failure);
        });
    }

    /** Calls {@code changed} soon after the metadata was changed or deleted. The caller must then read it again. */
    public MetaStore.Watch watch(LedgerId id, Runnable changed, Loop loop) {
        return store.watch(path(id), changed, loop);
    }

    /** Calls {@code listener} on {@code loop} when the state of the connection to the store changes. */
    public MetaStore.Watch watchSession(MetaStore.SessionListener listener, Loop loop) {
        return store.watchSession(listener, loop);
    }

    private Promise<NewLedger> createWithNextId(LedgerMetadata metadata, int attemptsLeft, Loop loop) {
        // An application may have chosen the generated id before, and may have deleted that ledger.
        long connection = store.connectionId();
        return ids.next(loop)
                .thenCompose(id -> createUnlessDeleted(
                                id, metadata, tombstones.existsAfterWrite(id, connection, loop), loop)
                        .thenCompose(created -> {
                            if (created != null) {
                                return loop.completed(created);
                            }
                            return attemptsLeft > 1
                                    ? skipChosenIds(id, attemptsLeft, loop)
                                            .thenCompose(skipped -> createWithNextId(metadata, attemptsLeft - 1, loop))
                                    : loop.failed(new MetadataFailed(
                                            Outcome.NOT_APPLIED,
                                            "no ledger was created below %s: %d ids in a row were taken; try again"
                                                    .formatted(layout.root(), ID_ATTEMPTS_MAX),
                                            null));
                        }));
    }

    /** After half of the attempts, makes the generator jump ahead, to skip a long range of application-chosen ids. */
    private Promise<?> skipChosenIds(LedgerId taken, int attemptsLeft, Loop loop) {
        return attemptsLeft == ID_ATTEMPTS_MAX / 2 ? ids.advancePast(taken.value(), loop) : loop.completed(null);
    }

    private Promise<@Nullable NewLedger> createWithParents(
            LedgerId id, LedgerMetadata metadata, byte[] data, int attempt, Loop loop) {
        String path = path(id);
        long connection = store.connectionId();
        Promise<@Nullable NewLedger> created = writes.create(
                        path, data, Mode.PERSISTENT, (node, responseLost) -> hasTokenOf(metadata, node), loop)
                .<@Nullable NewLedger>thenApply(outcome -> outcome instanceof WriteOutcome.Applied applied
                        ? new NewLedger(id, new Versioned<>(metadata, applied.version()), connection)
                        : null);
        return attempt == PARENT_ATTEMPTS_MAX
                ? created
                : MetaFailures.recover(
                        created,
                        Kind.NO_NODE,
                        () -> writes.ensure(ConditionalWrites.parent(path), loop)
                                .thenCompose(done -> createWithParents(id, metadata, data, attempt + 1, loop)));
    }

    /**
     * Returns whether {@code node} has the creation token of {@code metadata}. Format versions 1 and 2 have no token,
     * so an existing node is always attributed to another process.
     */
    private boolean hasTokenOf(LedgerMetadata metadata, Node node) {
        if (metadata.formatVersion() < LedgerMetadata.NEWEST_FORMAT || node.version() > 0) {
            return false;
        }
        try {
            return LedgerMetadataFormat.decode(node.data(), node.createdMillis())
                            .creationToken()
                    == metadata.creationToken();
        } catch (MalformedMetadataException malformed) {
            return false;
        }
    }

    private CasOutcome toFailedOutcome(LedgerId id, WriteOutcome outcome) {
        return outcome instanceof WriteOutcome.Conflict conflict
                ? new CasOutcome.Conflict(decoded(id, conflict.current()))
                : new CasOutcome.Gone();
    }

    private Promise<@Nullable Versioned<LedgerMetadata>> decoded(LedgerId id, Promise<@Nullable Node> read) {
        return read.thenApply(node -> node == null ? null : decoded(id, node));
    }

    private Versioned<LedgerMetadata> decoded(LedgerId id, Node node) {
        try {
            return new Versioned<>(LedgerMetadataFormat.decode(node.data(), node.createdMillis()), node.version());
        } catch (MalformedMetadataException unreadable) {
            throw new MalformedMetadataException(
                    "the metadata of ledger %s at %s cannot be read: %s"
                            .formatted(id, path(id), unreadable.getMessage()),
                    unreadable);
        }
    }

    private static <T extends @Nullable Object> Promise<T> translateFailure(
            LedgerId id, Loop loop, String verb, Promise<T> step) {
        return step.recoverWith(Exception.class, failure -> {
            if (failure instanceof MetaException || failure instanceof MalformedMetadataException) {
                return loop.failed(new MetadataFailed(
                        MetaFailures.kind(failure) == Kind.AMBIGUOUS ? Outcome.UNKNOWN : Outcome.NOT_APPLIED,
                        "could not %s the metadata of ledger %s: %s".formatted(verb, id, failure.getMessage()),
                        failure));
            }
            return step;
        });
    }

    private String path(LedgerId id) {
        return layout.root() + layout.tree().path(id);
    }
}
