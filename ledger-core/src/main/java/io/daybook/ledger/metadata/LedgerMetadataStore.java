package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.MetadataFailed;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import org.jspecify.annotations.Nullable;

/**
 * The records of all ledgers, one node each; every change is a compare-and-set (R6) whose outcome is known (R7).
 *
 * <p><b>Threads.</b> Safe from any thread; promises and watches run on the loop named. Failures are {@link LedgerException}: {@code MetadataFailed}
 * with outcome NOT_APPLIED when the store could not be asked or holds bytes we cannot read, UNKNOWN only when the store was closed in the middle of a
 * write.
 */
public final class LedgerMetadataStore {
    // Each failure means that somebody deleted a last neighbour meanwhile
    private static final int PARENT_ATTEMPTS_MAX = 16;
    private static final int ID_ATTEMPTS_MAX = 64; // each failure is an id that somebody chose by hand

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final ClusterLayout layout;
    private final Tombstones tombstones;
    private final LedgerIdGenerator ids;
    private final Entropy entropy;
    private final RepairHintStore hints;
    private final long firstSession;

    public LedgerMetadataStore(MetaStore store, ClusterLayout layout, Entropy entropy) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.layout = layout;
        this.tombstones = new Tombstones(store, layout, entropy);
        this.ids = new LedgerIdGenerator(store, layout);
        this.entropy = entropy;
        this.hints = new RepairHintStore(store, layout);
        this.firstSession = store.sessionId();
    }

    /** What is noted of copies that ledgers lack, beside their records. */
    public RepairHintStore hints() {
        return hints;
    }

    /** What deleted ledgers leave. */
    public Tombstones tombstones() {
        return tombstones;
    }

    /** Notes of {@code kind} about ledgers, beside their records. */
    public LedgerNotes notes(String kind) {
        return new LedgerNotes(store, layout, kind);
    }

    /** Makes the record of a new ledger under an id never used before (R3), with a creation token of its own. */
    public Promise<NewLedger> create(LedgerMetadata metadata, Loop loop) {
        return Async.on(loop, () -> createUnderNextId(metadata, ID_ATTEMPTS_MAX, loop));
    }

    /** Makes the record of a new ledger under an id of the caller's choice; null if the id is taken, or was before (R3, R65). */
    public Promise<@Nullable NewLedger> create(LedgerId id, LedgerMetadata metadata, Loop loop) {
        Promise<Boolean> deleted = Async.on(loop, () -> translated(id, loop, "create", tombstones.stands(id, loop)));
        return deleted.thenCompose(
                before -> before ? loop.<@Nullable NewLedger>completed(null) : createUnder(id, metadata, loop));
    }

    private Promise<@Nullable NewLedger> createUnder(LedgerId id, LedgerMetadata metadata, Loop loop) {
        LedgerMetadata marked =
                metadata.creationToken() == 0 ? metadata.withCreationToken(entropy.nextLong() >>> 1) : metadata;
        return Async.on(
                loop,
                () -> translated(
                        id,
                        loop,
                        "create",
                        createWithParents(id, marked, LedgerMetadataFormat.encode(marked), 1, loop)));
    }

    /** The record, or null if there is no such ledger; may be stale. */
    public Promise<@Nullable Versioned<LedgerMetadata>> read(LedgerId id, Loop loop) {
        return Async.on(loop, () -> translated(id, loop, "read", decoded(id, store.get(path(id), loop))));
    }

    /** The record as of some moment after the call, or null if there is no such ledger. */
    public Promise<@Nullable Versioned<LedgerMetadata>> readLinearizable(LedgerId id, Loop loop) {
        return Async.on(loop, () -> translated(id, loop, "read", decoded(id, store.getLinearizable(path(id), loop))));
    }

    /**
     * Replaces the record if it still has the version that {@code next} was derived from.
     *
     * <p>After a restore from a backup, the same version can belong to other content, and the same id to another
     * ledger. Once the session has changed, the metadata is therefore read first, and {@code next} must be able to
     * follow it. Another ledger with the same id is reported as Gone.
     */
    public Promise<CasOutcome> compareAndSet(LedgerId id, LedgerMetadata next, int expectedVersion, Loop loop) {
        Promise<CasOutcome> write = store.sessionId() == firstSession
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
                () -> translated(
                        id,
                        loop,
                        "change",
                        writes.cas(path(id), data, expectedVersion, loop).thenApply(outcome -> {
                            if (outcome instanceof WriteOutcome.Applied applied) {
                                return new CasOutcome.Applied(new Versioned<>(next, applied.version()));
                            }
                            return lost(id, outcome);
                        })));
    }

    /**
     * Removes the record if it still has the version that the decision was based on, and leaves a tombstone in its place, in one write (R65); then removes
     * parents that became empty. Gone means that it is removed now, by this call or another; Applied is never answered.
     */
    public Promise<CasOutcome> delete(LedgerId id, int expectedVersion, Loop loop) {
        return Async.on(loop, () -> translated(id, loop, "delete", bury(id, expectedVersion, false, loop)));
    }

    private Promise<CasOutcome> bury(LedgerId id, int expectedVersion, boolean again, Loop loop) {
        return tombstones
                .replace(path(id), expectedVersion, id, again, loop)
                .thenCompose(done -> gone(id, loop))
                .recoverWith(MetaException.class, failure -> switch (failure.kind()) {
                    // An earlier ledger with this id has left a tombstone.
                    case NODE_EXISTS -> bury(id, expectedVersion, true, loop);
                    case BAD_VERSION, NO_NODE -> changed(id, loop);
                    default -> loop.failed(failure);
                });
    }

    /** The record is another than expected, or gone. */
    private Promise<CasOutcome> changed(LedgerId id, Loop loop) {
        return store.getLinearizable(path(id), loop)
                .thenCompose(node ->
                        node == null ? gone(id, loop) : loop.completed(lost(id, new WriteOutcome.Conflict(node))));
    }

    private Promise<CasOutcome> gone(LedgerId id, Loop loop) {
        Promise<Void> cleanup = layout.tree().removesEmptyParents()
                ? writes.deleteEmptyParents(path(id), layout.root(), loop)
                : loop.completed(null);
        return cleanup.thenApply(done -> new CasOutcome.Gone());
    }

    /** Whether the ledger was deleted and left a tombstone (R65), as of some moment after the call. */
    public Promise<Boolean> deleted(LedgerId id, Loop loop) {
        return Async.on(loop, () -> translated(id, loop, "read", tombstones.stands(id, loop)));
    }

    /**
     * The session with the metadata store. What is read within one session is never older than what was read before; {@link #list} begins with a read that is
     * up to date.
     */
    public long sessionId() {
        return store.sessionId();
    }

    /** The ids of all ledgers that existed throughout the call, ascending; ledgers made or removed meanwhile may be among them. Complete or failed. */
    public Promise<long[]> list(Loop loop) {
        return Async.on(loop, new LedgerListing(store, layout, loop)::ids).recover(Exception.class, failure -> {
            throw new MetadataFailed(
                    Outcome.NOT_APPLIED,
                    "the ledgers below %s could not be listed: %s".formatted(layout.root(), failure.getMessage()),
                    failure);
        });
    }

    /** Calls {@code changed} soon after the record changed or vanished; read it again then. */
    public MetaStore.Watch watch(LedgerId id, Runnable changed, Loop loop) {
        return store.watch(path(id), changed, loop);
    }

    private Promise<NewLedger> createUnderNextId(LedgerMetadata metadata, int attemptsLeft, Loop loop) {
        return ids.next(loop)
                .thenCompose(id -> createUnder(id, metadata, loop)) // never used before, so never deleted
                .thenCompose(made -> {
                    if (made != null) {
                        return loop.completed(made);
                    }
                    return attemptsLeft > 1
                            ? createUnderNextId(metadata, attemptsLeft - 1, loop)
                            : loop.failed(new MetadataFailed(
                                    Outcome.NOT_APPLIED,
                                    "no ledger was created below %s: %d ids in a row were taken; try again"
                                            .formatted(layout.root(), ID_ATTEMPTS_MAX),
                                    null));
                });
    }

    private Promise<@Nullable NewLedger> createWithParents(
            LedgerId id, LedgerMetadata metadata, byte[] data, int attempt, Loop loop) {
        String path = path(id);
        Promise<@Nullable NewLedger> created = writes.create(
                        path, data, Mode.PERSISTENT, (node, responseLost) -> madeBy(metadata, node), loop)
                .<@Nullable NewLedger>thenApply(outcome -> outcome instanceof WriteOutcome.Applied applied
                        ? new NewLedger(id, new Versioned<>(metadata, applied.version()))
                        : null);
        return attempt == PARENT_ATTEMPTS_MAX
                ? created
                : MetaFailures.recover(
                        created,
                        Kind.NO_NODE,
                        () -> writes.ensure(ConditionalWrites.parent(path), loop)
                                .thenCompose(done -> createWithParents(id, metadata, data, attempt + 1, loop)));
    }

    /** Versions 1 and 2 carry no token: there a record that was found counts as another's. */
    private boolean madeBy(LedgerMetadata metadata, Node node) {
        if (metadata.formatVersion() < LedgerMetadata.NEWEST_FORMAT || node.version() > 0) {
            return false;
        }
        try {
            return LedgerMetadataFormat.decode(node.data(), node.createdMillis())
                            .creationToken()
                    == metadata.creationToken();
        } catch (MalformedMetadataException notOurs) {
            return false;
        }
    }

    private CasOutcome lost(LedgerId id, WriteOutcome outcome) {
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

    private static <T extends @Nullable Object> Promise<T> translated(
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
