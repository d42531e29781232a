package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.Tombstones;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the tombstones of ledgers that were deleted at least a week ago (R65). All running bookies have processed a
 * tombstone by then. A bookie that was down for longer detects the deletion from the ledger's missing metadata.
 *
 * <p>The tombstones are partitioned into slices, and each slice is visited once a day. A tombstone is removed only if
 * it was also there at the previous visit, and if the metadata store's clock and the local clock have advanced by about
 * the same amount since that visit. A clock that jumps forward therefore does not expire tombstones early.
 *
 * <p>Thread safety: confined to its loop.
 */
final class TombstoneExpiry {
    private static final Logger LOG = LoggerFactory.getLogger(TombstoneExpiry.class);
    private static final Duration SLICE_INTERVAL = Duration.ofDays(1).dividedBy(Tombstones.SLICES);
    private static final long RETENTION_MILLIS = TimeUnit.DAYS.toMillis(7);
    private static final long MAX_CLOCK_DRIFT_MILLIS = TimeUnit.HOURS.toMillis(1);

    /**
     * The tombstones of a slice at the time of a visit.
     *
     * @param ledgers the ledger ids, in ascending order
     */
    private record Visit(long[] ledgers, long localNanos, long storeMillis) {}

    private final Tombstones tombstones;
    private final Loop loop;
    private final PeriodicTask task;
    private final @Nullable Visit[] lastVisits = new Visit[Tombstones.SLICES];
    private int nextSlice;

    TombstoneExpiry(RepairAccess access) {
        this.loop = access.clientLoop().loop();
        this.tombstones = access.clientLoop().metadata().tombstones();
        this.task = new PeriodicTask(loop, "the expiry of tombstones", SLICE_INTERVAL, this::visitNextSlice);
        task.start(SLICE_INTERVAL);
    }

    void close() {
        task.close();
    }

    private Promise<Void> visitNextSlice() {
        int slice = nextSlice;
        nextSlice = (slice + 1) % Tombstones.SLICES;
        return tombstones
                .ids(slice, loop)
                .thenCompose(ids -> tombstones.storeMillis(loop).thenCompose(millis -> expire(slice, ids, millis)))
                .exceptionally(failure -> {
                    LOG.debug("cannot remove old tombstones, will retry in a day: {}", failure.getMessage());
                    return null;
                });
    }

    private Promise<Void> expire(int slice, long[] ids, long storeMillis) {
        Arrays.sort(ids);
        Visit previous = lastVisits[slice];
        Visit current = new Visit(ids, loop.clock().nanos(), storeMillis);
        lastVisits[slice] = current;
        if (previous == null || clockJumped(previous, current)) {
            return loop.completed(null);
        }
        List<LedgerId> seenTwice = Arrays.stream(previous.ledgers())
                .filter(id -> Arrays.binarySearch(ids, id) >= 0)
                .mapToObj(LedgerId::new)
                .toList();
        long cutoffMillis = storeMillis - RETENTION_MILLIS;
        return Async.forEachWhile(
                loop, seenTwice, 1, () -> !task.isClosed(), ledger -> tombstones.remove(ledger, cutoffMillis, loop));
    }

    private static boolean clockJumped(Visit previous, Visit current) {
        long localMillis = TimeUnit.NANOSECONDS.toMillis(current.localNanos() - previous.localNanos());
        return Math.abs(current.storeMillis() - previous.storeMillis() - localMillis) > MAX_CLOCK_DRIFT_MILLIS;
    }
}
