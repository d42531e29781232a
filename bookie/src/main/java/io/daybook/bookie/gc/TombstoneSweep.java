package io.daybook.bookie.gc;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Tombstones;
import io.daybook.ledger.protocol.Status;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the ledgers of this bookie of their deletion: looks at all slices of the tombstones, and reads those that have changed since the last look (R65).
 *
 * <p>A few slices, and one ledger of each, at a time, so that many deletions take long instead of much. Belongs to its loop.
 */
final class TombstoneSweep {
    private static final Logger LOG = LoggerFactory.getLogger(TombstoneSweep.class);
    private static final int UNDER_WAY_MAX = 16; // slices

    private final Tombstones tombstones;
    private final LedgerMetadataStore records;
    private final LocalLedgers ledgers;
    private final BooleanSupplier permitted;
    private final Loop loop;
    private final DeletionLog log = new DeletionLog("a client deleted them");
    private final int[] seen = new int[Tombstones.SLICES]; // version when a slice was last read

    private @Nullable Promise<Void> running;
    private int next; // slice
    private int underWay;
    private boolean closed;

    TombstoneSweep(
            Tombstones tombstones,
            LedgerMetadataStore records,
            LocalLedgers ledgers,
            BooleanSupplier permitted,
            Loop loop) {
        this.permitted = permitted;
        this.tombstones = tombstones;
        this.records = records;
        this.ledgers = ledgers;
        this.loop = loop;
        Arrays.fill(seen, -1);
    }

    /** Looks once; completes when every ledger found knows, or cannot be told now. A second call joins the first. */
    Promise<Void> run() {
        Promise<Void> already = running;
        if (already != null) {
            return already;
        }
        Promise<Void> started = loop.promise();
        running = started;
        next = 0;
        go(started);
        return started;
    }

    /** Makes the next look read all slices: their versions repeat after the metadata was restored. */
    void forgetVersions() {
        Arrays.fill(seen, -1);
    }

    void close() {
        closed = true;
    }

    private void go(Promise<Void> run) {
        while (underWay < UNDER_WAY_MAX && next < Tombstones.SLICES && !closed && permitted.getAsBoolean()) {
            underWay++;
            look(next++, run);
        }
        if (underWay == 0) {
            running = null;
            log.endRound();
            run.complete(null);
        }
    }

    private void done(Promise<Void> run) {
        underWay--;
        go(run);
    }

    private void look(int slice, Promise<Void> run) {
        Futures.whenDone(tombstones.version(slice, loop), loop, (version, failure) -> {
            if (version == null || version == seen[slice]) {
                done(run); // nothing new, or nobody answers: the next look asks again
                return;
            }
            Futures.whenDone(tombstones.ids(slice, loop), loop, (ids, unanswered) -> {
                if (ids == null) {
                    done(run);
                } else {
                    mark(ids, 0, true, all -> {
                        if (all) {
                            seen[slice] = version;
                        }
                        done(run);
                    });
                }
            });
        });
    }

    private void mark(long[] ids, int index, boolean all, Consumer<Boolean> marked) {
        if (closed || index == ids.length) {
            marked.accept(all && !closed);
            return;
        }
        long id = ids[index];
        Consumer<Boolean> following = done -> mark(ids, index + 1, all && done, marked);
        ledgers.present(
                id,
                found -> loop.execute(() -> {
                    if (found == Status.NO_SUCH_LEDGER) {
                        following.accept(true);
                    } else {
                        markUnlessMadeAnew(id, following);
                    }
                }));
    }

    /** A tombstone is of one ledger, not of its number: ids begin anew with the cluster, and stock clients may choose one again. */
    private void markUnlessMadeAnew(long id, Consumer<Boolean> next) {
        Futures.whenDone(records.readLinearizable(new LedgerId(id), loop), loop, (record, failure) -> {
            if (record != null) {
                next.accept(true);
            } else if (failure != null) {
                LOG.warn("the deletion of a ledger could not be looked up, trying again later ledger={}", id, failure);
                next.accept(false);
            } else if (!permitted.getAsBoolean()) {
                next.accept(false);
            } else {
                ledgers.markDeleted(
                        id,
                        status -> loop.execute(() -> {
                            boolean done = status == Status.OK || status == Status.NO_SUCH_LEDGER;
                            if (status == Status.OK) {
                                log.deleted(id);
                            } else if (!done) {
                                LOG.warn(
                                        "the deletion of a ledger could not be noted, trying again later ledger={} answer={}",
                                        id,
                                        status);
                            }
                            next.accept(done);
                        }));
            }
        });
    }
}
