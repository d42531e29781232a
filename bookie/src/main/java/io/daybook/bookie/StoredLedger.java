package io.daybook.bookie;

import org.jspecify.annotations.Nullable;

/**
 * The state that a bookie stores for a ledger besides its entries. The byte arrays must not be modified.
 *
 * @param masterKey the key record (see docs/internals/formats/entry.md), which is created on first use of the ledger;
 * null before
 *     that
 * @param fenced whether the ledger is fenced, so that only recovery adds are accepted (R24, R26)
 * @param suspect whether this bookie may have lost entries or the fence, so that a missing entry proves nothing (R81)
 * @param explicitLac the explicit LAC packet with the highest LAC received; null if there was none
 * @param lastEntry the highest stored entry id, or -1
 * @param maxLac the highest LAC (last add confirmed) in any stored entry or explicit LAC packet, or -1 (R30)
 */
public record StoredLedger(
        byte @Nullable [] masterKey,
        boolean fenced,
        boolean suspect,
        byte @Nullable [] explicitLac,
        long lastEntry,
        long maxLac) {

    // Differs from the first byte of a key record, which is 1.
    private static final byte TOMBSTONE = 2;

    /** Returns the marker that replaces the key of a deleted ledger. No client's key matches it (R65). */
    public static byte[] tombstone() {
        return new byte[] {TOMBSTONE};
    }

    /** Returns whether {@code masterKey} is the marker of a deleted ledger. */
    public static boolean isTombstone(byte[] masterKey) {
        return masterKey.length == 1 && masterKey[0] == TOMBSTONE;
    }

    /** Returns whether this state is the tombstone of a deleted ledger. */
    public boolean isDeleted() {
        return masterKey != null && isTombstone(masterKey);
    }

    /** Returns this state marked as suspect, after the bookie may have lost data (R81). */
    public StoredLedger asSuspect() {
        return new StoredLedger(masterKey, fenced, true, explicitLac, lastEntry, maxLac);
    }

    /** The state of a ledger that the bookie has not seen yet. */
    public static final StoredLedger UNSEEN = new StoredLedger(null, false, false, null, -1, -1);
}
