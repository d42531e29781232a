package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.LedgerNotes;
import io.daybook.ledger.metadata.WriteOutcome;
import io.daybook.ledger.metadata.proto.MarkRecord;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Stores the marks of under-replicated ledgers in BookKeeper's format, so that Daybook's and BookKeeper's auto-recovery
 * can run together. The reasons for a mark are stored in a separate note, because BookKeeper rejects a mark with
 * unknown fields. The format is described in docs/internals/formats/metadata.md, section 10.
 *
 * <p>Every change is a compare-and-set, so concurrent changes are not lost (R6).
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link io.daybook.base.seam.MetaException} or {@link io.daybook.ledger.metadata.MalformedMetadataException}.
 */
public final class RepairMarks {

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final RepairPaths paths;
    private final LedgerNotes reasons;

    public RepairMarks(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.paths = new RepairPaths(layout);
        this.reasons = new LedgerNotes(store, layout, "marks");
    }

    /**
     * Creates the directories for repair if they are missing. Must be called before the other methods. Fails with
     * REFUSED if the directories exist with an unknown layout.
     */
    public Promise<Void> prepare(Loop loop) {
        return paths.prepare(store, loop);
    }

    /**
     * Marks {@code ledger} as lacking the copies on {@code bookies}. Writes nothing if the mark already covers that.
     */
    public Promise<Void> add(
            LedgerId ledger, Collection<BookieId> bookies, RepairReason reason, long nowMillis, Loop loop) {
        return add(ledger, List.copyOf(bookies), reason, nowMillis, false, loop);
    }

    /**
     * Marks {@code ledger} as {@link #add} does, but always changes the version of the mark. A repair that is in flight
     * then cannot remove the mark, and starts again. Use this for a new loss of data, because the lost entries may
     * include those that the repair has just copied.
     */
    public Promise<Void> renew(
            LedgerId ledger, Collection<BookieId> bookies, RepairReason reason, long nowMillis, Loop loop) {
        return add(ledger, List.copyOf(bookies), reason, nowMillis, true, loop);
    }

    private Promise<Void> add(
            LedgerId ledger, List<BookieId> bookies, RepairReason reason, long nowMillis, boolean renew, Loop loop) {
        // A new reason also changes the version of the mark, because a repair in flight has not seen that reason.
        boolean[] rewrite = {renew};
        return reasons.update(
                        ledger,
                        data -> {
                            byte[] next = RepairNoteFormat.with(data, bookies, reason);
                            rewrite[0] |= !Arrays.equals(data, next);
                            return next;
                        },
                        loop)
                .thenCompose(updated -> write(ledger, bookies, nowMillis, rewrite[0], loop));
    }

    private Promise<Void> write(LedgerId ledger, List<BookieId> bookies, long nowMillis, boolean rewrite, Loop loop) {
        String path = paths.mark(ledger);
        return writes.update(
                path,
                node -> {
                    MarkRecord.Builder record =
                            node == null ? MarkRecord.newBuilder().setCtime(nowMillis) : decode(path, node.data());
                    int before = record.getReplicaCount();
                    Set<String> known = new TreeSet<>(record.getReplicaList());
                    bookies.stream().map(BookieId::value).filter(known::add).forEach(record::addReplica);
                    return node != null && !rewrite && known.size() == before
                            ? null
                            : RepairPaths.encode(record.build());
                },
                loop);
    }

    /** Reads the mark of {@code ledger}. Completes with null if there is none. */
    public Promise<@Nullable RepairMark> read(LedgerId ledger, Loop loop) {
        String path = paths.mark(ledger);
        return Async.on(
                loop,
                () -> store.getLinearizable(path, loop)
                        .thenCompose(node -> node == null
                                ? loop.<@Nullable RepairMark>completed(null)
                                : reasons.read(ledger, loop).thenApply(note -> mark(ledger, path, node, note))));
    }

    /** Reads the version of the mark of {@code ledger}, which may be stale. Completes with -1 if there is no mark. */
    public Promise<Integer> version(LedgerId ledger, Loop loop) {
        return Async.on(
                loop, () -> store.get(paths.mark(ledger), loop).thenApply(node -> node == null ? -1 : node.version()));
    }

    private static RepairMark mark(LedgerId ledger, String path, Node node, byte @Nullable [] note) {
        SortedMap<BookieId, Set<RepairReason>> known = note == null ? new TreeMap<>() : RepairNoteFormat.decode(note);
        MarkRecord.Builder record = decode(path, node.data());
        SortedMap<BookieId, Set<RepairReason>> missing = new TreeMap<>();
        record.getReplicaList().stream()
                .filter(BookieId::valid)
                .map(BookieId::new)
                .forEach(bookie -> missing.put(bookie, known.getOrDefault(bookie, Set.of())));
        String obstacle = note == null ? "" : RepairNoteFormat.obstacle(note);
        return new RepairMark(ledger, missing, record.getCtime(), node.version(), obstacle);
    }

