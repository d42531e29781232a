package io.daybook.cli.backup;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.cli.backup.BookieProbe.Batch;
import io.daybook.cli.backup.FoundSegment.End;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.CloseReason;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.LedgerMetadataFormat;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.stream.record.ControlRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Recovers the ledger of one segment from all bookies instead of its ensemble: {@link #examine} reads what the bookies
 * hold, {@link #fence} makes that final, and {@link #close} writes the result to the ledger's metadata.
 */
final class LedgerRebuild {
    /**
     * Identifies the ledger of a segment.
     *
     * @param stream the id of the stream
     */
    record Label(LedgerId ledger, long stream, long seq, long epoch) {}

    private final SameClusterStore store;
    private final BookieProbe probe;
    private final Loop loop;
    private final Label label;
    private final LedgerOptions options;
    private final String path;

    private EntryHolders holders = new EntryHolders(new TreeMap<>());
    private DigestType digest;
    private Replication replication;
    private boolean fenced;

    /** The last entry if the ledger was already closed in the backup, which makes that entry final. */
    private @Nullable Long lastEntryInBackup;

    /** Creates the recovery of a ledger, which gets {@code options} if its metadata is lost. */
    LedgerRebuild(SameClusterStore store, BookieProbe probe, Loop loop, Label label, LedgerOptions options) {
        this.store = store;
        this.probe = probe;
        this.loop = loop;
        this.label = label;
        this.options = options;
        this.path = store.cluster().root() + store.cluster().tree().path(label.ledger());
        this.digest = options.digestType();
        this.replication = options.replication();
    }

    /** Reads what the bookies hold, and changes nothing. */
    FoundSegment examine() {
        readMetadata();
        holders = probe.list(label.ledger());
        BitSet all = holders.all();
        if (all.isEmpty()) {
            return found(0, List.of(), null);
        }
        Batch first = all.get(0) ? read(0) : null;
        if (first == null || !(first.control() instanceof ControlRecord.SegmentStart start)) {
            return found(0, List.of(), "no bookie returns the start of segment " + label.seq());
        }
        digest = first.digest();

        // Entries beyond a missing one were never acknowledged, unless the newest entry confirms them.
        long last = all.nextClearBit(0) - 1L;
        long confirmed;
        if (lastEntryInBackup != null) {
            confirmed = lastEntryInBackup;
            last = Math.min(last, confirmed);
        } else {
            Batch newest = read(all.length() - 1L);
            confirmed = newest == null ? last : newest.confirmed();
        }
        if (holders.fragments(replication, last) == null) {
            return found(
                    0,
                    List.of(),
                    "the copies of segment %d do not fit replication %s".formatted(label.seq(), replication));
        }
        List<End> ends = new ArrayList<>();
        long entry = Math.max(0, Math.min(confirmed, last));
        for (; entry <= last; entry++) {
            Batch batch = read(entry);
            if (batch == null) {
                break;
            }
            ends.add(new End(
                    entry, batch.header().endOffset(), batch.length(), batch.control() instanceof ControlRecord.Seal));
        }
        String defect = entry <= Math.max(last, confirmed)
                ? "no bookie returns entry %d of segment %d".formatted(entry, label.seq())
                : null;
        return found(start.from().nextOffset(), ends, defect);
    }

    private void readMetadata() {
        Node node = store.getLinearizable(path, loop).join();
        if (node != null) {
            LedgerMetadata metadata = decode(node);
            replication = metadata.replication();

            // A restore creates each node with version 0. A later close may have used an outdated ensemble.
            lastEntryInBackup = metadata.closed() && node.version() == 0 ? metadata.lastEntry() : null;
        }
    }

    /** Reads an entry. Returns null if it is unreadable, or belongs to another segment. */
    private @Nullable Batch read(long entry) {
        Batch batch = probe.read(label.ledger(), entry, holders);
        return batch != null && labelOf(label.ledger(), batch).equals(label) ? batch : null;
    }

    static Label labelOf(LedgerId ledger, Batch batch) {
        return new Label(
                ledger,
                batch.header().streamId(),
                batch.header().seq(),
                batch.header().epoch());
    }

    private FoundSegment found(long startOffset, List<End> ends, @Nullable String defect) {
        return new FoundSegment(label.ledger(), label.seq(), label.epoch(), startOffset, ends, defect);
    }

    /**
     * Stops the ledger's writer, in case it has outlived the metadata. A bookie fences only ledgers that have metadata,
     * so lost metadata is created first, from the last call of {@link #examine}.
     *
     * @return false if this object has fenced the ledger before
     */
    boolean fence() {
        if (fenced) {
            return false;
        }
        update(metadata ->
                metadata.state() == LedgerState.OPEN ? metadata.withState(LedgerState.IN_RECOVERY) : metadata);
        probe.fence(label.ledger());
        fenced = true;
        return true;
    }

    /** Closes the ledger at {@code end}, or as empty, and marks it for repair if its ensembles lack copies. */
    void close(@Nullable End end) {
        if (end == null) {
            update(metadata -> metadata.closed() && metadata.lastEntry() < 0
                    ? metadata
                    : metadata.withClosed(-1, 0, CloseReason.RECOVERED));
            return;
        }
        List<Fragment> fragments = fragments(end.entry());
        update(metadata ->
                metadata.withFragments(fragments).withClosed(end.entry(), end.length(), CloseReason.RECOVERED));
        SortedSet<BookieId> incomplete = holders.incomplete(fragments, replication, end.entry());
        if (!incomplete.isEmpty()) {
            RepairMarks marks = new RepairMarks(store, store.cluster());
            marks.prepare(loop).join();
            marks.add(
                            label.ledger(),
                            incomplete,
                            RepairReason.INCOMPLETE,
                            loop.clock().millis(),
                            loop)
                    .join();
        }
    }

    private List<Fragment> fragments(long last) {
        return Objects.requireNonNull(holders.fragments(replication, last), "examine() has found fragments");
    }

    /** Changes the ledger's metadata. Writes nothing if the node stays the same. */
    private void update(UnaryOperator<LedgerMetadata> change) {
        new ConditionalWrites(store)
                .update(
                        path,
                        node -> {
                            LedgerMetadata before = node == null ? rebuilt() : decode(node);
                            byte[] after = LedgerMetadataFormat.encode(change.apply(before));
                            return node != null && Arrays.equals(after, node.data()) ? null : after;
                        },
                        loop)
                .join();
    }

    /**
     * Returns metadata in place of the lost one. Its creation token is 0, which means unknown: with any other value,
     * the bookies would conclude that the id has been reused, and would hide the entries.
     */
    private LedgerMetadata rebuilt() {
        List<Fragment> fragments = fragments(holders.all().nextClearBit(0) - 1L);
        return LedgerMetadata.open(
                        replication,
                        digest,
                        Password.EMPTY,
                        fragments.get(0).bookies(),
                        loop.clock().millis(),
                        0,
                        options.custom())
                .withFragments(fragments);
    }

    private static LedgerMetadata decode(Node node) {
        return LedgerMetadataFormat.decode(node.data(), node.createdMillis());
    }
}
