package io.daybook.backup.reconcile;

import io.daybook.backup.reconcile.BookieProbe.Batch;
import io.daybook.backup.reconcile.FoundSegment.End;
import io.daybook.backup.reconcile.LedgerRebuild.Label;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.archive.ArchivedEntries;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.ArchiveRecord;
import io.daybook.stream.metadata.proto.GarbageCopy;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamState;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.proto.SegmentOrigin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the archive holds of one stream, and where each of its segments is stored after a restore. A copy has the id of
 * its ledger, and stands in for that ledger if the bookies have begun to delete it. {@link ChainPlan} therefore chooses
 * among copies and ledgers alike.
 *
 * <p>Thread safety: confined to one loop. Promises fail with {@link ObjectStoreException} if the store does.
 */
final class StreamCopies {
    private final @Nullable Archive archive;
    private final StreamId id;
    private final Loop loop;

    /** The complete copies of each ledger, the newest one first. */
    private final SortedMap<LedgerId, List<SegmentInfo>> complete = new TreeMap<>();

    private final Set<String> damaged = new TreeSet<>();
    private final Map<LedgerId, SegmentInfo> usable = new HashMap<>();
    private final Set<LedgerId> evicted = new HashSet<>();
    private @Nullable StreamRecord info;
    private long head;

    /** How far the copies go according to the {@code info}, and the number of the generation that has written it. */
    private long copiedOffset;

    private long infoGeneration;

    /** Whether the bookies have a ledger of the stream that they have not begun to delete. */
    private boolean hasLedger;

    /** Whether the archive may have records or a head that could not be read. */
    private boolean uncertain;

    private StreamCopies(@Nullable Archive archive, StreamId id, Loop loop) {
        this.archive = archive;
        this.id = id;
        this.loop = loop;
    }

    /** Returns a view that takes the listed copies to exist, and knows no others. */
    static StreamCopies unread(StreamId id, boolean mayHaveOthers, Loop loop) {
        StreamCopies copies = new StreamCopies(null, id, loop);
        copies.uncertain = mayHaveOthers;
        return copies;
    }

    /** Reads the copies of a stream that the metadata lacks. */
    static Promise<StreamCopies> read(Archive archive, StreamId id) {
        return read(archive, id, Set.of(), copy -> true);
    }

    /**
     * Reads the copies of a stream, except its garbage. If a generation of this archive had taken the stream over
     * before the backup, the unlisted copies of earlier ones belong to another history, and are left out too.
     */
    static Promise<StreamCopies> read(Archive archive, StreamMetadata stream) {
        ArchiveRecord state = stream.stored().getArchive();
        Set<String> garbage =
                state.getGarbageList().stream().map(GarbageCopy::getCopy).collect(Collectors.toSet());
        Set<String> listed = ArchiveState.listedCopies(stream);
        long number = ArchiveFormat.generationNumber(state.getGeneration());
        Promise<Boolean> takenOver = number > 1
                ? archive.checkIdentity()
                        .thenCompose(right -> archive.generations())
                        .thenApply(names -> names.contains(state.getGeneration()))
                : archive.loop().completed(false);
        return takenOver.thenCompose(excludes -> read(
                archive,
                stream.id(),
                garbage,
                copy -> !excludes
                        || listed.contains(name(copy.segment()))
                        || ArchiveFormat.generationNumber(copy.generation()) >= number));
    }

    /** Reads the indexes, and then the {@code info}. */
    private static Promise<StreamCopies> read(
            Archive archive, StreamId id, Set<String> garbage, Predicate<ArchiveCatalog.Copy> relevant) {
        StreamCopies copies = new StreamCopies(archive, id, archive.loop());
        ArchiveCatalog catalog = new ArchiveCatalog(archive);
        return catalog.copies(id, copy -> !garbage.contains(copy))
                .thenAccept(found -> copies.add(found, relevant))
                .thenCompose(done -> catalog.info(id)
                        .thenAccept(found -> {
                            copies.info = found.getStream();
                            copies.copiedOffset = found.getCopiedOffset();
                            copies.infoGeneration = ArchiveCatalog.generationOf(found);
                            copies.head =
                                    Math.max(copies.head, found.getStream().getHead());
                        })
                        .recover(StreamException.DataLost.class, absent -> null)
                        .recover(StreamException.Corrupt.class, damage -> {
                            copies.uncertain = true;
                            return null;
                        }))
                .thenApply(done -> copies);
    }

