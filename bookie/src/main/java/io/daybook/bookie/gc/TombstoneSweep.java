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
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the ledgers of this bookie that have a tombstone (R65). The tombstones in the metadata store are grouped into
 * slices. A sweep reads the version of every slice, and lists only the slices that have changed since the last sweep.
 *
 * <p>A sweep works on a few slices concurrently, and on one ledger of each slice at a time. A large number of deletions
 * therefore makes the sweep take longer, but does not increase the load.
 *
 * <p>Thread safety: confined to its loop.
 */
final class TombstoneSweep {
    private static final Logger LOG = LoggerFactory.getLogger(TombstoneSweep.class);
    private static final int PARALLELISM = 16;
    private static final List<Integer> SLICES =
            IntStream.range(0, Tombstones.SLICES).boxed().toList();

    private final Tombstones tombstones;
    private final LedgerMetadataStore metadataStore;
    private final LocalLedgers ledgers;
    private final BooleanSupplier deletionAllowed;
    private final Loop loop;
    private final DeletionLog log = new DeletionLog("a client deleted them");

    /** The version of each slice when it was last processed completely, or -1. */
    private final int[] processedVersions = new int[Tombstones.SLICES];

    private @Nullable Promise<Void> currentSweep;

    TombstoneSweep(
            Tombstones tombstones,
            LedgerMetadataStore metadataStore,
            LocalLedgers ledgers,
            BooleanSupplier deletionAllowed,
            Loop loop) {
        this.tombstones = tombstones;
        this.metadataStore = metadataStore;
        this.ledgers = ledgers;
        this.deletionAllowed = deletionAllowed;
        this.loop = loop;
        forgetVersions();
    }

    /**
     * Starts a sweep, or joins the sweep in progress. A slice or ledger that cannot be processed now is left for the
     * next sweep, and does not fail the returned promise.
     */
    Promise<Void> run() {
        if (currentSweep == null || currentSweep.isDone()) {
            currentSweep = Async.forEachWhile(loop, SLICES, PARALLELISM, deletionAllowed, this::sweepSlice)
                    .thenRun(log::endRound);
        }
        return currentSweep;
    }

    /** Completes when the sweep in progress, if any, has finished. */
    Promise<Void> idle() {
        return currentSweep == null || currentSweep.isDone() ? loop.completed(null) : currentSweep;
    }

    /** Makes the next sweep list all slices. Versions can repeat after the metadata was restored from a backup. */
    void forgetVersions() {
        Arrays.fill(processedVersions, -1);
    }

    private Promise<Void> sweepSlice(int slice) {
        return tombstones
                .version(slice, loop)
                .thenCompose(version ->
                        version == processedVersions[slice] ? loop.<Void>completed(null) : processSlice(slice, version))
                .exceptionally(failure -> {
                    LOG.debug("cannot read the tombstones of slice {}, will retry", slice, failure);
                    return null;
                });
    }

    private Promise<Void> processSlice(int slice, int version) {
        return tombstones
                .ids(slice, loop)
                .thenCompose(ids -> Async.map(loop, Arrays.stream(ids).boxed().toList(), 1, this::processTombstone))
                .thenAccept(processed -> {
                    if (!processed.contains(false)) {
                        processedVersions[slice] = version;
                    }
                });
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
