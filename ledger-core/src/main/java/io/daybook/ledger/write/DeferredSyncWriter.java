package io.daybook.ledger.write;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.NewLedger;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.ClientPromise;
import io.daybook.ledger.transport.Buffers;
import io.daybook.ledger.transport.UnreachableException;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A writer whose appends complete when an ack quorum has the entry in memory, and whose {@link #force} confirms them
 * (R106).
 *
 * <p>This writer sends adds with the deferred-sync flag and passes the responses to {@link DeferredAcks}. The
 * superclass learns of an add only when the entry is on disk. The superclass then completes the append's promise a
 * second time, which has no effect.
 */
final class DeferredSyncWriter extends QuorumWriter implements DeferredAcks.Effects<Promise<Long>> {
    // Confined to the loop.
    private final DeferredAcks<Promise<Long>> acks = new DeferredAcks<>(protocol, this);
    private volatile long accepted = -1;

    DeferredSyncWriter(NewLedger created, ClientLoop clientLoop) {
        super(created, clientLoop);
    }

    @Override
    void push(ByteBuf payload, int bytes, Promise<Long> promise) {
        if (protocol.accepts()) {
            acks.pushed(promise);
        }
        super.push(payload, bytes, promise);
    }

    /**
     * Encodes the entry into a buffer of its own. Entries are retained until they are forced, and a slice of a shared
     * chunk would keep the whole chunk alive.
     */
    @Override
    ByteBuf pack(long entry, long lastAddConfirmed, long length, ByteBuf payload) {
        return digest.pack(ledger.value(), entry, lastAddConfirmed, length, payload, Buffers.POOL);
    }

    @Override
    public void send(BookieId bookie, int slot, int generation, long entry, ByteBuf body) {
        var add = new Request.Add(Tag.V2, ledger.value(), entry, masterKey, body.retainedDuplicate(), false, true);
        Futures.whenDone(
                clientLoop.bookies().callTraced(bookie, add, Response.Add.class, addTimeout),
                loop,
                (traced, failure) -> {
                    Status status = traced == null
                            ? Status.UNKNOWN_STATE
                            : traced.response().status();
                    if (traced != null && status == Status.OK) {
                        Runnable report = () -> acks.onAccepted(bookie, slot, generation, entry, traced.connection());
                        event(() -> oversizedEntries.onAddResult(bookie, slot, generation, entry, null, report));
                    } else {
                        onAdds(bookie, slot, generation, new long[] {entry}, 0, 1, status, unreachable(failure));
                    }
                });
    }

    private static @Nullable UnreachableException unreachable(@Nullable Throwable failure) {
        return failure == null || failure instanceof UnreachableException
                ? (UnreachableException) failure
                : new UnreachableException(true, String.valueOf(failure.getMessage()), failure);
    }

    @Override
    public void force(BookieId bookie, int slot, int generation, int connection) {
        Futures.whenDone(
                clientLoop.bookies().force(bookie, ledger.value(), connection, addTimeout),
                loop,
                (response, failure) -> event(() -> acks.onForceReply(
                        slot,
                        generation,
                        response == null ? Status.UNKNOWN_STATE : response.status(),
                        failure == null ? null : String.valueOf(failure.getMessage()))));
    }

    @Override
    public CompletableFuture<Long> force() {
        Promise<Long> forced = ClientPromise.of(loop);
        Runnable request = () -> {
            drainQueued();
            event(() -> acks.force(forced));
        };
        if (loop.inLoop()) {
            request.run();
        } else if (!tryExecute(request)) {
            return CompletableFuture.failedFuture(loopStoppedFailure(Outcome.UNKNOWN));
        }
        return forced;
    }

    @Override
    public void accepted(Promise<Long> waiter, long entry) {
        // Published before the callbacks run.
        accepted = entry;
        waiter.complete(entry);
    }

    @Override
    public void forced(Promise<Long> waiter, long lastAddConfirmed) {
        waiter.complete(lastAddConfirmed);
    }

    @Override
    public long lastAddAccepted() {
        return loop.inLoop() ? acks.lastAddAccepted() : Math.max(accepted, lastAddConfirmed());
    }

    /** Also starts a force when the window fills up, because only a force releases the payloads (R109). */
    @Override
    void afterEvent() {
        try {
            // Update first, so that the force covers the entries accepted in this event.
            acks.update();
            if (!writable() || progress.halfFull()) {
                acks.force();
            }
        } catch (RuntimeException broken) {
            onBroken(broken);
        }
        super.afterEvent();
    }

    @Override
    boolean idle() {
        return super.idle() || acks.lastAddAccepted() == protocol.nextEntry() - 1 && progress.queued() == 0;
    }

    /**
     * Also starts a force. The protocol replaces an unregistered bookie only when no entry is pending. The force either
     * confirms the pending entries or reveals that the bookie has failed.
     */
    @Override
    void onMemberGone(BookieId gone) {
        acks.force();
        super.onMemberGone(gone);
    }

    @Override
    void closeLedger(boolean immediately) {
        acks.close(immediately);
    }

    @Override
    public void compareAndSet(LedgerMetadata next, int version) {
        if (acks.truncatesAccepted(next)) {
            // The protocol is closing the ledger because of too many ensemble changes.
            tryExecute(() -> event(() -> protocol.abandon(WriterFailure.tooManyChangesToSeal(
                    ledger, protocol.lastAddConfirmed(), clientLoop.config().ensembleChangesMax()))));
        } else {
            super.compareAndSet(next, version);
        }
    }
}
