package io.daybook.ledger;

import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import io.daybook.base.exec.Loop;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The one handle that appends to a ledger.
 *
 * <p><b>Threads.</b> Safe from any thread; ids follow the order in which {@code append} was called. Futures complete on {@link #loop()}, in id order.
 *
 * <p><b>Failure.</b> After the first failed append no later one succeeds (LS2), except that one refused at once (WindowFull, TooLarge,
 * DuplicateEntry) leaves the handle as it was; {@link #ended()} tells why. A failed append carries its {@link LedgerException#outcome() outcome}.
 * Later appends can succeed after a refused one, so check every future, or create the ledger with
 * {@link LedgerOptions#withStopOnRefusal}.
 *
 * <p><b>Deferred sync.</b> With {@link LedgerOptions#deferredSync()} an append completes when an ack quorum has the entry in memory: it promises nothing,
 * and readers do not see it, until a {@link #force()} has confirmed it. What was accepted and not forced may be lost when bookies crash and this
 * writer ends too. Payloads stay in memory until they are confirmed; at half the window a force starts by itself.
 *
 * <p><b>Not for implementation by applications.</b> Daybook provides the implementations, and later releases add
 * methods. Default methods keep existing implementations working, but may only report that an operation is unsupported.
 */
public interface LedgerWriter {

    LedgerId ledger();

    /** The ledger's record as this writer last wrote it. */
    LedgerMetadata metadata();

    /** The loop that owns this writer; appends from it cost no hand-over. */
    Loop loop();

    /**
     * Appends one entry and completes with its id once an ack quorum has it on disk. Takes {@code payload} over. With a full window,
     * or a payload over the limit, the future has failed with outcome NOT_APPLIED.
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
     * As {@link #append(ByteBuf)} for a ledger with {@link LedgerOptions#explicitIds()}: the caller chooses the id, each once, in any order. Entries are
     * acknowledged in id order, so this one waits for all below it. An id that was given before fails with DuplicateEntry, one too far above a missing
     * one with WindowFull; both leave the handle as it was. Ids still waiting for a lower one when the handle ends fail with NOT_APPLIED.
     */
    default CompletableFuture<Long> append(long entryId, ByteBuf payload) {
        payload.release();
        throw new IllegalArgumentException(
                "ledger %s gives ids by itself; make it with explicit ids to choose them".formatted(ledger()));
    }

    /**
     * Confirms what was accepted up to now: completes with {@link #lastAddConfirmed()} when that is at least the {@link #lastAddAccepted()} of
     * this call (R108); fails with outcome UNKNOWN when the handle ends before. Without deferred sync there is nothing to wait for.
     */
    default CompletableFuture<Long> force() {
        return CompletableFuture.completedFuture(lastAddConfirmed());
    }

    /** Id of the last entry that was accepted, be it only in memory (R106), −1 if none; without deferred sync the last confirmed one. */
    default long lastAddAccepted() {
        return lastAddConfirmed();
    }

    /** Id of the last confirmed entry: on the disks of an ack quorum, visible to readers; −1 if none. */
    long lastAddConfirmed();

    /** Id of the last entry handed in, −1 if none. */
    long lastAddPushed();

    /** Payload bytes of all entries handed in. */
    long length();

    /** False while the window of entries or bytes in flight is full. */
    boolean writable();

    /** Calls {@code listener} on the loop each time {@link #writable()} turns true again; replaces the earlier listener. */
    void onWritable(@Nullable Runnable listener);

    /**
     * Tells the current ensemble the last confirmed id now; when nothing is in flight a writer does so by itself within a millisecond or two (R63b). Before the first entry this has the bookies
     * look the ledger up in metadata, so that the first append need not wait for that.
     */
    void advanceLastAddConfirmed();

    /**
     * Waits for the entries in flight, forces them with deferred sync (R110), then seals the ledger at the last acknowledged one (R57). Completes with the closed record.
     * Fails with SealedByOther when somebody else sealed it elsewhere. Closing twice gives the same future.
     */
    CompletableFuture<LedgerMetadata> close();

    /**
     * Seals the ledger at the last acknowledged entry, forcing it with deferred sync, without waiting for what is in flight, which fails with NOT_APPLIED; otherwise as {@link
     * #close()}. After a close that still waits, it ends the wait.
     */
    CompletableFuture<LedgerMetadata> closeNow();

    /** Drops the handle without sealing: what is in flight fails with outcome UNKNOWN, recovery decides the end. */
    void abandon();

    /** Completes when the handle has ended: with null after a close or abandon, with the exception that ended it otherwise. */
    CompletableFuture<@Nullable LedgerException> ended();

    /**
     * Completes when the application should continue in a new ledger: a bookie of the ensemble has lost its data, and
     * no other bookie can replace it. That bookie refuses further entries of this ledger but accepts those of a new
     * one. Until this ledger is closed and repaired, its new entries have fewer copies than the write quorum. Fails with
     * {@link LedgerException.HandleClosed} if the writer ends first.
     */
    default CompletableFuture<Void> rollAdvised() {
        return new CompletableFuture<>();
    }

    /** The latest decisions taken for this ledger, oldest first, one per line (R98): ensemble changes, refusals, the seal. */
    default CompletableFuture<String> decisions() {
        return CompletableFuture.completedFuture("");
    }

    /** Confirmed entries that a bookie of their write set never acknowledged, bounded in number (R45). */
    default CompletableFuture<List<RepairHint>> repairHints() {
        return CompletableFuture.completedFuture(List.of());
    }

    /**
     * Returns a view of this writer that has blocking calls and is {@link AutoCloseable}. This interface cannot be
     * {@code AutoCloseable} itself, because its {@link #close()} returns a future.
     */
    default BlockingLedgerWriter blocking() {
        return new BlockingLedgerWriter(this);
    }
}
