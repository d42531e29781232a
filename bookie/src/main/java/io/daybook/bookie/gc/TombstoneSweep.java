package io.daybook.bookie.gc;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Tombstones;
import io.daybook.ledger.protocol.Status;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the ledgers of this bookie that have a tombstone (R65). The tombstones in the metadata store are grouped into
 * slices. A sweep reads the version of every slice, and lists only the slices that have changed since the last sweep.
 *
 * <p>A slice keeps its tombstones for a week, so a sweep looks up only those that the previous listing did not have. If
 * there is no previous listing, as after a start, it compares a large slice with one scan of the index. A deleted
 * ledger that has not been flushed by then is left to the {@link AbsenceScan}.
 *
 * <p>A sweep works on a few slices concurrently, and on one ledger of each slice at a time. A large number of deletions
 * therefore makes the sweep take longer, but does not increase the load.
 *
 * <p>Thread safety: confined to its loop.
 */
final class TombstoneSweep {
    private static final Logger LOG = LoggerFactory.getLogger(TombstoneSweep.class);
    private static final int PARALLELISM = 16;

    /** The size up to which all tombstones of a slice are looked up, because that is cheaper than a scan of the index. */
    private static final int LOOKUPS_MAX = 16;

    private static final List<Integer> SLICES =
            IntStream.range(0, Tombstones.SLICES).boxed().toList();

    private final Tombstones tombstones;
    private final LedgerMetadataStore metadataStore;
    private final LocalLedgers ledgers;
    private final Supplier<Promise<long[]>> listIndexed;
    private final BooleanSupplier deletionAllowed;
    private final Loop loop;
    private final DeletionLog log = new DeletionLog("a client deleted them");

    /** The last visit of each slice. {@link #forgetVersions} replaces the array, so a sweep in flight cannot refill it. */
    private @Nullable Visit[] visits = new Visit[Tombstones.SLICES];

    /** The ledgers in the index, if the current sweep has needed them. */
    private @Nullable Promise<long[]> indexed;

    private @Nullable Promise<Void> currentSweep;

    /**
     * One listing of a slice. Both arrays are sorted.
     *
     * @param unfinished the tombstones that the next sweep has to process again
     */
    private record Visit(int version, long[] ids, long[] unfinished) {
        boolean complete() {
            return unfinished.length == 0;
        }

        /**
         * Returns whether the slice has changed more often than a newer listing shows. If a ledger id is reused and
         * deleted again, its tombstone is replaced, which only the version reveals.
         */
        boolean mayMissReplacement(long[] newerIds, int newerVersion) {
            long kept = Arrays.stream(newerIds).filter(id -> contains(ids, id)).count();
            return newerVersion - version != (newerIds.length - kept) + (ids.length - kept);
        }
    }

    /** @param listIndexed lists the ledgers in this bookie's index, in ascending order */
    TombstoneSweep(
            Tombstones tombstones,
            LedgerMetadataStore metadataStore,
            LocalLedgers ledgers,
            Supplier<Promise<long[]>> listIndexed,
            BooleanSupplier deletionAllowed,
            Loop loop) {
        this.tombstones = tombstones;
        this.metadataStore = metadataStore;
        this.ledgers = ledgers;
        this.deletionAllowed = deletionAllowed;
        this.listIndexed = listIndexed;
        this.loop = loop;
    }

    /**
     * Starts a sweep, or joins the sweep in progress. A slice or ledger that cannot be processed now is left for the
     * next sweep, and does not fail the returned promise.
     */
    Promise<Void> run() {
        if (currentSweep == null || currentSweep.isDone()) {
            currentSweep = Async.forEachWhile(loop, SLICES, PARALLELISM, deletionAllowed, this::sweepSlice)
                    .thenRun(() -> {
                        indexed = null;
                        log.endRound();
                    });
        }
        return currentSweep;
    }

    /** Completes when the sweep in progress, if any, has finished. */
    Promise<Void> idle() {
        return currentSweep == null || currentSweep.isDone() ? loop.completed(null) : currentSweep;
    }

