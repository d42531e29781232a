package io.daybook.ledger.write;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.transport.Buffers;
import io.netty.buffer.ByteBuf;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Sends an explicit LAC (last add confirmed) to a ledger's bookies. Each entry normally carries the LAC, so this is
 * needed only when no further entry follows. Confined to the writer's loop.
 */
final class LacBroadcast {
    private final LedgerId ledger;
    private final AppendProtocol<?> protocol;
    private final EntryDigest digest;
    private final byte[] masterKey;
    private final ClientLoop clientLoop;
    private final int quorum;
    private final Set<BookieId> accepting = new LinkedHashSet<>(0);
    private @Nullable Promise<Boolean> awaited;
    private boolean sent;

    /** @param quorum how many bookies must respond for {@link #isAccepted} */
    LacBroadcast(
            LedgerId ledger,
            AppendProtocol<?> protocol,
            EntryDigest digest,
            byte[] masterKey,
            ClientLoop clientLoop,
            int quorum) {
        this.ledger = ledger;
        this.protocol = protocol;
        this.digest = digest;
        this.masterKey = masterKey;
        this.clientLoop = clientLoop;
        this.quorum = quorum;
    }

    /** Returns whether enough current bookies have accepted a LAC, for which they have looked the ledger up (R65a). */
    boolean isAccepted() {
        return IntStream.range(0, protocol.ensemble().size())
                        .filter(slot -> accepting.contains(protocol.ensemble().member(slot)))
                        .count()
                >= quorum;
    }

    boolean wasSent() {
        return sent;
    }

    /** Sends the LAC again. The result of the latest call completes if that is accepted; the caller must limit the wait. */
    Promise<Boolean> resend() {
        Promise<Boolean> accepted = new Promise<>(clientLoop.loop());
        awaited = accepted;
        send(protocol.lastAddConfirmed());
        return accepted;
    }

    /** Sends {@code entry} as the LAC to every bookie of the ensemble that has not failed. */
    void send(long entry) {
        sent = true;
        ByteBuf packet = digest.packLac(ledger.value(), entry, Buffers.POOL);
        for (int slot = 0; slot < protocol.ensemble().size(); slot++) {
            if (!protocol.failed(slot)) {
                BookieId asked = protocol.ensemble().member(slot);
                var request =
                        new Request.WriteLac(Tag.V2, ledger.value(), entry, masterKey, packet.retainedDuplicate());
                // A failure is ignored, because the next entry or announcement carries the LAC again.
                Futures.whenDone(
                        clientLoop
                                .bookies()
                                .call(
                                        asked,
                                        request,
                                        Response.WriteLac.class,
                                        clientLoop.config().addTimeout()),
                        clientLoop.loop(),
                        (response, failure) -> onResponse(asked, response));
            }
        }
        packet.release();
    }

    private void onResponse(BookieId bookie, Response.@Nullable WriteLac response) {
        if (response != null && response.status() == Status.OK) {
            if (accepting.add(bookie) && awaited != null && isAccepted()) {
                awaited.complete(true);
            }
        }
    }
}