    private void add(ArchiveCatalog.Copies found, Predicate<ArchiveCatalog.Copy> relevant) {
        damaged.addAll(found.damaged().keySet());
        found.valid().stream()
                .filter(relevant)
                .sorted(Comparator.comparingLong(ArchiveCatalog.Copy::writtenMillis)
                        .reversed())
                .forEach(copy -> {
                    head = Math.max(head, copy.head());
                    if (copy.complete()) {
                        complete.computeIfAbsent(copy.segment().ledger(), ledger -> new ArrayList<>())
                                .add(copy.segment());
                    } else {
                        damaged.add(name(copy.segment()));
                    }
                });
    }

    private Stream<SegmentInfo> all() {
        return complete.values().stream().flatMap(List::stream);
    }

    private static String name(SegmentInfo copy) {
        return Objects.requireNonNull(copy.copy());
    }

    private boolean hasObjects() {
        return archive != null && (info != null || uncertain || !complete.isEmpty() || !damaged.isEmpty());
    }

    private boolean isDeleted() {
        return info != null && info.getState() == StreamState.DELETING;
    }

    /** Passes the start of the newest segment to {@code found}, unless the stream is deleted or has no records. */
    Promise<Void> identify(BiConsumer<Label, BatchHeader> found) {
        SegmentInfo newest = all().filter(copy -> copy.endOffset() > head)
                .max(Comparator.comparing(SegmentInfo::ledger))
                .orElse(null);
        return newest == null || isDeleted()
                ? loop.completed(null)
                : readEntry(newest, 0)
                        .thenAccept(
                                first -> found.accept(LedgerRebuild.labelOf(newest.ledger(), first), first.header()));
    }

    /**
     * Returns the ledgers that {@code stream} has no segment for: those of {@code onBookies}, and those of the copies.
     */
    List<Label> unlisted(StreamMetadata stream, List<Label> onBookies) {
        SortedMap<LedgerId, Label> labels = new TreeMap<>();
        all().forEach(copy -> labels.put(
                copy.ledger(),
                new Label(copy.ledger(), id.value(), copy.seq(), copy.epoch(), SegmentOrigin.getDefaultInstance())));
        onBookies.forEach(label -> labels.put(label.ledger(), label));
        stream.segments().forEach(segment -> labels.remove(segment.ledger()));
        return List.copyOf(labels.values());
    }

    /** Returns the highest ledger id in a copy, or -1. */
    long highestLedger() {
        return complete.isEmpty() ? -1 : complete.lastKey().value();
    }

    boolean hasCopy(LedgerId ledger) {
        return complete.containsKey(ledger);
    }

    /** Returns whether an examined segment does without its ledger. */
    boolean isEvicted(LedgerId ledger) {
        return evicted.contains(ledger);
    }

    // ---- examining

    /** Examines a segment in both places, and decides which of them it keeps. */
    Promise<FoundSegment> examine(StreamMetadata stream, LedgerRebuild rebuild, BooleanSupplier bookiesMissing) {
        SegmentInfo listed = rebuild.listed();
        LedgerId ledger = rebuild.id();
        usable.remove(ledger);
        evicted.remove(ledger);
        if (listed != null && listed.state() == SegmentInfo.State.LOST) {
            return rebuild.examine();
        }
        List<SegmentInfo> copies = archive == null && listed != null && listed.copy() != null
                ? List.of(listed)
                : complete.getOrDefault(ledger, List.of()).stream()
                        .filter(copy -> listed == null || !listed.ended() || copy.lastEntry() == listed.lastEntry())
                        .toList();
        if (listed != null && listed.evicted()) {
            evicted.add(ledger);
            usable.put(ledger, listed);
            return copies.stream().anyMatch(copy -> name(copy).equals(listed.copy()))
                            || listed.endOffset() <= stream.head()
                    ? loop.completed(FoundSegment.ofEnded(listed, true, null, true))
                    : examineWithoutCopy(stream, listed, rebuild);
        }
        return rebuild.examine().thenCompose(local -> {
            hasLedger |= local.isPresent() && !local.depleted();
            return choose(copies, local, bookiesMissing.getAsBoolean());
        });
    }

