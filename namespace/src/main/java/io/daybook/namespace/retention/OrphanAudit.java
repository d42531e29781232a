package io.daybook.namespace.retention;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.writer.SegmentLedgers;
import io.daybook.stream.writer.SegmentLedgers.Creator;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds and deletes orphaned ledgers: those that were created for a stream but that its metadata does not reference. A
 * process leaves one behind if it stops between creating the ledger and updating the metadata.
 *
 * <p>Only the owner that created a ledger can add it to the stream, so the ledger is kept while that owner holds the
 * stream. An orphan has never been written to; an unreferenced ledger with entries is reported and kept.
 *
 * <p>Thread safety: confined to one loop.
 */
final class OrphanAudit {
    private static final Logger LOG = LoggerFactory.getLogger(OrphanAudit.class);

    private final JanitorContext context;
    private final Loop loop;
    private final OpenOptions options;

    OrphanAudit(JanitorContext context) {
        this.context = context;
        this.loop = context.loop();
        this.options = OpenOptions.DEFAULT.withLoop(loop);
    }

    /**
     * Checks every ledger of the cluster. A failure for one ledger is logged and skipped. Audits must not overlap.
     *
     * @param proceed checked before each ledger; false ends the audit early
     * @return a promise that fails if the ledgers cannot be listed
     */
    Promise<Void> audit(BooleanSupplier proceed) {
        Pacer pacer = new Pacer(loop, true);
        return loop.adopt(context.ledgers().list())
                .thenCompose(all -> Async.forEachWhile(
                        loop, all, 1, proceed, ledger -> auditLedger(ledger).thenCompose(done -> pacer.afterStep())));
    }

    private Promise<Void> auditLedger(LedgerId ledger) {
        return loop.adopt(context.ledgers().metadata(ledger))
                .thenCompose(metadata -> isOrphan(
                        ledger,
                        SegmentLedgers.creator(metadata, context.layout().root())))
                // An audit of many ledgers takes hours, so a restore may have begun since its start.
                .thenCompose(orphan -> orphan
                        ? context.restore().unlessRestoring(() -> deleteIfEmpty(ledger), loop)
                        : loop.completed(null))
                .recoverWith(Exception.class, failure -> {
                    // A ledger may have been deleted since it was listed.
                    if (!(failure instanceof LedgerException.NoSuchLedger)) {
                        LOG.warn(
                                "cannot audit a ledger, retrying in the next audit: {} ledger={}",
                                failure.toString(),
                                ledger);
                    }
                    return loop.completed(null);
                });
    }

    /** Decides whether a ledger is an orphan. {@code creator} is null if it does not belong to this namespace. */
    private Promise<Boolean> isOrphan(LedgerId ledger, @Nullable Creator creator) {
        if (creator == null) {
            return loop.completed(false);
        }
        return context.streams().readLinearizable(creator.stream(), loop).thenApply(found -> {
            if (found == null) {
                return true;
            }
            StreamMetadata stream = found.value();
            boolean creatorOwnsStream = stream.owner() != null && stream.epoch() == creator.epoch();

            // A restore holds (blocks) a stream until it is reconciled with its ledgers, which may add this ledger.
            return !stream.references(ledger)
                    && !creatorOwnsStream
                    && !StreamAccess.isSkipped(stream, Operation.MAINTAIN);
        });
    }

    private Promise<Void> deleteIfEmpty(LedgerId ledger) {
        return loop.adopt(context.ledgers().openAndRecover(ledger, options)).thenCompose(reader -> {
            long entries = reader.lastAddConfirmed() + 1;
            reader.close();
            if (entries > 0) {
                LOG.warn(
                        "keeping a ledger that no stream references, because it has {} entries: ledger={}",
                        entries,
                        ledger);
                return loop.completed(null);
            }
            return loop.adopt(context.ledgers().delete(ledger, options))
                    .thenRun(() -> Deletions.LOG.info(
                            "deleted an empty ledger, because no stream references it: ledger={}", ledger));
        });
    }
}
