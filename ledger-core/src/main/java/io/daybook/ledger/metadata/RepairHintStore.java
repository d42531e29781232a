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
 * Which confirmed entries of a ledger may lack copies (R45): a {@linkplain LedgerNotes note} beside its record, put there by writers for whoever repairs.
 * Bounded; each write is conditional and keeps what others have noted (R6).
 *
 * <p><b>Threads.</b> Safe from any thread; promises complete on the loop named, and fail with {@link io.daybook.base.seam.MetaException} or {@link
 * MalformedMetadataException}.
 */
public final class RepairHintStore {
    private static final byte[] NOTHING = {};

    private final LedgerNotes notes;

    public RepairHintStore(MetaStore store, ClusterLayout layout) {
        this.notes = new LedgerNotes(store, layout, "hints");
    }

    /** What is noted of a ledger, by fragment, slot and entry; empty if nothing is. */
    public Promise<List<RepairHint>> read(LedgerId ledger, Loop loop) {
        return notes.read(ledger, loop).thenApply(data -> decoded(ledger, data == null ? NOTHING : data));
    }

    /** Adds hints to what is noted; nothing is written if all is known. */
    public Promise<Void> add(LedgerId ledger, List<RepairHint> hints, Loop loop) {
        List<RepairHint> added = List.copyOf(hints);
        return notes.update(
                ledger, data -> RepairHintFormat.encode(RepairHintFormat.joined(decoded(ledger, data), added)), loop);
    }

    /** Takes {@code hints} out of what is noted; what was added to them meanwhile stays. */
    public Promise<Void> removeHints(LedgerId ledger, Collection<RepairHint> hints, Loop loop) {
        byte[] empty = RepairHintFormat.encode(List.of());
        return notes.read(ledger, loop)
                .thenCompose(noted -> noted == null
                        ? loop.<Void>completed(null)
                        : notes.update(
                                ledger,
                                data -> {
                                    List<RepairHint> left = new ArrayList<>(decoded(ledger, data));
                                    left.removeAll(hints);
                                    return RepairHintFormat.encode(left);
                                },
                                loop))
                .thenCompose(changed -> notes.remove(ledger, empty, loop))
                .thenAccept(removed -> {});
    }

    /** The ledgers of which something is noted, ascending. */
    public Promise<List<LedgerId>> ledgers(Loop loop) {
        return notes.ledgers(loop);
    }

    /** Calls {@code changed} soon after a ledger had its first hint, or was forgotten. */
    public MetaStore.Watch watch(Runnable changed, Loop loop) {
        return notes.watch(changed, loop);
    }

    /** Forgets a ledger; one of which nothing is noted is forgotten already. */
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
