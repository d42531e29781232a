package io.daybook.ledger;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.base.exec.Loops;
import io.daybook.base.metrics.Metrics;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A connection to a cluster that creates, opens, recovers and deletes ledgers. Obtain one with
 * {@code LedgerClients.connect}, and share it within the application.
 *
 * <p>Thread safety: safe from any thread. Futures complete on one of the client's I/O threads, so a callback must not
 * block; run slow work on your own executor. Futures fail only with {@link LedgerException}. Any of them can fail with
 * {@link LedgerException.MetadataFailed} if ZooKeeper is unavailable, or with {@link LedgerException.HandleClosed} if
 * the client is closed.
 *
 * <p>Applications must not implement this interface. Later releases add methods, and their default implementations may
 * only report that the operation is unsupported.
 */
public interface LedgerClient extends AutoCloseable {

    /**
     * Creates a ledger. The returned writer is the only one that can ever append to it. The future fails with
     * {@link LedgerException.NotEnoughBookies} if too few bookies are writable for the ensemble.
     *
     * @param options the replication, password and writer mode, such as {@link LedgerOptions#ORDERED}
     * @return a future of the writer
     * @throws IllegalArgumentException if the ensemble has more than 64 bookies
     */
    CompletableFuture<LedgerWriter> create(LedgerOptions options);

    /**
     * Creates a ledger with an id that the application chooses. The future fails with {@link LedgerException.IdInUse} if a
     * ledger has that id, or had it within the last seven days, and otherwise as that of {@link #create(LedgerOptions)}.
     *
     * @param ledger the id, below 2^59; the flat and the legacy hierarchical layout allow at most ten digits
     * @param options the replication, password and writer mode, such as {@link LedgerOptions#ORDERED}
     * @return a future of the writer
     * @throws IllegalArgumentException if the layout cannot store the id, or the ensemble has more than 64 bookies
     */
    default CompletableFuture<LedgerWriter> create(LedgerId ledger, LedgerOptions options) {
        return CompletableFuture.failedFuture(new LedgerException.MetadataFailed(
                LedgerException.Outcome.NOT_APPLIED,
                "this LedgerClient implementation cannot create a ledger with a chosen id",
                null));
    }

    /**
     * Opens a ledger for reading without fencing its writer. The reader can read up to the last add confirmed (LAC) and
     * can tail new entries. The future fails with {@link LedgerException.NoSuchLedger}, or with
     * {@link LedgerException.Unauthorized} if the password is wrong.
     *
     * @param ledger the id of the ledger
     * @param options the ledger's password
     * @return a future of the reader
     */
    CompletableFuture<LedgerReader> open(LedgerId ledger, OpenOptions options);

    /**
     * Fences the ledger's writer, determines the last entry, closes the ledger and opens it for reading. A ledger that
     * is already closed is only opened.
     *
     * <p>This call is idempotent and can be retried after any failure. Concurrent callers all get the same last entry.
     * The future fails in the same cases as that of {@link #open}, and with {@link LedgerException.RecoveryUndecided}
     * if too few bookies respond.
     *
     * @param ledger the id of the ledger
     * @param options the ledger's password
     * @return a future of a reader of the closed ledger
     */
    CompletableFuture<LedgerReader> openAndRecover(LedgerId ledger, OpenOptions options);

    /**
     * Determines whether an append that failed with outcome {@code UNKNOWN} is in the ledger. This fences and closes
     * the ledger, so the result never changes. The future fails in the same cases as that of {@link #openAndRecover},
     * and the call can then be retried.
     *
     * @param ledger the id of the ledger
     * @param entryId the id that the append would have had: its explicit id, or its position among the accepted
     *     appends, counted from 0
     * @param options the ledger's password
     * @return a future of {@code APPLIED} or {@code NOT_APPLIED}
     * @throws IllegalArgumentException if {@code entryId} is negative
     */
    default CompletableFuture<LedgerException.Outcome> resolve(LedgerId ledger, long entryId, OpenOptions options) {
        Check.argument(entryId >= 0, "the entry id is %s but must be 0 or more", entryId);
        return openAndRecover(ledger, options).thenApply(reader -> {
            long last = reader.lastAddConfirmed();
            reader.close();
            return entryId <= last ? LedgerException.Outcome.APPLIED : LedgerException.Outcome.NOT_APPLIED;
        });
    }

    /**
     * Deletes a ledger. A ledger that is not closed is recovered first, which fences its writer. This call is
     * idempotent: it succeeds if the ledger does not exist. Otherwise the future fails in the same cases as that of
     * {@link #openAndRecover}.
     *
     * @param ledger the id of the ledger
     * @param options the ledger's password
     */
    CompletableFuture<Void> delete(LedgerId ledger, OpenOptions options);

    /**
     * Deletes a ledger even if it cannot be recovered because too many of its bookies are gone. Where {@link #delete}
     * would fail with {@link LedgerException.RecoveryUndecided}, this call deletes the ledger without closing it. A
     * writer that is still running is not notified; bookies reject its appends once they learn of the deletion. Any
     * other recovery failure also fails this call.
     *
     * @param ledger the id of the ledger
     * @param options the ledger's password
     */
    CompletableFuture<Void> deleteUnrecoverable(LedgerId ledger, OpenOptions options);

    /**
     * Reads a ledger's current metadata. The future fails with {@link LedgerException.NoSuchLedger} if the ledger does
     * not exist.
     *
     * @param ledger the id of the ledger
     */
    CompletableFuture<LedgerMetadata> metadata(LedgerId ledger);

