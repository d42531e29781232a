package io.daybook.backup.reconcile;

import io.daybook.backup.reconcile.BookieProbe.Batch;
import io.daybook.backup.reconcile.FoundSegment.End;
import io.daybook.backup.reconcile.FoundSegment.Marker;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore.Node;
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
import io.daybook.stream.StreamConfig;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.SegmentOrigins;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.TailState;
import io.daybook.stream.record.proto.ReplacementLabel;
import io.daybook.stream.record.proto.SegmentOrigin;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Recovers the ledger of one segment from all bookies instead of its ensemble: {@link #examine} reads what the bookies
 * hold, {@link #fence} makes that final, and {@link #close} writes the result to the ledger's metadata.
 */
final class LedgerRebuild {
    private static final int READ_PARALLELISM = 16;

    /**
     * Identifies the ledger of a segment.
     *
     * @param stream the id of the stream
     * @param origin the default instance if the start marker is missing, was not read, or is from an earlier release
     */
    record Label(LedgerId ledger, long stream, long seq, long epoch, SegmentOrigin origin) {}

    private final SameClusterStore store;
    private final BookieProbe probe;
    private final Loop loop;
    private final Label label;
    private final @Nullable SegmentInfo listed;
    private final LedgerOptions options;
    private final String path;

    private EntryHolders holders = new EntryHolders(new TreeMap<>());
    private @Nullable LedgerMetadata stored;
    private DigestType digest;
    private Replication replication;
    private boolean fenced;
    private long confirmedEntry = -1;

    /** The last entry if the ledger was already closed in the backup, which makes that entry final. */
    private @Nullable Long lastEntryInBackup;

    /** Creates the recovery of a ledger, which gets {@code options} if its metadata is lost. */
    LedgerRebuild(ReconciliationContext context, Label label, @Nullable SegmentInfo listed, LedgerOptions options) {
        this.store = context.store();
        this.probe = context.probe();
        this.loop = context.loop();
        this.label = label;
        this.listed = listed;
        this.options = options;
        this.path = store.cluster().root() + store.cluster().tree().path(label.ledger());
        this.digest = options.digestType();
        this.replication = options.replication();
    }

    /** Reads what the bookies hold, and changes nothing. */
    Promise<FoundSegment> examine() {
        if (listed != null && listed.state() == SegmentInfo.State.LOST) {
            return loop.completed(FoundSegment.ofEnded(listed, false, null, false));
        }
        return store.getLinearizable(path, loop)
                .thenAcceptBoth(probe.list(label.ledger()), this::remember)
                .thenCompose(done -> {
                    BitSet all = holders.all();
                    if (listed != null && listed.ended()) {
                        int missing = all.nextClearBit(0);
                        return loop.completed(FoundSegment.ofEnded(
                                listed,
                                !all.isEmpty() || listed.lastEntry() < 0,
                                all.isEmpty() || missing > listed.lastEntry() ? null : lacks(missing),
                                isDepleted()));
                    }
                    return all.isEmpty()
                            ? loop.completed(unusable(null))
                            : read(all.nextSetBit(0))
                                    .thenCompose(first ->
                                            read(all.length() - 1L).thenCompose(newest -> examine(all, first, newest)));
                });
    }

    private void remember(@Nullable Node node, EntryHolders found) {
        holders = found;
        LedgerMetadata metadata = node == null ? null : decode(node);
        stored = metadata;
        if (node != null && metadata != null) {
            replication = metadata.replication();
            // A restore creates each node with version 0. A later close may have used an outdated ensemble.
            lastEntryInBackup = metadata.closed() && node.version() == 0 ? metadata.lastEntry() : null;
        }
    }

    private Promise<FoundSegment> examine(BitSet all, @Nullable Batch first, @Nullable Batch newest) {
        if (first == null) {
            return loop.completed(unusable(lacks(all.nextSetBit(0))));
        }
        digest = first.digest();
        // Entries beyond a missing one were never acknowledged, unless the newest entry confirms them.
        long confirmed =
                lastEntryInBackup != null ? lastEntryInBackup : newest == null ? all.length() - 1L : newest.confirmed();
        if (confirmed < 0 && (lastEntryInBackup != null || !all.get(0))) {
            return loop.completed(unusable(null));
        }
        confirmedEntry = confirmed;
        int from = all.nextSetBit((int) Math.max(0, confirmed));
        long firstEnd = from < 0 ? all.length() - 1L : from;
        long last = lastEntryInBackup != null ? Math.min(firstEnd, confirmed) : all.nextClearBit((int) firstEnd) - 1L;
        if (stored == null) {
            StreamConfig original = SegmentOrigins.config(label.origin());
            // Repairs leave extra copies behind, so the number of copies counts only if the ledger does not name its
            // replication.
            Replication fitting = original == null ? null : holders.bestFit(original.replication(), last);
            replication = fitting != null ? fitting : holders.replication(options.replication(), last);
        } else if (holders.fragments(replication, last) == null) {
            return loop.completed(
                    unusable("the copies of segment %d do not fit replication %s".formatted(label.seq(), replication)));
        }
        return Async.map(
                        loop,
                        LongStream.rangeClosed(Math.min(firstEnd, last), last)
                                .boxed()
                                .toList(),
                        READ_PARALLELISM,
                        this::read)
                .thenApply(batches -> {
                    List<End> ends = new ArrayList<>();
                    long entry = Math.min(firstEnd, last);
                    for (Batch batch : batches) {
                        if (batch == null) {
                            break;
                        }
                        ends.add(endOf(entry++, batch));
                    }
                    long missing = Math.min(entry, all.nextClearBit(0));
                    return FoundSegment.ofEntries(
                            label,
                            listed,
                            first,
                            ends,
                            missing <= Math.max(last, confirmed) ? lacks(missing) : null,
                            isDepleted());
                });
    }

    static End endOf(long entry, Batch batch) {
        return new End(entry, batch.length(), TailState.after(batch.header()), marker(batch.control()));
    }

    private static Marker marker(@Nullable ControlRecord control) {
        if (control instanceof ControlRecord.SegmentEnd end) {
            return end.nextSeq() == null ? Marker.RELEASE : Marker.ROLL;
        }
        return control instanceof ControlRecord.Seal
                ? Marker.SEAL
                : control instanceof ControlRecord.Snapshot ? Marker.SNAPSHOT : Marker.NONE;
    }

    private String lacks(long entry) {
        return "no bookie returns entry %d of segment %d".formatted(entry, label.seq());
    }

    private boolean isDepleted() {
        return holders.isDepleted(replication, probe.unreliableBookies());
    }

    /** Reads an entry. Completes with null if it is unreadable, or belongs to another segment. */
    private Promise<@Nullable Batch> read(long entry) {
        return probe.read(label.ledger(), entry, holders)
                .<@Nullable Batch>thenApply(batch -> batch != null
                                && batch.header().streamId() == label.stream()
                                && batch.header().seq() == label.seq()
                        ? batch
                        : null);
    }

    static Label labelOf(LedgerId ledger, Batch batch) {
        return new Label(
                ledger,
                batch.header().streamId(),
                batch.header().seq(),
                batch.header().epoch(),
                batch.control() instanceof ControlRecord.SegmentStart start
                        ? start.origin()
                        : SegmentOrigin.getDefaultInstance());
    }

    private FoundSegment unusable(@Nullable String defect) {
        return new FoundSegment(
                label.ledger(),
                label.seq(),
                label.epoch(),
                listed,
                ReplacementLabel.getDefaultInstance(),
                0,
                new End(0, 0, TailState.initial(0), Marker.NONE),
                List.of(),
                defect,
                false);
    }

    /**
     * Returns whether the ledger is open, and a recovery from its ensembles could miss entries that other bookies have.
     */
    boolean hasOutdatedEnsemble() {
        LedgerMetadata metadata = stored;
        return metadata != null && !metadata.closed() && misplaces(metadata, Long.MAX_VALUE);
    }

    /** Returns the end of a ledger that a recovery has closed with outdated ensembles, and otherwise null. */
    @Nullable
    End misplacedEnd() {
        LedgerMetadata metadata = stored;
        return metadata != null && metadata.closed() && misplaces(metadata, metadata.lastEntry())
                ? new End(metadata.lastEntry(), metadata.length(), TailState.initial(0), Marker.NONE)
                : null;
    }

    private boolean misplaces(LedgerMetadata metadata, long last) {
        return holders.all().stream()
                .anyMatch(entry -> entry <= last
                        && holders.isMisplaced(entry, metadata.fragmentOf(entry).bookies(), replication));
    }

    LedgerId id() {
        return label.ledger();
    }

    @Nullable
    SegmentInfo listed() {
        return listed;
    }

    int ackQuorum() {
        return replication.ackQuorum();
    }

    boolean hasMetadata() {
        return stored != null || fenced;
    }

    boolean isFenced() {
        return fenced;
    }

    /**
     * Stops the ledger's writer, in case it has outlived the metadata. A bookie fences only ledgers that have metadata,
     * so lost metadata is created first, from the last call of {@link #examine}.
     */
    Promise<Void> fence() {
        return update(metadata ->
                        metadata.state() == LedgerState.OPEN ? metadata.withState(LedgerState.IN_RECOVERY) : metadata)
                .thenCompose(done -> probe.fence(label.ledger()))
                .thenRun(() -> fenced = true);
    }

    /**
     * Closes the ledger at {@code end}, and marks it for repair if its ensembles lack copies. It gets other ensembles
     * if those have more of its copies, as after a repair, a drain or an ensemble change that the backup lacks.
     */
    Promise<Void> close(End end) {
        LedgerMetadata before = stored;
        boolean closed = before != null && before.closed() && before.lastEntry() == end.entry();
        if (closed && probe.doubt() != null && holders.all().nextClearBit(0) <= end.entry()) {
            // The ensembles must still name the missing bookies when these return.
            return loop.completed(null);
        }
        long missing =
                before == null ? Long.MAX_VALUE : holders.missingCopies(before.fragments(), replication, end.entry());
        List<Fragment> derived = closed && missing == 0 ? null : holders.fragments(replication, end.entry());
        if (before != null
                && closed
                && (derived == null
                        || (holders.missingCopies(derived, replication, end.entry()) >= missing
                                && !misplaces(before, end.entry())))) {
            return loop.completed(null);
        }
        List<Fragment> fragments = Objects.requireNonNull(
                derived != null || before == null ? derived : before.fragments(), "examine() has found fragments");
        return writeBack(fragments, end.entry()).thenCompose(done -> close(end, fragments, closed));
    }

    /**
     * Gives an ack quorum of copies to the entries at the end that have fewer, as a recovery does. They may never have
     * been acknowledged, but readers can see them from now on. The repair makes the copies that no bookie accepts now.
     */
    private Promise<Void> writeBack(List<Fragment> fragments, long last) {
        List<Long> lacking = LongStream.rangeClosed(Math.max(0, confirmedEntry + 1), last)
                .filter(entry -> holders.of(entry).size() < replication.ackQuorum())
                .boxed()
                .toList();
        return Async.forEach(
                loop,
                fenced ? lacking : List.of(),
                READ_PARALLELISM,
                entry -> probe.copy(label.ledger(), entry, holders, holders.lacking(entry, fragments, replication)));
    }

    private Promise<Void> close(End end, List<Fragment> fragments, boolean closed) {
        SortedSet<BookieId> incomplete = holders.incomplete(fragments, replication, end.entry());
        // The first mark is for a repeated run, which skips a closed ledger. The second replaces it if a repair has
        // removed it on the basis of the old metadata.
        return mark(incomplete)
                .thenCompose(done -> update(metadata -> closed
                        ? metadata.withFragments(fragments)
                        : metadata.withFragments(fragments)
                                .withClosed(end.entry(), end.length(), CloseReason.RECOVERED)))
                .thenCompose(done -> mark(incomplete));
    }

    private Promise<Void> mark(SortedSet<BookieId> incomplete) {
        RepairMarks marks = new RepairMarks(store, store.cluster());
        return incomplete.isEmpty()
                ? loop.completed(null)
                : marks.prepare(loop)
                        .thenCompose(done -> marks.renew(
                                label.ledger(),
                                incomplete,
                                RepairReason.INCOMPLETE,
                                loop.clock().millis(),
                                loop));
    }

    /** Changes the ledger's metadata. Writes nothing if the node stays the same. */
    private Promise<Void> update(UnaryOperator<LedgerMetadata> change) {
        return new ConditionalWrites(store)
                .update(
                        path,
                        node -> {
                            LedgerMetadata before = node == null ? rebuilt() : decode(node);
                            byte[] after = LedgerMetadataFormat.encode(change.apply(before));
                            return node != null && Arrays.equals(after, node.data()) ? null : after;
                        },
                        loop);
    }

    /**
     * Returns metadata in place of the lost one. Its creation token is 0, which means unknown: with any other value,
     * the bookies would conclude that the id has been reused, and would hide the entries.
     */
    private LedgerMetadata rebuilt() {
        long last = holders.all().length() - 1L;
        replication =
                holders.fragments(replication, last) != null ? replication : holders.replication(replication, last);
        List<Fragment> fragments = Objects.requireNonNull(holders.fragments(replication, last), "the replication fits");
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
