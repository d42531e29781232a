package io.daybook.namespace.retention;

import io.daybook.base.audit.Deletions;
import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.archive.CopyWriter;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.GarbageCopy;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.writer.SegmentRecovery;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One time-limited round of the work in a stream's {@link ArchivePlan}. Its steps write the stream's {@code info}
 * object, delete obsolete copies, copy segments to the archive, and evict copied segments from the bookies; see
 * docs/internals/formats/archive.md. A failed step does not stop the others, because a full object store still accepts
 * deletions, and a store that refuses deletions may still accept copies.
 *
 * <p>Thread safety: confined to the worker's loop, which is also that of the archive.
 */
final class ArchiveTurn {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveTurn.class);

    /** After this time, a step starts no further segment, so that other streams get their turn. */
    private static final Duration STEP_TIME = Duration.ofSeconds(5);

    private static final int PURGED_COPIES_MAX = 100;

    /** Bytes read back from the archive do not load the bookies, so the rate limit divides them by this number. */
    private static final int VERIFICATION_DISCOUNT = 8;

    private final Archive archive;
    private final Rewrites rewrites;
    private final StreamMetadataHandle handle;
    private final BooleanSupplier wanted;
    private final JanitorContext context;
    private final Loop loop;
    private final StreamId id;

    /** The plan at the start. The info is written from it, so only the garbage that it lists may be deleted. */
    private final ArchivePlan initial;

    private ArchivePlan plan;
    private @Nullable Exception firstFailure;

    /** The archive's location at the first step. The turn ends if it changes: the new one may hold an older info. */
    private ArchiveLocation location = ArchiveLocation.getDefaultInstance();

    /**
     * If a restore may have invalidated {@code plan}, {@code handle} must refuse changes and {@code wanted} must return
     * false.
     */
    ArchiveTurn(
            JanitorContext context,
            Rewrites rewrites,
            StreamMetadataHandle handle,
            ArchivePlan plan,
            BooleanSupplier wanted) {
        this.archive = context.archive();
        this.rewrites = rewrites;
        this.handle = handle;
        this.plan = plan;
        this.initial = plan;
        this.wanted = wanted;
        this.context = context;
        this.loop = context.loop();
        this.id = plan.stream().id();
    }

    /** Fails with the first failure of a step. */
    Promise<Void> run() {
        return (plan.hasUnfinishedCopy()
                        ? change(ArchiveMutations.cancelCopy(plan.state().getPendingCopy(), afterGrace()))
                        : loop.<Void>completed(null))
                .thenCompose(cancelled ->
                        plan.needsStore() ? archive.checkOwnership().thenCompose(this::runSteps) : loop.completed(null))
                .thenCompose(done ->
                        firstFailure != null ? loop.failed(firstFailure) : change(ArchiveMutations.clearFailure()))
                .thenCompose(done -> plan.isRequestServed() ? endRequest() : loop.completed(null));
    }

    /**
     * Lists the cursors again, because the request may be newer than this turn. A planned move would otherwise miss the
     * last commits of the consumers that were stopped for it.
     */
    private Promise<Void> endRequest() {
        long requested = plan.state().getRequestedOffset();
        if (plan.isDeleted()) {
            // This turn may have purged the info, which must not be written again.
            return change(ArchiveMutations.endRequest(requested));
        }
        return context.cursors()
                .list(id, loop)
                .thenApply(listed -> plan.withCursors(listed))
                // The archiver warns of the damage, and a planned move refuses it.
                .recover(StreamException.Corrupt.class, damage -> plan)
                .thenCompose(current -> {
                    plan = current;
                    return plan.areCursorsCurrent()
                            ? loop.completed(null)
                            : archive.checkOwnership().thenCompose(owned -> {
                                location = owned;
                                checkMayContinue();
                                return writeInfo(plan);
                            });
                })
                .thenCompose(done -> plan.isRequestServed() && plan.areCursorsCurrent()
                        ? change(ArchiveMutations.endRequest(requested))
                        : loop.completed(null));
    }

    private Promise<Void> runSteps(ArchiveLocation owned) {
        location = owned;
        List<Supplier<Promise<Void>>> steps = List.of(
                this::writeInfo,
                this::deleteGarbage,
                this::purge,
                this::copySegments,
                this::writeProgress,
                this::keepWriterState,
                this::evictSegments);
        // 'archive init' changes the location before it updates each stream. If it has not reached this stream yet, the
        // recorded info is at the old location, and must be written again.
        return change(ArchiveMutations.forgetInfoUnlessAt(location))
                .thenCompose(done -> Async.forEachWhile(loop, steps, 1, this::mayContinue, this::attempt))
                .thenRun(this::checkNotMoved);
    }

    private Promise<Void> attempt(Supplier<Promise<Void>> step) {
        return Async.on(loop, step).recover(DaybookException.class, failure -> {
            firstFailure = firstFailure == null ? failure : firstFailure;
            return null;
        });
    }

    /** Writes the {@code info} if it is due. It stays due if the archive is moved or taken over during the write. */
    private Promise<Void> writeInfo() {
        if (!initial.isInfoDue() && !ArchiveMutations.isElsewhere(initial.stream(), location)) {
            return loop.completed(null);
        }
        return writeInfo(initial);
    }

    /** Records in the {@code info} how far this turn has copied. */
    private Promise<Void> writeProgress() {
        return plan.isProgressDue() && !plan.digests().equals(initial.digests())
                ? writeInfo(plan)
                : loop.completed(null);
    }

    private Promise<Void> writeInfo(ArchivePlan source) {
        return archive.write(ArchiveFormat.infoKey(id), source.info(location.getGeneration()))
                .thenCompose(done -> archive.checkOwnership())
                .thenCompose(owned -> owned.equals(location)
                        ? change(ArchiveMutations.infoWritten(
                                source.stream(),
                                location,
                                source.digests(),
                                context.clock().earliestMillis()))
                        : change(ArchiveMutations.infoDamaged()));
    }

    // ---- copying

    private Promise<Void> copySegments() {
        if (plan.toCopy().isEmpty() || plan.state().getInfoDigest() == 0) {
            return loop.completed(null);
        }
        if (!ArchiveMutations.canBeginCopy(plan.stream())) {
            throw new StreamException.LimitExceeded(
                    "too many unfinished copies are waiting to be deleted from the archive");
        }
        // Segments are copied in order. Skip a segment that is no longer the next one, as after a merge or compaction.
        return forEachInTime(
                plan.toCopy(), segment -> plan.toCopy().indexOf(segment) == 0 ? copy(segment) : loop.completed(null));
    }

    /** Copies a segment. A copy that is not committed stays registered as pending, and the next turn cancels it. */
    private Promise<Void> copy(SegmentInfo segment) {
        String copy = ArchiveFormat.newId(context.entropy());
        return change(ArchiveMutations.beginCopy(copy)).thenCompose(begun -> {
            if (!plan.state().getPendingCopy().equals(copy)) {
                return loop.completed(null);
            }
            StreamMetadata before = plan.stream();
            CopyWriter writer = new CopyWriter(
                    archive,
                    id,
                    copy,
                    StreamMetadataFormat.descriptor(segment, SegmentDescriptor.getDefaultInstance())
                            .build(),
                    plan.stream().head());
            return rewrites.scan(id, this::pace)
                    .forEachEntry(segment, writer::add)
                    .thenCompose(added -> writer.finish(this::paceVerification))
                    .thenCompose(written -> checkLocation())
                    // Read the index back, because until that check the writes may have gone to a wrong store.
                    .thenCompose(owned -> archive.readIndex(id, copy))
                    // Do not commit a copy begun before a takeover of the archive: a restore would ignore it.
                    .thenCompose(index -> index.getGeneration().equals(archive.generation())
                            ? change(ArchiveMutations.commitCopy(before, segment, copy, location))
                                    .thenRun(() -> LOG.debug("wrote copy {} of {} stream={}", copy, segment, id))
                            : loop.<Void>completed(null))
                    .recoverWith(LedgerException.class, failure -> failUnlessRemoved(segment, failure));
        });
    }

    private Promise<Void> failUnlessRemoved(SegmentInfo segment, LedgerException failure) {
        return handle.read().thenAccept(latest -> {
            update(latest);
            if (plan.toCopy().contains(segment)) {
                throw new StreamException.ReadStalled(
                        "cannot read %s from the bookies: %s; start them, or give a lost segment up with 'daybook stream force-close NAME --segment SEQ --accept-loss'"
                                .formatted(segment, failure.getMessage()),
                        failure);
            }
        });
    }

    // ---- eviction

    /** Stores what the next owner needs of the newest closed segment, so that appends never depend on the archive. */
    private Promise<Void> keepWriterState() {
        SegmentInfo newest = plan.writerStateSource();
        return newest == null
                ? loop.completed(null)
                : new SegmentRecovery(
                                context.streams(),
                                context.ledgers(),
                                OpenOptions.DEFAULT.withLoop(loop),
                                loop,
                                context.clock(),
                                plan.stream())
                        .writerStateAfter(newest)
                        .thenCompose(state -> change(ArchiveMutations.keepWriterState(state)));
    }

    private Promise<Void> evictSegments() {
        // Evict from a sealed stream only if the info is current. Once the last ledger is gone, a restore can learn of
        // the seal only from the info.
        boolean sealKnown = plan.stream().state() != StreamMetadata.LifeState.SEALED || plan.isInfoCurrent();
        return forEachInTime(
                sealKnown && !ArchiveMutations.isElsewhere(plan.stream(), location) ? plan.toEvict() : List.of(),
                segment -> !plan.toEvict().contains(segment)
                        ? loop.completed(null)
                        : rewrites.<Void>keepingTimes(
                                handle,
                                plan.stream(),
                                List.of(segment),
                                () -> evict(segment),
                                dated -> {
                                    update(dated);
                                    return loop.completed(null);
                                },
                                null));
    }

    private Promise<Void> evict(SegmentInfo segment) {
        StreamMetadata before = plan.stream();
        return archive.isIntact(id, Objects.requireNonNull(segment.copy()), this::paceVerification)
                .thenCompose(intact -> checkLocation()
                        .thenCompose(same -> intact
                                ? change(ArchiveMutations.evict(
                                        before,
                                        segment,
                                        plan.config().mutations(),
                                        context.clock().latestMillis(),
                                        location))
                                : discard(segment)))
                .thenRun(() -> {
                    if (plan.stream().segments().contains(segment.storedIn(segment.copy(), true))) {
                        Deletions.LOG.info(
                                "evicted {} of stream {} from the bookies: it is in the archive stream={}",
                                segment,
                                plan.stream().name(),
                                id);
                    }
                });
    }

    private Promise<Void> discard(SegmentInfo segment) {
        return change(ArchiveMutations.discardCopy(segment, afterGrace())).thenRun(() -> {
            if (plan.stream().segments().contains(segment)) {
                throw new StreamException.Corrupt(
                        "the copy of %s is damaged, and is made again once other copies have been deleted"
                                .formatted(segment),
                        null);
            }
        });
    }

    // ---- deletion

    private Promise<Void> deleteGarbage() {
        boolean mayDeleteRecords = plan.state().getInfoDigest() == initial.infoDigest() || plan.mayDeleteWithoutInfo();
        Set<String> deleted = new TreeSet<>();
        List<String> due = initial.toDelete().stream()
                .filter(garbage -> mayDeleteRecords || garbage.getEndOffset() == 0)
                .map(GarbageCopy::getCopy)
                .toList();
        return attempt(() -> forEachInTime(
                        due,
                        copy -> delete(copy, "it is truncated, replaced or unfinished")
                                .thenRun(() -> deleted.add(copy))))
                .thenCompose(done -> change(ArchiveMutations.collected(deleted)));
    }

    /** Deletes some copies of a deleted stream, even unlisted ones. Once none is left, deletes the {@code info}. */
    private Promise<Void> purge() {
        if (!plan.isPurgeDue() && !(plan.isDeleted() && firstFailure != null && plan.mayDeleteWithoutInfo())) {
            return loop.completed(null);
        }
        String prefix = ArchiveFormat.streamPrefix(id);
        Set<String> copies = new TreeSet<>();
        return archive.forEachPage(prefix, page -> {
                    page.stream()
                            .map(item -> item.key().substring(prefix.length()))
                            .filter(name -> name.contains("/"))
                            .forEach(name -> copies.add(name.substring(0, name.indexOf('/'))));
                    return copies.size() < PURGED_COPIES_MAX;
                })
                .thenCompose(listed -> copies.isEmpty()
                        ? archive.deleteAll(List.of(ArchiveFormat.infoKey(id)), this::mayContinue)
                                .thenCompose(done -> archive.list(prefix))
                                .thenCompose(rest -> rest.isEmpty()
                                        ? checkLocation().thenCompose(same -> change(ArchiveMutations.purged()))
                                        : archive.deleteAll(
                                                rest.stream()
                                                        .map(ObjectStore.Item::key)
                                                        .toList(),
                                                this::mayContinue))
                        : forEachInTime(copies, copy -> delete(copy, "the stream was deleted")));
    }

    private Promise<Void> delete(String copy, String reason) {
        return archive.deleteCopy(id, copy, this::mayContinue)
                .thenRun(this::checkMayContinue)
                .thenRun(() -> Deletions.LOG.info(
                        "deleted copy {} of stream {} from the archive: {} stream={}",
                        copy,
                        plan.stream().name(),
                        reason,
                        id));
    }

    // ---- helpers

    private <T> Promise<Void> forEachInTime(Iterable<T> items, Function<T, Promise<Void>> step) {
        Deadline end = Deadline.after(loop.clock(), STEP_TIME);
        return Async.forEachWhile(loop, items, 1, () -> mayContinue() && !end.expired(loop.clock()), step);
    }

    private Promise<Void> pace(long bytes) {
        return rewrites.pace(bytes).thenRun(this::checkMayContinue);
    }

    private Promise<Void> paceVerification(long bytes) {
        return pace(bytes / VERIFICATION_DISCOUNT);
    }

    private boolean mayContinue() {
        return wanted.getAsBoolean() && archive.isAt(location);
    }

    private Promise<Void> checkLocation() {
        return archive.checkOwnership().thenRun(this::checkMayContinue);
    }

    private void checkMayContinue() {
        if (!wanted.getAsBoolean()) {
            throw new StreamException.Closed(
                    StreamException.Outcome.NOT_APPLIED,
                    "the worker has stopped, or has lost its session or the stream");
        }
        checkNotMoved();
    }

    private void checkNotMoved() {
        if (!archive.isAt(location)) {
            throw new ObjectStoreException(
                    ObjectStoreException.Kind.UNAVAILABLE, "the archive has just been moved or taken over", null);
        }
    }

    private long afterGrace() {
        return context.clock().latestMillis() + plan.config().readGrace().toMillis();
    }

    private Promise<Void> change(Mutation mutation) {
        return mutation.done(plan.stream())
                ? loop.completed(null)
                : handle.change(mutation).thenAccept(this::update);
    }

    private void update(StreamMetadata latest) {
        plan = new ArchivePlan(
                latest,
                plan.cursors(),
                plan.config(),
                plan.fullEviction(),
                context.clock().earliestMillis());
    }
}