    /**
     * Reads the ranges of confirmed entries that the ledger's writer reported as possibly under-replicated.
     *
     * @param ledger the id of the ledger
     * @return a future of the hints, sorted by fragment, slot and entry; empty if there are none or the ledger does not
     *     exist
     */
    CompletableFuture<List<RepairHint>> repairHints(LedgerId ledger);

    /**
     * Reads a ledger's diagnostic trace. The trace lists the decisions of recoveries, and of writers that changed the
     * ensemble or did not close the ledger themselves. Each section has a line with the time and the author, followed
     * by the indented decisions. Only the latest few dozen lines are kept, on a best-effort basis. The result includes
     * the decisions that this client has made.
     *
     * @param ledger the id of the ledger
     * @return a future of the lines, oldest first; empty if the ledger was written and closed without incident
     */
    default CompletableFuture<List<String>> decisions(LedgerId ledger) {
        return CompletableFuture.completedFuture(List.of());
    }

    /** Lists the ids of all ledgers in ascending order. The future fails instead of returning a partial list. */
    CompletableFuture<List<LedgerId>> list();

    /**
     * Lists one page of ledger ids in ascending order. Continue after the last id of a page until a page is empty.
     *
     * @param first the smallest id to return
     * @return a future of the next ids, at most 10,000 in the hierarchical layouts; empty if there is none from {@code first} on
     */
    default CompletableFuture<List<LedgerId>> listFrom(LedgerId first) {
        return list().thenApply(all ->
                all.stream().filter(id -> id.value() >= first.value()).toList());
    }

    /**
     * Returns the ids of all ledgers in ascending order. An iterator holds one {@linkplain #listFrom page} at a time, and
     * blocks while it fetches the next, so do not use it on an I/O thread. It throws a {@link LedgerException} if a page
     * cannot be read. Ledgers that are created or deleted meanwhile may or may not be included.
     */
    default Iterable<LedgerId> ledgers() {
        return () -> new LedgerIterator(this);
    }

    /**
     * Opens a ledger without waiting for the metadata store or the bookies.
     *
     * @param known the metadata that the ledger's writer in this process has
     * @hidden
     */
    @Internal
    default CompletableFuture<LedgerReader> openKnown(LedgerId ledger, LedgerMetadata known, OpenOptions options) {
        return open(ledger, options);
    }

    /**
     * Recovers a ledger as {@link #openAndRecover} does, after a check of its metadata.
     *
     * @param check throws a {@link LedgerException} to fail the call without changing the ledger
     * @hidden
     */
    @Internal
    default CompletableFuture<LedgerReader> checkAndRecover(
            LedgerId ledger, Consumer<LedgerMetadata> check, OpenOptions options) {
        return metadata(ledger).thenAccept(check).thenCompose(checked -> openAndRecover(ledger, options));
    }

    /**
     * Counts the bookies that have joined the cluster and were not decommissioned, including those that are down.
     * Completes with an empty value if there are none, or if this client cannot count them.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<OptionalInt> clusterSize() {
        return CompletableFuture.completedFuture(OptionalInt.empty());
    }

    /**
     * Checks whether three writable bookies, or all if there are fewer, respond promptly. A client that cannot check reports true.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<Boolean> reachesBookies() {
        return CompletableFuture.completedFuture(true);
    }

    /**
     * Creates a ledger like {@link #create(LedgerOptions)}, but needs only an ack quorum of writable bookies while others are
     * unavailable. The ensemble may then be smaller, or contain unavailable bookies, whose copies are repaired later.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<LedgerWriter> createWithAckQuorum(LedgerOptions options) {
        return create(options);
    }

    /**
     * Checks whether enough writable bookies for {@link #createWithAckQuorum} are registered, and respond promptly.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<Boolean> canCreate(Replication replication) {
        return reachesBookies();
    }

    /**
     * Asks the bookies for the latest epochs of some streams, without using the metadata store.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<StreamEpochs.Survey> surveyEpochs(List<Long> streams) {
        return surveyEpochs(streams, Duration.ZERO);
    }

    /**
     * Like {@link #surveyEpochs(List)}, for a client that may have {@code missed} the bookie registrations of the last period.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<StreamEpochs.Survey> surveyEpochs(List<Long> streams, Duration missed) {
        return CompletableFuture.completedFuture(new StreamEpochs.Survey(0, 0, List.of()));
    }

    /**
     * Returns this client's metrics, which are described in docs/reference/metrics.md. They include
     * {@code daybook.client.read.damaged}, the number of replicas that failed digest verification, and
     * {@code daybook.client.read.lost}, the number of reads of confirmed entries that no bookie has.
     */
    default Metrics metrics() {
        return new Metrics();
    }

    /** Returns the event loops over which this client distributes its ledgers. */
    Loops loops();

    /**
     * Returns the maximum payload size of an entry, in bytes. A larger append is refused before anything is sent. The
     * limit can change when bookies join, leave, or restart with a different frame size limit.
     */
    int payloadBytesMax();

    /**
     * Closes the client's writers, readers and connections. Open ledgers stay open, and appends in flight fail with
     * outcome {@code UNKNOWN}.
     *
     * <p>This call waits up to three seconds for slow bookies to store their replicas, and records the missing ones for
     * repair. On one of the client's I/O threads it returns immediately and finishes in the background. Closing again
     * has no effect.
     */
    @Override
    void close();
}