    /** The ledger of an evicted segment whose copy is unusable may not have been deleted yet. */
    private Promise<FoundSegment> examineWithoutCopy(StreamMetadata stream, SegmentInfo listed, LedgerRebuild rebuild) {
        boolean partial = listed.copy() != null && damaged.contains(listed.copy());
        FoundSegment missing = FoundSegment.ofEnded(
                listed,
                partial,
                partial
                        ? "no bookie has segment %d, whose copy is incomplete or damaged".formatted(listed.seq())
                        : null,
                true);
        return listed.endOffset() <= head || !stream.references(listed.ledger())
                ? loop.completed(missing)
                : rebuild.examine().thenApply(local -> {
                    if (!local.isIntact() || !rebuild.hasMetadata()) {
                        return missing;
                    }
                    evicted.remove(listed.ledger());
                    usable.remove(listed.ledger());
                    return local;
                });
    }

    /** Takes the first of the {@code copies} that shows no damage. */
    private Promise<FoundSegment> choose(List<SegmentInfo> copies, FoundSegment local, boolean bookiesMissing) {
        if (copies.isEmpty()) {
            return loop.completed(local);
        }
        SegmentInfo copy = copies.get(0);
        List<SegmentInfo> others = copies.subList(1, copies.size());
        if (local.isIntact() && local.ends().get(0).entry() > copy.lastEntry()) {
            return choose(others, local, bookiesMissing);
        }
        // Only closed segments are copied, so a copy proves where its ledger ends.
        End end = local.ends().stream()
                .filter(each -> each.entry() == copy.lastEntry())
                .findFirst()
                .orElse(null);
        if (end != null && local.isIntact() && (!local.depleted() || archive == null)) {
            usable.put(local.ledger(), copy);
            return loop.completed(local.endingAt(end));
        }
        if (archive == null && local.isPresent()) {
            usable.put(local.ledger(), copy);
            return loop.completed(local);
        }
        // A copy is read back before anything else with its records becomes garbage.
        Archive source = archive;
        boolean replacesOthers = local.listed() == null && copy.lineage().version() > 0;
        Promise<Void> verified =
                source != null && (local.isPresent() || bookiesMissing || replacesOthers || !others.isEmpty())
                        ? source.readIndex(id, name(copy))
                                .thenCompose(index -> source.verify(index, bytes -> loop.completed(null)))
                        : loop.completed(null);
        return verified.thenCompose(done -> describe(copy, local.listed()))
                .thenApply(found -> {
                    usable.put(local.ledger(), copy);
                    evicted.add(local.ledger());
                    return found;
                })
                .recoverWith(StreamException.class, failure -> {
                    if (!Archive.isDamage(failure)) {
                        throw failure;
                    }
                    damaged.add(name(copy));
                    return choose(others, local, bookiesMissing);
                });
    }

    private Promise<FoundSegment> describe(SegmentInfo copy, @Nullable SegmentInfo listed) {
        return listed != null && listed.ended()
                ? loop.completed(FoundSegment.ofEnded(listed, true, null, true))
                : readEntry(copy, 0)
                        .thenCompose(first -> readEntry(copy, copy.lastEntry())
                                .thenApply(last -> FoundSegment.ofEntries(
                                        LedgerRebuild.labelOf(copy.ledger(), first),
                                        listed,
                                        first,
                                        List.of(LedgerRebuild.endOf(copy.lastEntry(), last)),
                                        null,
                                        true)));
    }

    private Promise<Batch> readEntry(SegmentInfo copy, long number) {
        return new ArchivedEntries(Objects.requireNonNull(archive), id, name(copy))
                .read(number, 1, Long.MAX_VALUE)
                .thenApply(entries -> {
                    LedgerEntry entry = entries.entries().get(0);
                    try (entries;
                            RecordBatch batch =
                                    RecordBatch.parse(entry.payload().retainedSlice())) {
                        return Batch.of(DigestType.DUMMY, entry, batch);
                    }
                });
    }

