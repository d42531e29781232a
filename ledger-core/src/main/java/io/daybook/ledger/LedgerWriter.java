package io.daybook.ledger;

import io.daybook.base.Internal;
import io.daybook.base.exec.Loop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The single writer of a ledger, returned by {@link LedgerClient#create}. Use {@link #blocking()} for blocking calls
 * and try-with-resources.
 *
 * <p><b>Threads.</b> Safe from any thread. Entry ids follow the order of the {@code append} calls. Futures complete in
 * id order on the I/O thread of {@link #loop()}, so a callback must not block. The future of a refused append has
 * already failed when it is returned.
 *
 * <p><b>Failures.</b> Once an accepted append fails, the writer has ended and all later appends fail; {@link #ended()}
 * gives the reason. The exception's {@linkplain LedgerException#outcome() outcome} says whether the entry may be in the
 * ledger.
 *
 * <p><b>Refusals.</b> The writer limits the entries and bytes in flight; this limit is its <i>window</i>. By default,
 * an append that is refused ({@code WindowFull}, {@code TooLarge} or {@code DuplicateEntry}) does not end the writer,
 * and later appends can succeed. Either check every future, or use {@linkplain LedgerOptions#withOrdered ordered mode}.
 *
 * <p><b>Deferred sync.</b> With {@link LedgerOptions#deferredSync()}, an append completes when an ack quorum has the
 * entry in memory. The entry is neither durable nor visible to readers until {@link #force()} confirms it, and can be
 * lost if bookies crash and this writer also ends. Payloads stay in the client's memory until they are confirmed, so
 * the writer forces automatically when half of its window is used.
 *
 * <p>Applications must not implement this interface. Later releases add methods, and their default implementations may
 * only report that the operation is unsupported.
 */
public interface LedgerWriter {

    /** Returns the id of the ledger. */
    LedgerId ledger();

    /** Returns the ledger's metadata as this writer last wrote or read it. */
    LedgerMetadata metadata();

    /** Returns the event loop on which this writer runs. Appends from that loop avoid a thread handoff. */
    Loop loop();

    /**
     * Appends an entry from a Netty buffer, with the guarantees and failures of {@link #append(byte[])}. This form
     * avoids a copy.
     *
     * @param payload the entry's bytes; the writer takes ownership and releases the buffer, even if the append fails
     * @return a future of the entry id
     * @throws IllegalArgumentException if the buffer is already released, or the ledger was created with explicit ids
     */
    CompletableFuture<Long> append(ByteBuf payload);

    /**
     * Appends an entry. In {@linkplain LedgerOptions#withOrdered ordered mode}, this call blocks while the window is
     * full.
     *
     * <p>The future completes when an ack quorum has this entry and all earlier ones on disk. It fails with {@link
     * LedgerException.TooLarge} or {@link LedgerException.WindowFull} if the entry is refused without being sent, with
     * {@link LedgerException.HandleClosed} if the writer is closed or stopped, or with the exception that ended the
     * writer, such as {@link LedgerException.Fenced} or {@link LedgerException.NotEnoughBookies}.
     *
     * @param payload the entry's bytes; they are copied, so the array can be reused when this call returns
     * @return a future of the entry id
     * @throws IllegalArgumentException if the ledger was created with explicit ids
     */
    default CompletableFuture<Long> append(byte[] payload) {
        return append(Unpooled.copiedBuffer(payload));
    }

    /**
     * Appends the remaining bytes of a buffer as one entry, with the guarantees and failures of {@link
     * #append(byte[])}.
     *
     * @param payload the entry's bytes; they are copied, and the buffer's position does not change
     * @return a future of the entry id
     * @throws IllegalArgumentException if the ledger was created with explicit ids
     */
    default CompletableFuture<Long> append(ByteBuffer payload) {
        return append(Unpooled.copiedBuffer(payload));
    }

    /**
     * Appends an entry with an id that the caller chooses; see {@link #append(long, ByteBuf)}.
     *
     * @param entryId the entry's id, 0 or more
     * @param payload the entry's bytes; they are copied, so the array can be reused when this call returns
     * @return a future of the entry id
     * @throws IllegalArgumentException if the id is negative, or the ledger was created without explicit ids
     */
    default CompletableFuture<Long> append(long entryId, byte[] payload) {
        return append(entryId, Unpooled.copiedBuffer(payload));
    }

    /**
     * Appends the remaining bytes of a buffer with an id that the caller chooses; see {@link #append(long, ByteBuf)}.
     *
     * @param entryId the entry's id, 0 or more
     * @param payload the entry's bytes; they are copied, and the buffer's position does not change
     * @return a future of the entry id
     * @throws IllegalArgumentException if the id is negative, or the ledger was created without explicit ids
     */
    default CompletableFuture<Long> append(long entryId, ByteBuffer payload) {
        return append(entryId, Unpooled.copiedBuffer(payload));
    }

    /**
     * Appends an entry with an id that the caller chooses. The ledger must have been created with
     * {@link LedgerOptions#withExplicitIds}. Each id can be used once, in any order, but entries are acknowledged in id
     * order: an append waits until all lower ids have been appended.
     *
     * <p>A repeated id fails with {@link LedgerException.DuplicateEntry}. If too many entries are waiting for a lower
     * id, the append fails with {@link LedgerException.WindowFull}. The writer remains usable in both cases. Entries
     * that are still waiting when the writer ends fail with outcome {@code NOT_APPLIED}.
     *
     * @param entryId the entry's id, 0 or more
     * @param payload the entry's bytes; the writer takes ownership and releases the buffer, even if the append fails
     * @return a future of the entry id
     * @throws IllegalArgumentException if the id is negative, or the ledger was created without explicit ids
     */
    default CompletableFuture<Long> append(long entryId, ByteBuf payload) {
        payload.release();
        throw new IllegalArgumentException(
                "ledger %s assigns entry ids itself; create the ledger with explicit ids to choose them"
                        .formatted(ledger()));
    }

    /**
     * Makes all entries durable that have been accepted so far. Without deferred sync, the future is already complete.
     * It fails with outcome {@code UNKNOWN} if the writer ends first.
     *
     * @return a future of {@link #lastAddConfirmed()}, which is then at least the {@link #lastAddAccepted()} at the
     *     time of this call
     */
    default CompletableFuture<Long> force() {
        return CompletableFuture.completedFuture(lastAddConfirmed());
    }

    /**
     * Returns the id of the last entry that an ack quorum has accepted, possibly only in memory, or -1 if there is
     * none. Without deferred sync this equals {@link #lastAddConfirmed()}.
     */
    default long lastAddAccepted() {
        return lastAddConfirmed();
    }

    /**
     * Returns the last add confirmed (LAC), or -1 if there is none. All entries up to this id are on disk on an ack
     * quorum and may be read.
     */
    long lastAddConfirmed();

    /** Returns the id of the last submitted entry, whether or not it is acknowledged, or -1 if there is none. */
    long lastAddPushed();

    /** Returns the total payload bytes of the submitted entries. */
    long length();

    /** Returns false while the window is full, that is, while too many entries or bytes are in flight. */
    boolean writable();

    /**
     * Sets a callback that runs on the writer's loop each time {@link #writable()} becomes true again.
     *
     * @param listener the callback, which replaces the previous one and must not block, or null to remove it
     */
    void onWritable(@Nullable Runnable listener);

    /**
     * Sends the LAC to the current ensemble now, so that readers see the latest entries. An idle writer does this
     * automatically within about two milliseconds. Before the first append, this call makes the bookies load the
     * ledger's metadata, which shortens that append.
     */
    void advanceLastAddConfirmed();

    /**
     * Waits for the appends in flight, then closes the ledger at the last acknowledged entry. With deferred sync, the
     * entries are forced first. Closing again gives the same result.
     *
     * <p>The future fails with {@link LedgerException.SealedByOther} if another client closed the ledger at a different
     * entry, or with the exception that ended the writer. It does not report appends that were refused.
     *
     * @return a future of the closed ledger's metadata
     */
    CompletableFuture<LedgerMetadata> close();

    /**
     * Closes the ledger at the last acknowledged entry without waiting for the appends in flight, which fail with
     * outcome {@code NOT_APPLIED}. With deferred sync, the accepted entries are forced first. This call also ends the
     * wait of an earlier {@link #close()}, and its future fails in the same cases.
     *
     * @return a future of the closed ledger's metadata
     */
    CompletableFuture<LedgerMetadata> closeNow();

    /**
     * Ends this writer without closing the ledger. Appends in flight fail with outcome {@code UNKNOWN}, and a later
     * recovery determines the last entry.
     */
    void abandon();

    /**
     * Returns a future that completes when this writer has ended. Its value is null if the writer was closed or
     * abandoned, and otherwise the exception that ended the writer.
     */
    CompletableFuture<@Nullable LedgerException> ended();

    /**
     * Completes when the application should continue in a new ledger: a bookie of the ensemble has lost its data, and
     * no other bookie can replace it. That bookie refuses further entries of this ledger but accepts those of a new
     * one. Until this ledger is closed and repaired, its new entries have fewer copies than the write quorum. Fails
     * with {@link LedgerException.HandleClosed} if the writer ends first.
     */
    default CompletableFuture<Void> rollAdvised() {
        return new CompletableFuture<>();
    }

    /**
     * Returns a future of this writer's latest decisions, such as ensemble changes and the close, one per line and
     * oldest first. The text is meant for diagnosis.
     */
    default CompletableFuture<String> decisions() {
        return CompletableFuture.completedFuture("");
    }

    /**
     * Returns a future of the ranges of confirmed entries that a bookie of their write set never acknowledged. The
     * number of ranges is bounded.
     */
    default CompletableFuture<List<RepairHint>> repairHints() {
        return CompletableFuture.completedFuture(List.of());
    }

    /**
     * Returns whether a bookie is falling behind its ensemble. A caller that needs all copies waits while this is true,
     * because the writer would otherwise continue without that bookie.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<Boolean> hasLaggingBookie() {
        return CompletableFuture.completedFuture(false);
    }

    /**
     * Returns whether a bookie of the ensemble has yet to respond to an add. A caller that needs all copies must not
     * close the ledger until this is false: a bookie rejects the adds if its first metadata lookup finds it closed.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<Boolean> hasAddsInFlight() {
        return CompletableFuture.completedFuture(false);
    }

    /**
     * Returns a future of the final {@link #repairHints}. It completes once the writer has ended, and every bookie has
     * acknowledged its entries or failed.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<List<RepairHint>> finalRepairHints() {
        return repairHints();
    }

    /**
     * Returns a view of this writer that has blocking calls and is {@link AutoCloseable}. This interface cannot be
     * {@code AutoCloseable} itself, because its {@link #close()} returns a future.
     */
    default BlockingLedgerWriter blocking() {
        return new BlockingLedgerWriter(this);
    }

    /**
     * Checks whether the first append is likely to succeed. Call {@link #advanceLastAddConfirmed} first, which makes
     * the bookies load the ledger's metadata. While the metadata store is unreachable, the result is true only if
     * enough bookies have loaded the metadata and still respond.
     *
     * @hidden
     */
    @Internal
    default CompletableFuture<Boolean> canAppend() {
        return CompletableFuture.completedFuture(true);
    }

    /**
     * Makes this writer retry its bookies for as long as the metadata store is unreachable, instead of failing after
     * {@code client.quarantine}. The caller must limit the wait. Must be called on {@link #loop()}.
     *
     * @hidden
     */
    @Internal
    default void outlastOutages() {}

    /**
     * Returns whether the connection to the metadata store is lost. Must be called on {@link #loop()}.
     *
     * @hidden
     */
    @Internal
    default boolean isMetadataSuspended() {
        return false;
    }
}
