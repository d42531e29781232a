package io.daybook.namespace.retention;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.GarbageLedger;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.daybook.stream.metadata.StreamRecords;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.writer.SegmentLedgers;
import io.daybook.stream.writer.WriterConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains individual streams: truncates what their retention no longer keeps, and deletes garbage ledgers after their
 * deletion delay.
 *
 * <p>A bookie forgets the fence of a deleted ledger. A ledger whose writer was fenced, and did not close it, is
 * therefore deleted only after this process has seen it as garbage for two owner leases. By then no previous owner can
 * still believe that it owns the stream.
 *
 * <p>Thread safety: belongs to one loop. All methods must be called on it, and their promises complete on it.
 */
public final class StreamUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(StreamUpkeep.class);
    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(30);
    private static final int TRACKED_LEDGERS_MAX = 100_000;
    private static final Duration EVICTION_INTERVAL = Duration.ofSeconds(30);

    private final StreamMetadataStore store;
    private final CursorNodes cursors;
    private final LedgerClient ledgers;
    private final WriterConfig settings;
    private final Loop loop;
    private final OpenOptions options;

    /** When this process first saw each ledger as garbage, on its monotonic clock. */
    private final Map<LedgerId, Long> firstSeenNanos = new LinkedHashMap<>();

    private Deadline nextEviction;

    public StreamUpkeep(
            StreamMetadataStore store, CursorNodes cursors, LedgerClient ledgers, WriterConfig settings, Loop loop) {
        this.store = store;
        this.cursors = cursors;
        this.ledgers = ledgers;
        this.settings = settings;
        this.loop = loop;
        this.options = OpenOptions.DEFAULT.withLoop(loop);
        this.nextEviction = Deadline.after(loop.clock(), Duration.ZERO);
    }

    /**
     * Applies the retention of {@code stream} and deletes its garbage ledgers that are due. Does nothing for a deleted
     * stream. A ledger that cannot be deleted is logged and remains garbage.
     *
     * @return a promise of the number of deleted ledgers, which fails if metadata cannot be read or written
     */
    public Promise<Integer> maintain(StreamId stream) {
        return store.read(stream, loop).thenCompose(found -> {
            if (found == null || found.value().state() == LifeState.DELETING) {
                return loop.completed(0);
            }
            StreamMetadata metadata = found.value();
            return headAfterRetention(metadata)
                    .thenCompose(head -> truncate(metadata, head))
                    .thenCompose(this::collectGarbage)
                    .recover(StreamException.Deleted.class, deletedMeanwhile -> 0);
        });
    }

    /**
     * Maintains a stream.
     *
     * @deprecated Use {@link #maintain}.
     */
    @Deprecated
    public Promise<Integer> tend(StreamId stream) {
        return loop.adopt(maintain(stream));
    }

    // ---- retention

    private Promise<Long> headAfterRetention(StreamMetadata metadata) {
        Retention retention = metadata.config().retention();
        if (!retention.limited()) {
            return loop.completed(metadata.head());
        }
        Promise<Long> firstUnread =
                retention.unread() ? cursors.firstUnread(metadata.id(), loop) : loop.completed(Long.MAX_VALUE);
        return firstUnread.thenApply(
                offset -> firstRetainedOffset(metadata, loop.clock().millis(), offset));
    }

    /**
     * Returns the offset after the leading segments that exceed the age or size limit. Segments with records from
     * {@code firstUnread} on are retained, unless the stream also exceeds its size limit for unread records.
     */
    private static long firstRetainedOffset(StreamMetadata metadata, long nowMillis, long firstUnread) {
        Retention retention = metadata.config().retention();
        long bytes = metadata.segments().stream().mapToLong(SegmentInfo::bytes).sum();
        long head = metadata.head();
        for (SegmentInfo segment : metadata.segments()) {
            boolean tooOld = !retention.ageMax().isZero()
                    && segment.maxTimestamp() < nowMillis - retention.ageMax().toMillis();
            boolean tooLarge = exceeds(bytes, retention.sizeMax());
            boolean keptForCursor = segment.endOffset() > firstUnread && !exceeds(bytes, retention.unreadSizeMax());
            if (!segment.ended() || !(tooOld || tooLarge) || keptForCursor) {
                break;
            }
            bytes -= segment.bytes();
            head = Math.max(head, segment.endOffset());
        }
        return head;
    }

    /** A limit of zero means unlimited. */
    private static boolean exceeds(long bytes, DataSize limit) {
        return limit.bytes() > 0 && bytes > limit.bytes();
    }

    /**
     * Turns the segments before {@code head} into garbage. This is needed even if the head does not move: such
     * segments may have ended since the last truncation, or may have been too many for one update.
     */
    private Promise<StreamMetadata> truncate(StreamMetadata metadata, long head) {
        Mutation truncation = settings.upkeep().truncate(head, loop.clock().millis());
        return truncation.done(metadata)
                ? loop.completed(metadata)
                : new StreamRecords(store, metadata.id(), loop).change(truncation, deadline(), () -> true);
    }

    // ---- garbage collection

    private Promise<Integer> collectGarbage(StreamMetadata metadata) {
        List<LedgerId> due = metadata.garbage().stream()
                .filter(this::isDue)
                .map(GarbageLedger::ledger)
                .toList();
        if (due.isEmpty()) {
            return loop.completed(0);
        }
        // The metadata may be stale, so read it again and delete only what is still garbage.
        StreamRecords records = new StreamRecords(store, metadata.id(), loop);
        return records.read(deadline())
                .thenApply(latest ->
                        due.stream().filter(ledger -> isGarbage(ledger, latest)).toList())
                .thenCompose(garbage -> deleteLedgers(metadata.id(), garbage))
                .thenCompose(deleted -> removeFromMetadata(records, deleted));
    }

    private static boolean isGarbage(LedgerId ledger, StreamMetadata metadata) {
        return metadata.garbage().stream().anyMatch(garbage -> garbage.ledger().equals(ledger))
                && metadata.segments().stream()
                        .noneMatch(segment -> segment.ledger().equals(ledger));
    }

    /** Completes with the number of {@code deleted} ledgers. */
    private Promise<Integer> removeFromMetadata(StreamRecords records, Set<LedgerId> deleted) {
        deleted.forEach(firstSeenNanos::remove);
        return records.change(UpkeepMutations.collected(deleted), deadline(), () -> true)
                .thenApply(updated -> deleted.size())
                .recover(StreamException.Deleted.class, deletedMeanwhile -> deleted.size());
    }

    /**
     * Deletes the ledgers of a deleted stream that are due.
     *
     * @param deletedMillis when the stream was deleted, which starts the deletion delay of its segments
     * @return a promise of whether all ledgers of the stream are gone
     */
    Promise<Boolean> purgeLedgers(StreamId stream, long deletedMillis) {
        return store.read(stream, loop).thenCompose(found -> {
            if (found == null) {
                return loop.completed(true);
            }
            List<GarbageLedger> all = new ArrayList<>(found.value().garbage());
            found.value().segments().forEach(segment -> all.add(asGarbage(segment, deletedMillis)));
            List<LedgerId> due =
                    all.stream().filter(this::isDue).map(GarbageLedger::ledger).toList();
            return deleteLedgers(stream, due).thenApply(deleted -> {
                boolean purged = due.size() == all.size() && deleted.containsAll(due);
                if (purged) {
                    // Not earlier: the metadata still lists deleted ledgers, which must stay due until the last one is.
                    deleted.forEach(firstSeenNanos::remove);
                }
                return purged;
            });
        });
    }

    private GarbageLedger asGarbage(SegmentInfo segment, long deletedMillis) {
        boolean closedByWriter = segment.ended() && !segment.closedByRecovery();
        return new GarbageLedger(
                segment.ledger(), deletedMillis + deletionDelay(closedByWriter).toMillis(), closedByWriter);
    }

    /** Deletes one ledger after another, and completes with those that are gone. A failure is logged and skipped. */
    private Promise<Set<LedgerId>> deleteLedgers(StreamId stream, List<LedgerId> garbage) {
        Set<LedgerId> deleted = new LinkedHashSet<>();
        return Async.forEach(
                        loop,
                        garbage,
                        1,
                        ledger -> loop.adopt(SegmentLedgers.delete(ledgers, stream, ledger, options))
                                .thenRun(() -> deleted.add(ledger))
                                .recoverWith(Exception.class, failure -> {
                                    LOG.warn(
                                            "cannot delete an unused ledger, retrying later: {} ledger={}",
                                            failure.toString(),
                                            ledger);
                                    return loop.completed(null);
                                }))
                .thenApply(done -> deleted);
    }

    // ---- deletion delays

    /**
     * Returns whether a ledger may be deleted. It is due at the time stored with it, or earlier if the deletion delay
     * of this process has elapsed. A fenced ledger must also have been seen for two owner leases.
     */
    private boolean isDue(GarbageLedger garbage) {
        Duration age = timeSinceFirstSeen(garbage.ledger());
        Duration delay = deletionDelay(garbage.closed());
        boolean leasesExpired =
                garbage.closed() || age.compareTo(settings.ownerLease().multipliedBy(2)) >= 0;
        return leasesExpired && (garbage.notBeforeMillis() <= loop.clock().millis() || age.compareTo(delay) >= 0);
    }

    private Duration deletionDelay(boolean closedByWriter) {
        return closedByWriter ? settings.readGrace() : settings.fencedDeleteDelay();
    }

    /** Starts tracking a new ledger. While the table is full, the ledger's time stays at zero. */
    private Duration timeSinceFirstSeen(LedgerId ledger) {
        long now = loop.clock().nanos();
        Long firstSeen = firstSeenNanos.get(ledger);
        if (firstSeen != null) {
            return Duration.ofNanos(now - firstSeen);
        }
        if (firstSeenNanos.size() == TRACKED_LEDGERS_MAX && nextEviction.expired(loop.clock())) {
            // Ledgers that are long overdue have presumably been deleted by another process.
            nextEviction = Deadline.after(loop.clock(), EVICTION_INTERVAL);
            long ageMaxNanos = 2 * settings.fencedDeleteDelay().toNanos();
            firstSeenNanos.values().removeIf(seen -> now - seen > ageMaxNanos);
        }
        if (firstSeenNanos.size() < TRACKED_LEDGERS_MAX) {
            firstSeenNanos.put(ledger, now);
        }
        return Duration.ZERO;
    }

    private Deadline deadline() {
        return Deadline.after(loop.clock(), METADATA_TIMEOUT);
    }
}