    // ---- results

    ChainPlan.Archived evidence(StreamMetadata stream) {
        // The copies of a deleted stream are purged in any order, and its info last. An incomplete copy of the bucket
        // can also have no object
        // of a stream, so the absence of the stream's ledgers must confirm the deletion.
        boolean hadLedgers = stream.segments().stream()
                .anyMatch(segment -> !segment.evicted() && segment.state() != SegmentInfo.State.LOST);
        boolean purged = !hasObjects() && hadLedgers && !hasLedger;
        boolean mayLackCopies = archive == null ? uncertain : !isDeleted() && !purged;
        // The info of a cluster that this one has replaced describes another history.
        boolean infoCounts = mayLackCopies
                && infoGeneration
                        >= ArchiveFormat.generationNumber(
                                stream.stored().getArchive().getGeneration());
        return new ChainPlan.Archived(
                head,
                mayLackCopies,
                info != null && info.hasSealedOffset() ? info.getSealedOffset() : -1,
                info == null && mayLackCopies && (hasObjects() || hadSegments(stream) || archive == null)
                        ? ChainPlan.Archived.UNKNOWN
                        : infoCounts ? copiedOffset : 0,
                Set.copyOf(evicted));
    }

    /** A new stream has no objects until a worker has visited it. */
    private static boolean hadSegments(StreamMetadata stream) {
        return !stream.segments().isEmpty();
    }

    /** Returns an examined segment with the places that have it. */
    SegmentInfo stored(SegmentInfo segment) {
        SegmentInfo copy = usable.get(segment.ledger());
        return segment.state() == SegmentInfo.State.CLOSED
                ? segment.storedIn(copy == null ? null : copy.copy(), isEvicted(segment.ledger()))
                : segment;
    }

    /**
     * Returns the descriptor in the copy of a segment that was rebuilt from its entries, because retention needs its
     * times.
     */
    SegmentInfo original(SegmentInfo rebuilt) {
        SegmentInfo copy = usable.get(rebuilt.ledger());
        return copy != null
                        && rebuilt.state() == SegmentInfo.State.CLOSED
                        && copy.startOffset() == rebuilt.startOffset()
                ? copy.endingAt(rebuilt.endOffset())
                : rebuilt;
    }

    /**
     * Returns what changes in the stream besides its segments. The copies of ledgers that are left out stay unlisted,
     * and so are never deleted. After a loss, the same holds for all copies with retained offsets, and if the store has
     * no object of the stream, for all of them.
     */
    RestoreMutations.Archiving changes(StreamMetadata stream, ChainPlan plan) {
        Set<LedgerId> decided = new HashSet<>(plan.unused().keySet());
        plan.links().stream()
                .map(ChainPlan.Link::segment)
                .filter(Objects::nonNull)
                .forEach(segment -> decided.add(segment.ledger()));
        Map<String, Long> disposable = new LinkedHashMap<>();
        String pending = stream.stored().getArchive().getPendingCopy();
        if (archive != null
                && !pending.isEmpty()
                && plan.losses().isEmpty()
                && all().noneMatch(copy -> name(copy).equals(pending))) {
            disposable.put(pending, 0L);
        }
        boolean unseen = archive != null && !hasObjects();
        Stream.concat(all(), stream.segments().stream().filter(segment -> segment.copy() != null && !unseen))
                .filter(copy ->
                        decided.contains(copy.ledger()) && (plan.losses().isEmpty() || copy.endOffset() <= plan.head()))
                .forEach(copy -> disposable.put(name(copy), copy.endOffset()));
        // Otherwise the info may be older than the backup.
        boolean infoIsNewer =
                !StreamFeature.ARCHIVE.isSetIn(stream) || (StreamName.isRestored(stream.name()) && stream.epoch() == 0);
        return new RestoreMutations.Archiving(
                hasObjects(),
                info != null && infoIsNewer
                        ? StreamMetadataFormat.config(info.getConfig()).archive()
                        : null,
                disposable);
    }
}