    /**
     * Records for operators why the repair of a ledger has failed. Writes nothing if the same text is already recorded
     * or the mark has been removed.
     */
    public Promise<Void> recordFailure(RepairMark mark, String obstacle, Loop loop) {
        String line = RepairNoteFormat.toSingleLine(obstacle);
        if (line.equals(mark.obstacle())) {
            return loop.completed(null);
        }
        return Async.on(
                loop,
                () -> store.getLinearizable(paths.mark(mark.ledger()), loop)
                        .thenCompose(node -> node == null
                                ? loop.<Void>completed(null)
                                : reasons.update(
                                        mark.ledger(), data -> RepairNoteFormat.withObstacle(data, line), loop)));
    }

    /**
     * Lists the marked ledgers in ascending order, and fails rather than return an incomplete list. Marks that are
     * created or removed during the call may or may not be included.
     *
     * <p>The ids are taken from the directory names, which saves one read per mark. The result can therefore include a
     * ledger whose directory is empty.
     */
    public Promise<List<LedgerId>> list(Loop loop) {
        return Async.on(
                loop,
                () -> store.getLinearizable(paths.marks(), loop)
                        .thenCompose(root -> listDirectories("", loop))
                        .thenApply(found -> found.stream()
                                .map(digits -> Long.parseUnsignedLong(digits, 16))
                                .filter(id -> id >= 0)
                                .map(LedgerId::new)
                                .sorted()
                                .toList()));
    }

    /**
     * Reads whether any directory of marks exists. If none does, there is no mark, and {@link #watch} reports the next
     * one. A directory can be empty: its mark is about to be created, or a crash or a restore has left it behind.
     */
    public Promise<Boolean> hasDirectories(Loop loop) {
        return Async.on(
                loop,
                () -> store.getLinearizable(paths.marks(), loop)
                        .thenCompose(root -> store.children(paths.marks(), loop))
                        .thenApply(names -> names != null && names.stream().anyMatch(RepairPaths::isDirectory)));
    }

    /** Lists the innermost directories below the one for the id prefix {@code digits}, as hexadecimal ledger ids. */
    private Promise<List<String>> listDirectories(String digits, Loop loop) {
        return store.children(paths.directory(digits), loop).thenCompose(names -> {
            List<String> below = (names == null ? List.<String>of() : names)
                    .stream()
                            .filter(RepairPaths::isDirectory)
                            .map(digits::concat)
                            .toList();
            if (below.isEmpty() || below.get(0).length() == RepairPaths.DIGITS) {
                return loop.completed(below);
            }
            return Async.map(loop, below, 1, directory -> listDirectories(directory, loop))
                    .thenApply(found -> found.stream().flatMap(List::stream).toList());
        });
    }

    /** Deletes the empty directories of a ledger that has no mark, so that {@link #list} no longer returns it. */
    public Promise<Void> removeEmptyDirectories(LedgerId ledger, Loop loop) {
        return writes.deleteEmptyParents(paths.mark(ledger), paths.marks(), loop);
    }

    /**
     * Calls {@code changed} soon after the first directory of marks is created or the last one is removed. The mark
     * itself may not exist yet. Other changes may or may not cause a call.
     */
    public MetaStore.Watch watch(Runnable changed, Loop loop) {
        return store.watch(paths.marks(), changed, loop);
    }

    /**
     * Removes {@code bookie} from the mark of {@code ledger} if its only reason is {@link RepairReason#GONE}. A bookie
     * that is known to lack entries stays in the mark.
     */
    public Promise<Void> withdraw(LedgerId ledger, BookieId bookie, Loop loop) {
        return read(ledger, loop).thenCompose(mark -> {
            if (mark == null || !Set.of(RepairReason.GONE).equals(mark.missing().get(bookie))) {
                return loop.completed(null);
            }
            if (mark.missing().size() == 1) {
                return remove(mark, loop).thenAccept(removed -> {});
            }
            MarkRecord.Builder record = MarkRecord.newBuilder();
            mark.missing().keySet().stream()
                    .filter(other -> !other.equals(bookie))
                    .forEach(other -> record.addReplica(other.value()));
            record.setCtime(mark.sinceMillis());
            // After a concurrent change, the mark stays as it is. The repair will find that the copies exist.
            return writes.cas(paths.mark(ledger), RepairPaths.encode(record.build()), mark.version(), loop)
                    .thenCompose(outcome -> outcome instanceof WriteOutcome.Applied
                            ? reasons.update(ledger, note -> RepairNoteFormat.without(note, bookie), loop)
                            : loop.<Void>completed(null));
        });
    }

    /**
     * Removes the mark of a ledger that is fully replicated again.
     *
     * @return a promise of false if the mark has changed since it was read, so that the ledger must be repaired again
     */
    public Promise<Boolean> remove(RepairMark mark, Loop loop) {
        return writes.delete(paths.mark(mark.ledger()), mark.version(), loop)
                .thenCompose(outcome -> outcome instanceof WriteOutcome.Conflict
                        ? loop.completed(false)
                        : removeEmptyDirectories(mark.ledger(), loop)
                                .thenCompose(done -> reasons.remove(mark.ledger(), loop))
                                .thenApply(done -> true));
    }

    private static MarkRecord.Builder decode(String path, byte[] data) {
        return RepairPaths.decode(path, data, MarkRecord.newBuilder());
    }
}
