package io.daybook.ledger.write;

import io.daybook.base.exec.Futures;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.transport.Buffers;
import io.netty.buffer.ByteBuf;

/**
 * Sends an explicit LAC (last add confirmed) to a ledger's bookies. Each entry normally carries the LAC, so this is
 * needed only when no further entry follows. Confined to the writer's loop.
 */
record LacBroadcast(
        LedgerId ledger, AppendProtocol<?> protocol, EntryDigest digest, byte[] masterKey, ClientLoop clientLoop) {

    /** Sends {@code entry} as the LAC to every bookie of the ensemble that has not failed. */
    void send(long entry) {
        ByteBuf packet = digest.packLac(ledger.value(), entry, Buffers.POOL);
        for (int slot = 0; slot < protocol.ensemble().size(); slot++) {
            if (!protocol.failed(slot)) {
                var request =
                        new Request.WriteLac(Tag.V2, ledger.value(), entry, masterKey, packet.retainedDuplicate());
                // A failure is ignored, because the next entry or announcement carries the LAC again.
                Futures.whenDone(
                        clientLoop
                                .bookies()
                                .call(
                                        protocol.ensemble().member(slot),
                                        request,
                                        Response.WriteLac.class,
                                        clientLoop.config().addTimeout()),
                        clientLoop.loop(),
                        (response, failure) -> {});
            }
        }
        packet.release();
    }
}
