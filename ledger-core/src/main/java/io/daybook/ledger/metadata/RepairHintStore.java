package io.daybook.ledger.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.RepairHint;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Stores repair hints: the ranges of acknowledged entries that may lack a copy (R45). Writers add hints, and repair
 * removes them. The hints of a ledger are one {@linkplain LedgerNotes note} of limited size. Every write is a
 * compare-and-set, so concurrent changes are not lost (R6).
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link io.daybook.base.seam.MetaException} or {@link MalformedMetadataException}.
 */
public final class RepairHintStore {
    private static final byte[] EMPTY = {};

    private final LedgerNotes notes;

    public RepairHintStore(MetaStore store, ClusterLayout layout) {
        this.notes = new LedgerNotes(store, layout, "hints");
    }

    /** Reads the hints of a ledger, ordered by fragment, slot and entry. The list is empty if there are none. */
    public Promise<List<RepairHint>> read(LedgerId ledger, Loop loop) {
        return notes.read(ledger, loop).thenApply(data -> decoded(ledger, data == null ? EMPTY : data));
    }

    /** Adds hints to a ledger. Writes nothing if the stored hints already cover them. */
    public Promise<Void> add(LedgerId ledger, List<RepairHint> hints, Loop loop) {
        List<RepairHint> added = List.copyOf(hints);
        return notes.update(
                ledger, data -> RepairHintFormat.encode(RepairHintFormat.merged(decoded(ledger, data), added)), loop);
    }

    /** Removes exactly the given hints. A hint whose range was extended in the meantime is kept. */
    public Promise<Void> removeHints(LedgerId ledger, Collection<RepairHint> hints, Loop loop) {
        byte[] empty = RepairHintFormat.encode(List.of());
        return notes.read(ledger, loop)
                .thenCompose(stored -> stored == null
                        ? loop.<Void>completed(null)
                        : notes.update(
                                ledger,
                                data -> {
                                    List<RepairHint> remaining = new ArrayList<>(decoded(ledger, data));
                                    remaining.removeAll(hints);
                                    return RepairHintFormat.encode(remaining);
                                },
                                loop))
                .thenCompose(changed -> notes.remove(ledger, empty, loop))
                .thenAccept(removed -> {});
    }

    /** Lists the ledgers that have hints, in ascending order. */
    public Promise<List<LedgerId>> ledgers(Loop loop) {
        return notes.ledgers(loop);
    }

    /** Calls {@code changed} soon after a ledger has received its first hint, or has lost its last one. */
    public MetaStore.Watch watch(Runnable changed, Loop loop) {
        return notes.watch(changed, loop);
    }

    /** Removes all hints of a ledger, if it has any. */
    public Promise<Void> remove(LedgerId ledger, Loop loop) {
        return notes.remove(ledger, loop);
    }

    private static List<RepairHint> decoded(LedgerId ledger, byte[] data) {
        try {
            return data.length == 0 ? List.of() : RepairHintFormat.decode(data);
        } catch (MalformedMetadataException unreadable) {
            throw new MalformedMetadataException(
                    "the repair hints of ledger %s cannot be read: %s".formatted(ledger, unreadable.getMessage()),
                    unreadable);
        }
    }
}
