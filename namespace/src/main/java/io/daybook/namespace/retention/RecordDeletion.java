package io.daybook.namespace.retention;

import io.daybook.base.Internal;
import io.daybook.base.audit.Deletions;
import io.daybook.base.config.Durations;
import io.daybook.base.error.ShellQuoting;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.RestoreGuard;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.Outages;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.writer.SegmentLedgers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the commands that delete records from a stream: truncate, compact and force-close. The {@link Janitor} frees
 * the space later.
 *
 * <p>Thread safety: methods may be called from any thread; their promises complete on the loop.
 */
public final class RecordDeletion {
    private static final Logger LOG = LoggerFactory.getLogger(RecordDeletion.class);
    private static final Duration FENCE_TIMEOUT = Duration.ofSeconds(10);

    private final StreamNodes streams;
    private final LedgerClient ledgers;
    private final UpkeepMutations mutations;
    private final ClusterClock clock;
    private final Loop loop;
    private final SegmentTimes times;
    private final TruncationQueue queue;
    private final NamespaceFeatures features;
    private final RestoreGuard restore;

    public RecordDeletion(
            MetaStore store,
            NamespaceLayout layout,
            StreamNodes streams,
            LedgerClient ledgers,
            UpkeepMutations mutations,
            ClusterClock clock,
            Loop loop) {
        this.streams = streams;
        this.ledgers = ledgers;
        this.mutations = mutations;
        this.clock = clock;
        this.loop = loop;
        this.features = new NamespaceFeatures(store, layout, loop);
        this.restore = new RestoreGuard(store);
        this.times = new SegmentTimes(clock, loop);
        this.queue = new TruncationQueue(store, layout, loop);
    }

    /**
     * Returns a condition for {@link #truncateIf} that rejects the truncation if the stream may have been restored
     * after this call. A restore can shorten a stream, so an offset that was looked up before it may be beyond the
     * tail.
     */
    public Function<StreamMetadata, @Nullable StreamException> unlessRestoredLater() {
        long session = streams.sessionId();
        return metadata -> session == streams.sessionId()
                        || RestoreMutations.backupEnd(metadata).isEmpty()
                ? null
                : new StreamException.Unavailable(
                        Outcome.UNKNOWN,
                        "stream '%s' may have been restored during its truncation; try again"
                                .formatted(metadata.name()),
                        null);
    }

    /**
     * Truncates a stream to {@code offset}, which must not be beyond the tail, unless {@code condition} returns a
     * failure for its metadata. Adds the stream to the {@link TruncationQueue} in the same transaction.
     * {@link ClusterClock#ready} must have completed.
     */
    public Promise<Void> truncateIf(
            Function<StreamMetadata, @Nullable StreamException> condition, StreamId stream, long offset) {
        StreamMetadataHandle handle = new StreamMetadataHandle(
                streams, stream, (next, version) -> queue.writeAndEnqueue(streams, next, version), loop);
        return Async.on(loop, () -> handle.read())
                .thenApply(before -> {
                    StreamAccess.check(before, Operation.USE_BY_NAME);
                    return before;
                })
                .thenCompose(before -> handle.change(mutations.truncateIf(condition, offset, clock.latestMillis()))
                        .thenAccept(after -> logTruncation(before, after, "truncate command")));
    }

    /**
     * Protects a truncation by time against wrong clocks. Fails with Invalid if the caller's clock is ahead, because
     * the caller has probably computed {@code beforeMillis} from that clock. {@link ClusterClock#ready} must have
     * completed.
     *
     * @param offset the first offset whose timestamp is at least {@code beforeMillis}
     * @param callerAheadMillis how far the caller's clock is ahead of the cluster's
     * @return a promise of {@code offset}, or of a lower offset if some earlier records were appended later than their
     *     timestamps say
     */
    public Promise<Long> checkTime(StreamId stream, long beforeMillis, long offset, long callerAheadMillis) {
        return Async.on(loop, () -> new StreamMetadataHandle(streams, stream, loop).read())
                .thenCompose(metadata -> checkTime(metadata, beforeMillis, offset, callerAheadMillis));
    }

    /**
     * Marks a segment as lost, as {@link UpkeepMutations#forceClose} describes. If the segment is open, its writer
     * first loses the stream, and is then fenced. A fenced writer that still owned the stream would continue in its
     * prepared segment, which the mark drops. {@link ClusterClock#ready} must have completed.
     */
    public Promise<Void> forceClose(StreamId stream, long seq) {
        return forceClose(stream, seq, false);
    }

