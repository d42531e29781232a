package io.daybook.namespace.retention;

import com.github.benmanes.caffeine.cache.Cache;
import io.daybook.base.cache.Caches;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.record.proto.ReplacementUse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The job that merges the small segments which a {@link MergePlan} chooses.
 *
 * <p>Thread safety: confined to the worker's loop.
 */
final class SegmentMerger implements RewriteJob<StreamMetadata> {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentMerger.class);
    private static final Duration POSTPONEMENT = Duration.ofHours(6);
    private static final int POSTPONED_LEDGERS_MAX = 100_000;

    /** How long a positive {@link #permitted} is cached. A server can be rolled back to a release without merging. */
    private static final Duration PERMISSION_TIME = Duration.ofSeconds(2);

    private final NamespaceFeatures features;
    private final Rewrites rewrites;
    private final Duration interval;
    private final Loop loop;

    /**
     * The ledgers of the segments whose merge has failed, which are skipped for a while. A damaged segment would
     * otherwise be copied again and again, and block the merging of later segments.
     */
    private final Cache<LedgerId, Boolean> postponed;

    /** When each stream is next considered. Merging is not urgent, and waiting lets one merge cover more segments. */
    private final Map<StreamId, Deadline> nextAttempts = new LinkedHashMap<>();

    /** Whether all servers can read merged segments. Cached, because the check reads every process's registration. */
    private boolean permitted;

    private Deadline nextPermissionCheck;

    /** @param interval the time between two attempts for one stream */
    SegmentMerger(NamespaceFeatures features, Rewrites rewrites, Duration interval, Loop loop) {
        this.features = features;
        this.rewrites = rewrites;
        this.interval = interval;
        this.loop = loop;
        this.postponed = Caches.builder(loop.clock())
                .maximumSize(POSTPONED_LEDGERS_MAX)
                .expireAfterWrite(POSTPONEMENT)
                .build();
        this.nextPermissionCheck = Deadline.after(loop.clock(), Duration.ZERO);
    }

    @Override
    public StreamFeature feature() {
        return StreamFeature.MERGE;
    }

    @Override
    public boolean appliesTo(StreamMetadata stream) {
        return rewrites.holdsSlot(stream)
                || !MergePlan.choose(stream, Long.MAX_VALUE, segment -> false).isEmpty();
    }

    @Override
    public Promise<StreamMetadata> plan(StreamMetadata stream) {
        return loop.completed(stream);
    }

    @Override
    public Promise<Next> visit(StreamMetadataHandle handle, StreamMetadata stream) {
        Deadline next = nextAttempts.get(stream.id());
        if (next != null && !next.expired(loop.clock())) {
            return loop.completed(new Next(false, Duration.ofNanos(next.remainingNanos(loop.clock()))));
        }
        nextAttempts.put(stream.id(), Deadline.after(loop.clock(), interval));
        boolean refused = !permitted && !nextPermissionCheck.expired(loop.clock());
        return loop.completed(new Next(
                rewrites.holdsSlot(stream) || (!refused && !choose(stream).isEmpty()), interval));
    }

    @Override
    public void forget(StreamId stream) {
        nextAttempts.remove(stream);
    }

    private List<SegmentInfo> choose(StreamMetadata stream) {
        List<SegmentInfo> run = MergePlan.choose(
                stream, rewrites.settledBeforeMillis(), segment -> postponed.getIfPresent(segment.ledger()) != null);
        return Rewrites.canStart(stream, run) ? run : List.of();
    }

    @Override
    public Promise<Void> run(StreamMetadataHandle handle, StreamMetadata stream, BooleanSupplier wanted) {
        List<SegmentInfo> run = choose(stream);
        if (run.isEmpty() || !wanted.getAsBoolean()) {
            return loop.completed(null);
        }
        return isPermitted(stream)
                .thenCompose(allowed -> !allowed
                        ? loop.completed(null)
                        : rewrites.keepingTimes(
                                handle,
                                stream,
                                run,
                                () -> rewrites.attempt(stream, () -> merge(handle, stream, run))
                                        .thenCompose(after -> isMerged(after, run)
                                                ? run(handle, after, wanted)
                                                : loop.completed(null)),
                                dated -> run(handle, dated, wanted),
                                null));
    }

    private Promise<Boolean> isPermitted(StreamMetadata stream) {
        Promise<Void> checked = !nextPermissionCheck.expired(loop.clock())
                ? loop.completed(null)
                : features.lacking(StreamFeature.MERGE).thenAccept(lacking -> {
                    permitted = lacking.servers().isEmpty();
                    nextPermissionCheck =
                            Deadline.after(loop.clock(), permitted ? PERMISSION_TIME : interval.dividedBy(2));
                });
        return checked.thenCompose(
                done -> permitted ? features.ownerPermits(StreamFeature.MERGE, stream) : loop.completed(false));
    }

    private Promise<StreamMetadata> merge(StreamMetadataHandle handle, StreamMetadata stream, List<SegmentInfo> run) {
        return rewrites.rewriter(handle, stream, run, ReplacementUse.USE_MERGE, rewrites::pace)
                .keepAll()
                .whenComplete((after, thrown) -> {
                    Throwable failure = thrown == null ? null : Futures.cause(thrown);
                    if (failure == null && isMerged(after, run)) {
                        LOG.info(
                                "merged {} segments of stream {}, with the offsets {} to {} stream={}",
                                run.size(),
                                stream.name(),
                                run.get(0).startOffset(),
                                run.getLast().endOffset() - 1,
                                stream.id());
                    } else if (failure != null
                            && !(failure instanceof ObjectStoreException
                                    || Rewrites.isOutage(failure)
                                    || failure instanceof LedgerException.NotEnoughBookies)) {
                        run.forEach(segment -> postponed.put(segment.ledger(), true));
                    }
                });
    }

    private static boolean isMerged(StreamMetadata after, List<SegmentInfo> run) {
        SegmentInfo result = after.covering(run.get(0).seq());
        return result != null && result.seq() == run.getLast().seq();
    }
}
