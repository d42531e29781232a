package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerId;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Small notes about ledgers, kept where stock software does not look. Nothing that is
 * safe depends on one; who writes one bounds its size. Format: docs/formats/metadata.md, section 9.
 *
 * <p><b>Threads.</b> Safe from any thread; promises complete on the loop named, and fail with {@link MetaException}.
 */
public final class LedgerNotes {
    private static final Pattern ID = Pattern.compile("[0-9]{1,18}");

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final String folder;

    public LedgerNotes(MetaStore store, ClusterLayout layout, String kind) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.folder = layout.ownRoot() + "/" + kind;
    }

    /** The note about {@code ledger}, not to be changed, or null if there is none. */
    public Promise<byte @Nullable []> read(LedgerId ledger, Loop loop) {
        return Async.on(
                loop,
                () -> store.getLinearizable(path(ledger), loop).thenApply(node -> node == null ? null : node.data()));
    }

    /** Replaces the note by what {@code update} makes of it, an empty one if there is none; another's change in between is not lost; nothing is written if nothing changes. */
    public Promise<Void> update(LedgerId ledger, UnaryOperator<byte[]> change, Loop loop) {
        return writes.update(
                path(ledger),
                node -> {
                    byte[] data = change.apply(node == null ? new byte[0] : node.data());
                    return node != null && Arrays.equals(node.data(), data) ? null : data;
                },
                loop);
    }

    /** Removes the note, if there is one. */
    public Promise<Void> remove(LedgerId ledger, Loop loop) {
        return Async.on(
                loop,
                () -> store.get(path(ledger), loop)
                        .thenCompose(node -> node == null
                                ? loop.<Void>completed(null)
                                : writes.delete(path(ledger), node.version(), loop)
                                        .thenApply(done -> null)));
    }

    /** Removes the note if it is still {@code data}; whether it is gone. */
    Promise<Boolean> remove(LedgerId ledger, byte[] data, Loop loop) {
        return Async.on(
                loop,
                () -> store.getLinearizable(path(ledger), loop)
                        .thenCompose(node -> node == null || !Arrays.equals(node.data(), data)
                                ? loop.completed(node == null)
                                : writes.delete(path(ledger), node.version(), loop)
                                        .thenApply(outcome -> !(outcome instanceof WriteOutcome.Conflict))));
    }

    /** The ledgers of which something is noted, ascending. */
    Promise<List<LedgerId>> ledgers(Loop loop) {
        return Async.on(
                loop,
                () -> store.getLinearizable(folder, loop)
                        .thenCompose(node -> store.children(folder, loop))
                        .thenApply(names -> names == null
                                ? List.<LedgerId>of()
                                : names.stream()
                                        .filter(ID.asMatchPredicate())
                                        .map(name -> new LedgerId(Long.parseLong(name)))
                                        .sorted(Comparator.comparingLong(LedgerId::value))
                                        .toList()));
    }

    /** Calls {@code changed} soon after notes came or went. */
    MetaStore.Watch watch(Runnable changed, Loop loop) {
        return store.watch(folder, changed, loop);
    }

    private String path(LedgerId ledger) {
        return folder + "/" + ledger.value();
    }
}