    private Promise<Void> forceClose(StreamId stream, long seq, boolean acceptLoss) {
        StreamMetadataHandle handle = new StreamMetadataHandle(streams, stream, loop);
        return Async.on(loop, () -> handle.read())
                .thenCompose(before -> checkNoIntactCopy(before, seq, streams.archive(), loop)
                        .thenCompose(checked -> checkMayRead(before, seq))
                        .thenCompose(checked -> handle.change(UpkeepMutations.endEpoch(before.epoch(), seq))))
                .thenCompose(unowned -> {
                    Mutation mark = UpkeepMutations.forceClose(seq, acceptLoss, clock.latestMillis());
                    // A prepared segment is refused now, because its writer could start it without being fenced.
                    StreamException refusal = mark.refusal(unowned);
                    return refusal != null
                            ? loop.failed(refusal)
                            : fenceIfOpen(unowned, seq).thenCompose(fenced -> handle.change(mark));
                })
                .thenAccept(after -> {
                    Deletions.LOG.info(
                            "gave up the records of {} of stream {}: force-close command stream={}",
                            after.segment(seq),
                            after.name(),
                            stream);
                    if (acceptLoss) {
                        logAcceptance(after, after.segment(seq));
                    }
                });
    }

    /** Marks a segment as lost, as {@link #forceClose(StreamId, long)} does, and accepts the loss atomically. */
    public Promise<Void> acceptLoss(StreamId stream, long seq) {
        return forceClose(stream, seq, true);
    }

    /** Accepts the loss of every segment that is lost. */
    public Promise<Void> acceptLosses(StreamId stream) {
        StreamMetadataHandle handle = new StreamMetadataHandle(streams, stream, loop);
        return Async.on(loop, () -> handle.read()).thenCompose(before -> {
            // A restore may still add losses, so success without a change would mislead too.
            StreamAccess.check(before, Operation.FORCE_CLOSE);
            return handle.change(UpkeepMutations.acceptLosses()).thenAccept(after -> {
                for (SegmentInfo segment : after.segments()) {
                    SegmentInfo earlier = before.segment(segment.seq());
                    if (segment.lossAccepted() && (earlier == null || !earlier.lossAccepted())) {
                        logAcceptance(after, segment);
                    }
                }
            });
        });
    }

    private static void logAcceptance(StreamMetadata stream, @Nullable SegmentInfo segment) {
        Deletions.LOG.info(
                "accepted the loss of {} of stream {}: force-close command stream={}",
                segment,
                stream.name(),
                stream.id());
    }

    /**
     * Fails with Invalid if the archive has an intact copy of a whole segment, which must then not be given up. After a
     * restore with a loss, a segment can be longer than its ledger, and so than its copy.
     *
     * @hidden
     */
    @Internal
    public static Promise<Void> checkNoIntactCopy(
            StreamMetadata stream, long seq, @Nullable Archive archive, Loop loop) {
        SegmentInfo segment = stream.segment(seq);
        String copy = segment != null && ArchiveState.isRetained(stream, segment) ? segment.copy() : null;
        if (segment == null || copy == null || archive == null) {
            return loop.completed(null);
        }
        return loop.adopt(Async.on(
                        archive.loop(),
                        () -> archive.isIntact(
                                        stream.id(),
                                        copy,
                                        bytes -> archive.loop().completed(null))
                                .thenCompose(intact -> intact
                                        ? archive.readIndex(stream.id(), copy)
                                                .thenApply(index -> index.getBlocks(index.getBlocksCount() - 1)
                                                                .getEndOffset()
                                                        >= segment.endOffset())
                                        : archive.loop().completed(false))))
                .recover(
                        ObjectStoreException.class,
                        Outages.unavailable(
                                Outcome.NOT_APPLIED,
                                "cannot check the copy of segment %d of stream %s".formatted(seq, stream.name())))
                .thenAccept(intact -> {
                    if (intact) {
                        throw new StreamException.Invalid(
                                "segment %d of stream %s is not lost, because the archive has an intact copy; to delete its records, truncate the stream"
                                        .formatted(seq, stream.name()));
                    }
                });
    }

    /** Fails with Denied if a bookie denies this client a read of the segment. */
    private Promise<Void> checkMayRead(StreamMetadata stream, long seq) {
        SegmentInfo segment = stream.segment(seq);
        if (segment == null || segment.evicted() || segment.state() == SegmentInfo.State.LOST) {
            return loop.completed(null);
        }
        // The first and the last entry can be on different bookies.
        return Async.forEach(
                loop,
                List.of(0L, Math.max(0, segment.lastEntry())),
                2,
                entry -> failIfDenied(
                        "segment %d of stream %s may be intact, and was not abandoned".formatted(seq, stream.name()),
                        segment,
                        loop.adopt(ledgers.open(segment.ledger(), OpenOptions.DEFAULT.withLoop(loop)))
                                .thenCompose(reader -> loop.adopt(reader.readUnconfirmed(entry, entry))
                                        .thenAccept(LedgerEntries::close)
                                        .whenComplete((done, failure) -> reader.close()))));
    }

