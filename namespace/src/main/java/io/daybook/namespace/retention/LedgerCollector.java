package io.daybook.namespace.retention;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.GarbageLedger;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.writer.SegmentLedgers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the garbage ledgers of streams, and the ledgers of deleted streams, after their deletion delay.
 *
 * <p>When a ledger is deleted, bookies forget that it was fenced, and a fenced writer could append to it again. If the
 * writer did not close the ledger itself, this process therefore waits for two owner leases after it first sees the
 * ledger as garbage. By then the lease of every previous owner has expired.
 *
 * <p>Thread safety: confined to one loop. All methods must be called on that loop, and their promises complete on it.
 */
final class LedgerCollector {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerCollector.class);
    private static final int TRACKED_LEDGERS_MAX = 100_000;
    private static final Duration EVICTION_INTERVAL = Duration.ofSeconds(30);

    private final JanitorContext context;
    private final Loop loop;
    private final OpenOptions options;

    /** When this process first saw each ledger as garbage, on its monotonic clock. */
    private final Map<LedgerId, Long> firstSeenNanos = new LinkedHashMap<>();

    private Deadline nextEviction;

    LedgerCollector(JanitorContext context) {
        this.context = context;
        this.loop = context.loop();
        this.options = OpenOptions.DEFAULT.withLoop(loop);
        this.nextEviction = Deadline.after(loop.clock(), Duration.ZERO);
    }

    /**
     * Deletes the garbage ledgers that are due, and completes with the number deleted.
     *
     * @param onFailure is called for each ledger that cannot be deleted
     */
    Promise<Integer> collectGarbage(StreamMetadata metadata, Consumer<Exception> onFailure) {
        List<LedgerId> due = metadata.garbage().stream()
                .filter(garbage -> isDue(garbage, metadata.hasCheckedTime(garbage)))
                .map(GarbageLedger::ledger)
                .toList();
        if (due.isEmpty()) {
            return loop.completed(0);
        }
        BooleanSupplier sameSession = sameSession();
        // The metadata may be stale, so read it again and delete only what is still garbage.
        StreamMetadataHandle handle = new StreamMetadataHandle(context.streams(), metadata.id(), loop);
        return handle.read()
                .thenApply(latest ->
                        due.stream().filter(ledger -> isGarbage(ledger, latest)).toList())
                .thenCompose(garbage ->
                        deleteLedgers(metadata, garbage, "it is truncated or unused", sameSession, onFailure))
                .thenCompose(deleted ->
                        sameSession.getAsBoolean() ? removeFromMetadata(handle, deleted) : loop.completed(0));
    }

    private BooleanSupplier sameSession() {
        long session = context.streams().sessionId();
        return () -> session == context.streams().sessionId();
    }

    private static boolean isGarbage(LedgerId ledger, StreamMetadata metadata) {
        return metadata.garbage().stream().anyMatch(garbage -> garbage.ledger().equals(ledger))
                && metadata.segments().stream().noneMatch(segment -> segment.uses(ledger));
    }

    /** Removes deleted ledgers from the garbage list, and completes with the number removed. */
    private Promise<Integer> removeFromMetadata(StreamMetadataHandle handle, Set<LedgerId> deleted) {
        deleted.forEach(firstSeenNanos::remove);
        return handle.change(UpkeepMutations.collected(deleted))
                .thenApply(updated -> deleted.size())
                .recover(StreamException.Deleted.class, deletedMeanwhile -> deleted.size());
    }

    /**
     * Deletes the ledgers of a deleted stream that are due.
     *
     * @param deletedMillis when the stream was deleted, which starts the deletion delay of its segments
     * @param onFailure is called for each ledger that cannot be deleted
     * @return a promise of whether all ledgers of the stream are gone, and a worker has deleted its objects in the
     *     archive
     */
    Promise<Boolean> purgeLedgers(StreamId stream, long deletedMillis, Consumer<Exception> onFailure) {
        BooleanSupplier sameSession = sameSession();
        return context.streams().readLinearizable(stream, loop).thenCompose(found -> {
            if (found == null) {
                return loop.completed(true);
            }
            StreamMetadata metadata = found.value();
            if (metadata.state() != LifeState.DELETING) {
                throw new IllegalStateException(
                        "stream %s has a trash node but is not deleted; remove that node".formatted(metadata.name()));
            }
            List<GarbageLedger> all = new ArrayList<>(metadata.garbage());
            metadata.segments().stream()
                    .filter(segment -> !segment.evicted())
                    .forEach(segment -> all.add(asGarbage(segment, deletedMillis)));
            LedgerId rewrite = metadata.rewriteLedger();
            if (rewrite != null) {
                all.add(new GarbageLedger(rewrite, deletedMillis, true));
            }
            List<LedgerId> due = all.stream()
                    .filter(each -> isDue(each, !metadata.garbage().contains(each) || metadata.hasCheckedTime(each)))
                    .map(GarbageLedger::ledger)
                    .toList();
            return existing(due)
                    .thenCompose(remaining -> deleteLedgers(
                                    metadata, remaining, "the stream was deleted", sameSession, onFailure)
                            .thenApply(deleted -> due.size() == all.size()
                                    && deleted.containsAll(remaining)
                                    && !ArchiveState.mayHaveObjects(metadata)))
                    .thenApply(purged -> {
                        if (purged) {
                            // Keep the first-seen times until all ledgers are deleted. Otherwise a deleted ledger,
                            // which the metadata still lists, would start its deletion delay again.
                            due.forEach(firstSeenNanos::remove);
                        }
                        return purged;
                    });
        });
    }

    /**
     * Returns the ledgers that still exist. The metadata of a deleted stream also lists the ledgers that earlier rounds
     * deleted. Skipping them avoids logging their deletion twice.
     */
    private Promise<List<LedgerId>> existing(List<LedgerId> listed) {
        List<LedgerId> existing = new ArrayList<>();
        return Async.forEach(
                        loop,
                        listed,
                        1,
                        ledger -> loop.adopt(context.ledgers().metadata(ledger)).handle((metadata, failure) -> {
                            // After any other failure, assume that the ledger exists. The deletion will then fail too,
                            // and log the failure.
                            if (failure == null || !(Futures.cause(failure) instanceof LedgerException.NoSuchLedger)) {
                                existing.add(ledger);
                            }
                            return ledger;
                        }))
                .thenApply(done -> existing);
    }

    private GarbageLedger asGarbage(SegmentInfo segment, long deletedMillis) {
        boolean closedByWriter = segment.ended() && !segment.hasFencedWriter();
        return new GarbageLedger(
                segment.ledger(), deletedMillis + deletionDelay(closedByWriter).toMillis(), closedByWriter);
    }

    /** Deletes one ledger after another, and completes with those that are gone. A failure is logged and skipped. */
    private Promise<Set<LedgerId>> deleteLedgers(
            StreamMetadata stream,
            List<LedgerId> garbage,
            String reason,
            BooleanSupplier sameSession,
            Consumer<Exception> onFailure) {
        Set<LedgerId> deleted = new LinkedHashSet<>();
        return Async.forEachWhile(
                        loop,
                        garbage,
                        1,
                        sameSession,
                        ledger -> loop.adopt(SegmentLedgers.delete(
                                        context.ledgers(), stream.id(), ledger, options, sameSession))
                                .thenRun(() -> {
                                    deleted.add(ledger);
                                    Deletions.LOG.info(
                                            "deleted a ledger of stream {}: {} ledger={} stream={}",
                                            stream.name(),
                                            reason,
                                            ledger,
                                            stream.id());
                                })
                                .recoverWith(Exception.class, failure -> {
                                    LOG.warn(
                                            "cannot delete an unused ledger, retrying later: {} ledger={}",
                                            failure.toString(),
                                            ledger);
                                    onFailure.accept(failure);
                                    return loop.completed(null);
                                }))
                .thenApply(done -> deleted);
    }

    // ---- deletion delays

    /**
     * Returns whether a ledger may be deleted. A ledger is due when this process has seen it as garbage for the whole
     * deletion delay. It is also due when its stored deletion time has passed, provided that this time came from a
     * {@link CheckedClock}. In both cases, a fenced ledger must also have been seen as garbage for two owner leases.
     */
    private boolean isDue(GarbageLedger garbage, boolean deletionTimeIsTrusted) {
        Duration age = timeSinceFirstSeen(garbage.ledger());
        Duration delay = deletionDelay(garbage.closed());
        boolean leasesExpired =
                garbage.closed() || age.compareTo(context.config().ownerLease().multipliedBy(2)) >= 0;
        boolean timeReached = deletionTimeIsTrusted
                && garbage.notBeforeMillis() <= context.clock().earliestMillis();
        return leasesExpired && (timeReached || age.compareTo(delay) >= 0);
    }

    private Duration deletionDelay(boolean closedByWriter) {
        return closedByWriter ? context.config().readGrace() : context.config().fencedDeleteDelay();
    }

    /**
     * Returns how long a ledger has been tracked, and starts to track a new one. While the table is full, new ledgers
     * are not tracked and the result for them is zero.
     */
    private Duration timeSinceFirstSeen(LedgerId ledger) {
        long now = loop.clock().nanos();
        Long firstSeen = firstSeenNanos.get(ledger);
        if (firstSeen != null) {
            return Duration.ofNanos(now - firstSeen);
        }
        if (firstSeenNanos.size() == TRACKED_LEDGERS_MAX && nextEviction.expired(loop.clock())) {
            // Ledgers that are long overdue have presumably been deleted by another process.
            nextEviction = Deadline.after(loop.clock(), EVICTION_INTERVAL);
            long ageMaxNanos = 2 * context.config().fencedDeleteDelay().toNanos();
            firstSeenNanos.values().removeIf(seen -> now - seen > ageMaxNanos);
        }
        if (firstSeenNanos.size() < TRACKED_LEDGERS_MAX) {
            firstSeenNanos.put(ledger, now);
        }
        return Duration.ZERO;
    }
}