    /** Makes the next sweep list all slices. Versions can repeat after the metadata was restored from a backup. */
    void forgetVersions() {
        visits = new Visit[Tombstones.SLICES];
    }

    private Promise<Void> sweepSlice(int slice) {
        return tombstones
                .version(slice, loop)
                .thenCompose(version -> {
                    Visit last = visits[slice];
                    boolean unchanged = last == null ? version == -1 : version == last.version() && last.complete();
                    return unchanged ? loop.<Void>completed(null) : processSlice(slice, version, last);
                })
                .exceptionally(failure -> {
                    LOG.debug("cannot read the tombstones of slice {}, will retry", slice, failure);
                    return null;
                });
    }

    private Promise<Void> processSlice(int slice, int version, @Nullable Visit last) {
        @Nullable Visit[] target = visits;
        return tombstones.ids(slice, loop).thenCompose(ids -> {
            Arrays.sort(ids);
            return select(ids, version, last)
                    .thenCompose(selected -> Async.map(loop, selected, 1, this::processTombstone)
                            .thenAccept(processed -> {
                                long[] unfinished = IntStream.range(0, selected.size())
                                        .filter(i -> !processed.get(i))
                                        .mapToLong(selected::get)
                                        .toArray();
                                target[slice] = new Visit(version, ids, unfinished);
                            }));
        });
    }

    /** Returns the tombstones among {@code ids} that have to be looked up, in ascending order. */
    private Promise<List<Long>> select(long[] ids, int version, @Nullable Visit last) {
        LongPredicate fresh = id -> last != null && (!contains(last.ids(), id) || contains(last.unfinished(), id));
        if (last != null && !last.mayMissReplacement(ids, version)) {
            return loop.completed(filter(ids, fresh));
        }
        if (ids.length <= LOOKUPS_MAX) {
            return loop.completed(filter(ids, id -> true));
        }
        if (indexed == null) {
            indexed = listIndexed.get();
        }
        return indexed.thenApply(local -> filter(ids, id -> fresh.test(id) || contains(local, id)));
    }

    private static List<Long> filter(long[] ids, LongPredicate wanted) {
        return Arrays.stream(ids).filter(wanted).boxed().toList();
    }

    private static boolean contains(long[] sorted, long id) {
        return Arrays.binarySearch(sorted, id) >= 0;
    }

    /** Completes with false if the next sweep has to process the tombstone again. */
    private Promise<Boolean> processTombstone(long id) {
        if (!deletionAllowed.getAsBoolean()) {
            return loop.completed(false);
        }
        Promise<Status> present = loop.promise();
        ledgers.present(id, present::complete);
        return present.thenCompose(
                status -> status == Status.NO_SUCH_LEDGER ? loop.completed(true) : deleteUnlessRecreated(id));
    }

    /**
     * Deletes a ledger only if it has no metadata, because a newer ledger may have reused the id of the deleted one.
     * Ids restart when a cluster is initialized again, and BookKeeper clients can choose their own ids.
     */
    private Promise<Boolean> deleteUnlessRecreated(long id) {
        return metadataStore
                .readLinearizable(new LedgerId(id), loop)
                .thenCompose(metadata -> metadata == null ? delete(id) : loop.completed(true))
                .exceptionally(failure -> {
                    LOG.warn("cannot check whether a ledger was deleted, will retry: ledger={}", id, failure);
                    return false;
                });
    }

    private Promise<Boolean> delete(long id) {
        if (!deletionAllowed.getAsBoolean()) {
            return loop.completed(false);
        }
        Promise<Status> deleted = loop.promise();
        ledgers.markDeleted(id, deleted::complete);
        return deleted.thenApply(status -> {
            if (status == Status.OK) {
                log.deleted(id);
            } else if (status != Status.NO_SUCH_LEDGER) {
                LOG.warn("cannot mark a ledger as deleted, will retry: ledger={} status={}", id, status);
                return false;
            }
            return true;
        });
    }
}
