package io.daybook.ledger.session;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import java.util.function.Supplier;

/**
 * Computes the maximum payload size of an entry. An entry must fit into the frame size limit of this client and of
 * every writable bookie, because any of them may become a replacement. A bookie closes a connection that carries a
 * larger frame, so an oversized entry is refused before it is sent.
 *
 * <p>Daybook bookies advertise their limit in their registration; Apache BookKeeper bookies do not.
 *
 * <p>Thread safety: safe from any thread.
 */
public final class EntryLimit {
    /** The bytes that a frame needs in addition to the payload, with a margin for future request fields. */
    public static final int FRAME_OVERHEAD = 256;

    private final ClientSettings config;
    private final Supplier<Membership> members;
    private volatile Limit limit;

    /** The limit for one snapshot of the registered bookies, with its reason for error messages. */
    private record Limit(Membership members, int payloadBytesMax, String why) {}

    /**
     * Creates the limit.
     *
     * @param members supplies the registered bookies, and returns the same object until they change
     */
    public EntryLimit(ClientSettings config, Supplier<Membership> members) {
        this.config = config;
        this.members = members;
        this.limit = of(Membership.UNKNOWN);
    }

    /** Returns the largest payload that fits into a frame of {@code frameBytesMax} bytes, or 0 if none does. */
    public static int payloadBytesMax(long frameBytesMax) {
        return (int) Math.max(0, Math.min(Integer.MAX_VALUE, frameBytesMax) - FRAME_OVERHEAD);
    }

    public int payloadBytesMax() {
        return current().payloadBytesMax;
    }

    /** Returns the failure for a payload that exceeds the limit. */
    public LedgerException.TooLarge refusal(int payloadBytes, LedgerId ledger) {
        Limit now = current();
        return new LedgerException.TooLarge(
                "an entry of %d bytes for ledger %s is over the limit of %d, since %s; split it"
                        .formatted(payloadBytes, ledger, now.payloadBytesMax, now.why));
    }

    /**
     * Lowers the limit to below {@code payloadBytes}. Called when bookies that advertise no limit have rejected a
     * payload of that size. The lower limit applies until the registered bookies change, for example because one
     * restarts.
     */
    public void lowerBelow(int payloadBytes) {
        Limit now = current();
        if (payloadBytes <= now.payloadBytesMax) {
            limit = new Limit(
                    now.members,
                    payloadBytes - 1,
                    "bookies closed the connection when they received an entry of %d bytes".formatted(payloadBytes));
        }
    }

    private Limit current() {
        Membership now = members.get();
        Limit last = limit;
        if (last.members != now) {
            last = of(now);
            limit = last;
        }
        return last;
    }

    private Limit of(Membership now) {
        long frame = config.frameSizeMax().bytes();
        String why = "this client sends frames of at most " + config.frameSizeMax();
        for (RegisteredBookie bookie : now.writable().values()) {
            if (bookie.frameBytesMax() < frame) {
                frame = bookie.frameBytesMax();
                why = "bookie %s accepts frames of at most %s (bookie.frame-size-max)"
                        .formatted(bookie.id(), DataSize.bytes(frame));
            }
        }
        return new Limit(now, payloadBytesMax(frame), why);
    }
}