    /**
     * Fences the ledgers of an open segment and its successor. Without a fence, a live writer would acknowledge appends
     * to the lost segment until it next renews its lease. Fencing is part of a ledger recovery, which usually fails
     * here, because force-close is meant for segments whose bookies are gone. The reachable bookies are fenced even so.
     */
    private Promise<Void> fenceIfOpen(StreamMetadata stream, long seq) {
        boolean open = stream.unended().stream().anyMatch(segment -> segment.seq() == seq);
        return Async.forEach(
                loop,
                open ? stream.unended() : List.<SegmentInfo>of(),
                2,
                segment -> failIfDenied(
                        "the writer of stream %s was stopped, but segment %d may be intact, and was not abandoned"
                                .formatted(stream.name(), seq),
                        segment,
                        SegmentLedgers.takeOver(ledgers, stream.id(), segment, OpenOptions.DEFAULT.withLoop(loop))
                                .thenAccept(LedgerReader::close)));
    }

    /** Ignores all failures of a request except a denial of access, which would make an intact segment look lost. */
    private Promise<Void> failIfDenied(String effect, SegmentInfo segment, CompletableFuture<Void> request) {
        return Async.withTimeout(loop, FENCE_TIMEOUT, "a request for ledger " + segment.ledger(), request)
                .recover(Exception.class, failure -> {
                    if (failure instanceof LedgerException.Unauthorized
                            || failure.getCause() instanceof LedgerException.Unauthorized) {
                        throw new StreamException.Denied(Outcome.NOT_APPLIED, effect + ": " + failure.getMessage());
                    }
                    Deletions.LOG.info("{} is unavailable: {}", segment, failure.getMessage());
                    return null;
                });
    }

    /** Asks the rewrite workers to compact a stream up to {@code tail}. */
    public Promise<Void> requestCompaction(StreamMetadata stream, long tail) {
        StreamAccess.check(stream, Operation.USE_BY_NAME);
        if (!stream.config().compaction().enabled()) {
            throw new StreamException.Invalid(
                    "compaction is off for stream %s; turn it on with 'daybook stream config %s --compact'"
                            .formatted(stream.name(), ShellQuoting.quote(stream.name())));
        }
        Function<String, StreamException> refusal = reason ->
                StreamException.Unavailable.notApplied("cannot compact stream %s: %s".formatted(stream.name(), reason));
        if (stream.config().archive().enabled()
                && !stream.stored().getArchive().getFailure().isEmpty()
                && ArchiveState.copiedOffset(stream) < tail) {
            throw refusal.apply(CompactionState.archiveObstacle(stream));
        }
        return features.workersWith(StreamFeature.COMPACTION)
                .thenAcceptBoth(restore.isCollectionStopped(loop), (workers, restoring) -> {
                    if (restoring) {
                        throw refusal.apply("a restore is in progress; retry after 'daybook cluster resume-gc'");
                    }
                    if (workers.isEmpty()) {
                        throw refusal.apply("no janitor runs; start a proxy or 'daybook cluster janitor'");
                    }
                })
                .recover(MetaException.class, failure -> {
                    throw refusal.apply(String.valueOf(failure.getMessage()));
                })
                .thenCompose(checked ->
                        new StreamMetadataHandle(streams, stream.id(), loop).change(CompactionState.request(tail)))
                .thenRun(() -> {});
    }

    static void logTruncation(StreamMetadata before, StreamMetadata after, String reason) {
        if (after.head() > before.head()) {
            Deletions.LOG.info(
                    "deleted offsets {} to {} of stream {}: {} stream={}",
                    before.head(),
                    after.head() - 1,
                    after.name(),
                    reason,
                    after.id());
        }
    }

    private Promise<Long> checkTime(StreamMetadata metadata, long beforeMillis, long offset, long aheadMillis) {
        if (aheadMillis > CheckedClock.TOLERANCE.toMillis()) {
            return loop.failed(new StreamException.Invalid(
                    "cannot truncate stream %s by time: the caller's clock is %s ahead of the cluster; synchronize the clocks, or truncate by offset"
                            .formatted(metadata.name(), Durations.format(Duration.ofSeconds(aheadMillis / 1_000)))));
        }
        return times.limitToOlder(metadata, offset, beforeMillis)
                .recover(
                        MetaException.class,
                        Outages.unavailable(Outcome.NOT_APPLIED, "cannot check the times of stream " + metadata.name()))
                .thenApply(limit -> {
                    if (limit < offset) {
                        LOG.warn(
                                "keeping the records of stream {} from offset {} on, which are newer than their timestamps",
                                metadata.name(),
                                limit);
                    }
                    return limit;
                });
    }
}
