package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerId;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Stores one kind of small auxiliary notes about ledgers, outside the nodes that BookKeeper reads. No safety property
 * depends on a note. Callers must limit the size of their notes. The format is described in
 * docs/internals/formats/metadata.md.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link io.daybook.base.seam.MetaException}.
 */
public final class LedgerNotes {

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final String directory;

    public LedgerNotes(MetaStore store, ClusterLayout layout, String kind) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.directory = layout.ownRoot() + "/" + kind;
    }

    /** Reads the note of {@code ledger}, or null if there is none. The caller must not modify the array. */
    public Promise<byte @Nullable []> read(LedgerId ledger, Loop loop) {
        return Async.on(
                loop,
                () -> store.getLinearizable(path(ledger), loop).thenApply(node -> node == null ? null : node.data()));
    }

    /**
     * Replaces the note with the result of {@code change} by compare-and-set, and retries after a conflict. A missing
     * note is passed as an empty array. An unchanged note is not written.
     */
    public Promise<Void> update(LedgerId ledger, UnaryOperator<byte[]> change, Loop loop) {
        return writes.update(
                path(ledger),
                node -> {
                    byte[] data = change.apply(node == null ? new byte[0] : node.data());
                    return node != null && Arrays.equals(node.data(), data) ? null : data;
                },
                loop);
    }

    /** Deletes the note if there is one. */
    public Promise<Void> remove(LedgerId ledger, Loop loop) {
        return Async.on(
                loop,
                () -> store.get(path(ledger), loop)
                        .thenCompose(node -> node == null
                                ? loop.<Void>completed(null)
                                : writes.delete(path(ledger), node.version(), loop)
                                        .thenApply(done -> null)));
    }

    /** Deletes the note if its content is still {@code data}. Completes with true if there is no note afterwards. */
    Promise<Boolean> remove(LedgerId ledger, byte[] data, Loop loop) {
        return Async.on(
                loop,
                () -> store.getLinearizable(path(ledger), loop)
                        .thenCompose(node -> node == null || !Arrays.equals(node.data(), data)
                                ? loop.completed(node == null)
                                : writes.delete(path(ledger), node.version(), loop)
                                        .thenApply(outcome -> !(outcome instanceof WriteOutcome.Conflict))));
    }

    /** Lists the ledgers that have a note, in ascending order. */
    Promise<List<LedgerId>> ledgers(Loop loop) {
        return Async.on(
                loop,
                () -> store.getLinearizable(directory, loop)
                        .thenCompose(node -> store.children(directory, loop))
                        .thenApply(names -> names == null
                                ? List.<LedgerId>of()
                                : names.stream()
                                        .filter(LedgerTree::isId)
                                        .map(name -> new LedgerId(Long.parseLong(name)))
                                        .sorted(Comparator.comparingLong(LedgerId::value))
                                        .toList()));
    }

    /** Calls {@code changed} soon after a note has been created or deleted. */
    MetaStore.Watch watch(Runnable changed, Loop loop) {
        return store.watch(directory, changed, loop);
    }

    private String path(LedgerId ledger) {
        return directory + "/" + ledger.value();
    }
}
