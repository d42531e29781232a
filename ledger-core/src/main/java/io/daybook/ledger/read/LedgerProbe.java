package io.daybook.ledger.read;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerReader.Probe;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.DigestMismatchException;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Asks the bookies of a ledger's last fragment whether its writer could still append, and for their newest entries. A
 * completed fence reaches a bookie of every ack quorum, so one ack quorum of unfenced bookies proves that there was none.
 *
 * <p>A replaced bookie is not fenced, and does not get newer entries. Unless the caller knows that the ensemble is
 * current, all bookies must therefore respond.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class LedgerProbe {
    private final LedgerId ledger;
    private final Replication replication;
    private final EntryDigest digest;
    private final TailWatch tail;
    private final boolean quorumSuffices;
    private final Promise<Probe> result;
    private @Nullable LedgerEntry newest;
    private final AwaitedBookies awaited;

    // Bit masks of slots.
    private long responded;
    private long unfenced;

    private LedgerProbe(
            LedgerId ledger,
            EntryDigest digest,
            TailWatch tail,
            boolean quorumSuffices,
            ClientLoop clientLoop,
            Promise<Probe> result) {
        this.ledger = ledger;
        this.replication = tail.metadata().replication();
        this.digest = digest;
        this.tail = tail;
        this.quorumSuffices = quorumSuffices;
        this.result = result;
        this.awaited = new AwaitedBookies(tail.metadata().lastFragment().bookies(), clientLoop, result);
    }

    /** Completes {@code result} as {@link LedgerReader#probe} describes. */
    static void start(
            LedgerId ledger,
            EntryDigest digest,
            TailWatch tail,
            long firstWantedEntry,
            boolean quorumSuffices,
            ClientLoop clientLoop,
            Promise<Probe> result) {
        LedgerProbe probe = new LedgerProbe(ledger, digest, tail, quorumSuffices, clientLoop, result);
        Request request = new Request.ReadLac(new Tag(Tag.V3, 0, 0), ledger.value(), firstWantedEntry);
        List<BookieId> bookies = tail.metadata().lastFragment().bookies();
        for (int i = 0; i < bookies.size(); i++) {
            long slot = 1L << i;
            BookieId bookie = bookies.get(i);
            Futures.whenDone(
                    clientLoop
                            .bookies()
                            .call(
                                    bookie,
                                    request,
                                    Response.ReadLac.class,
                                    clientLoop.config().readTimeout()),
                    result.loop(),
                    (response, failure) -> probe.onResponse(bookie, slot, response));
        }
    }

    private void onResponse(BookieId bookie, long slot, Response.@Nullable ReadLac response) {
        awaited.remove(bookie);
        boolean valid = false;
        if (response != null && !result.isDone() && response.status() == Status.OK) {
            valid = merge(response);
        } else if (response != null) {
            valid = response.status().isDefinitelyAbsent();
            response.release();
        }
        Boolean fenced = valid && response != null ? response.fenced() : null;
        responded |= valid ? slot : 0;
        unfenced |= Boolean.FALSE.equals(fenced) ? slot : 0;
        boolean last = awaited.isEmpty();
        boolean proven = !replication.covers(~unfenced) && replication.covers(responded);
        if (result.isDone() || Boolean.TRUE.equals(fenced) || (!valid && !quorumSuffices)) {
            finish(false);
        } else if (last || (proven && quorumSuffices)) {
            finish(proven);
        } else if (!quorumSuffices) {
            // A timeout would have the same result.
            awaited.whenAllSilent(() -> finish(false));
        }
    }

    private void finish(boolean open) {
        LedgerEntry entry = newest;
        newest = null;
        if (!result.complete(new Probe(open, replication.covers(responded), entry)) && entry != null) {
            entry.close();
        }
    }

    /** Takes ownership of the response's buffers. Returns false if one is corrupt; a read then reports that. */
    private boolean merge(Response.ReadLac response) {
        ByteBuf packet = response.lacBody();
        ByteBuf body = response.lastEntryBody();
        boolean valid = true;
        try {
            if (packet != null) {
                tail.advanceLacAndNotify(digest.unpackLac(ledger.value(), packet));
            }
        } catch (DigestMismatchException damaged) {
            valid = false;
        }
        try {
            if (body != null) {
                keepIfNewest(digest.unpack(ledger.value(), -1, body));
            }
        } catch (DigestMismatchException damaged) {
            valid = false;
        }
        return valid;
    }

    private void keepIfNewest(LedgerEntry entry) {
        tail.advanceLacAndNotify(entry.lastAddConfirmed());
        LedgerEntry before = newest;
        newest = before == null || before.entryId() < entry.entryId() ? entry : before;
        if (before != null) {
            (before.entryId() < entry.entryId() ? before : entry).close();
        }
    }
}
