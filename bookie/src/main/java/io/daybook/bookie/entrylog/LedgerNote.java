package io.daybook.bookie.entrylog;

import io.daybook.bookie.StoredLedger;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An update to the stored state of a ledger, such as its key or fence. Notes are written to entry logs along with the
 * entries. The current state is obtained by combining all notes in order with {@link #merge}, which is associative. The
 * byte arrays must not be modified.
 *
 * @param deleted whether the ledger was deleted; all earlier notes and entries are then obsolete
 * @param masterKey the stored key record, or null for no change
 * @param fenced true if the ledger is fenced; false means no change, because a fence is never removed (R26)
 * @param suspect the change to the suspect flag, if any
 * @param explicitLac the explicit LAC (last add confirmed) packet, or null for no change
 * @param lastEntry the highest entry id, or -1 if there is none
 * @param maxLac the highest LAC seen in entries and packets, or -1 if there is none
 */
public record LedgerNote(
        long ledgerId,
        boolean deleted,
        byte @Nullable [] masterKey,
        boolean fenced,
        Suspicion suspect,
        byte @Nullable [] explicitLac,
        long lastEntry,
        long maxLac) {

    /**
     * Whether this bookie may have lost the ledger's entries or its fenced state (R81). The ordinal is stored on disk.
     */
    public enum Suspicion {
        UNCHANGED,
        NO,
        YES
    }

    private static final int BLOB_BYTES_MAX = 1 << 16;
    private static final int DELETED = 1;
    private static final int FENCED = 2;
    private static final int KEY = 4;
    private static final int LAC = 8;
    private static final int SUSPECT_SHIFT = 4;

    /** Returns a note that changes nothing. */
    public static LedgerNote empty(long ledgerId) {
        return new LedgerNote(ledgerId, false, null, false, Suspicion.UNCHANGED, null, -1, -1);
    }

    /**
     * Returns a note with the key, flags and LAC packet of {@code state}. The last entry id and the highest LAC of
     * {@code state} are not copied.
     */
    public static LedgerNote of(long ledgerId, StoredLedger state) {
        return new LedgerNote(
                ledgerId,
                false,
                state.masterKey(),
                state.fenced(),
                state.suspect() ? Suspicion.YES : Suspicion.NO,
                state.explicitLac(),
                -1,
                lacOf(state.explicitLac()));
    }

    public static LedgerNote key(long ledgerId, byte[] masterKey) {
        return new LedgerNote(ledgerId, false, masterKey, false, Suspicion.UNCHANGED, null, -1, -1);
    }

    public static LedgerNote fence(long ledgerId) {
        return new LedgerNote(ledgerId, false, null, true, Suspicion.UNCHANGED, null, -1, -1);
    }

    public static LedgerNote suspect(long ledgerId) {
        return new LedgerNote(ledgerId, false, null, false, Suspicion.YES, null, -1, -1);
    }

    public static LedgerNote lac(long ledgerId, byte[] packet) {
        return new LedgerNote(ledgerId, false, null, false, Suspicion.UNCHANGED, packet, -1, lacOf(packet));
    }

    public static LedgerNote deletion(long ledgerId) {
        return new LedgerNote(ledgerId, true, null, false, Suspicion.UNCHANGED, null, -1, -1);
    }

    /**
     * Combines this note with a later one. Values in {@code newer} take precedence, but ids and the LAC never decrease.
     */
    public LedgerNote merge(LedgerNote newer) {
        if (newer.deleted) {
            return newer;
        }
        boolean lacIsNewer = newer.explicitLac != null && lacOf(newer.explicitLac) >= lacOf(explicitLac);
        return new LedgerNote(
                ledgerId,
                deleted,
                newer.masterKey != null ? newer.masterKey : masterKey,
                fenced || newer.fenced,
                newer.suspect != Suspicion.UNCHANGED ? newer.suspect : suspect,
                lacIsNewer ? newer.explicitLac : explicitLac,
                Math.max(lastEntry, newer.lastEntry),
                Math.max(maxLac, newer.maxLac));
    }

    /** Returns this note with the last entry id and the LAC raised to at least the given values. */
    public LedgerNote withIds(long lastEntryAtLeast, long maxLacAtLeast) {
        if (lastEntryAtLeast <= lastEntry && maxLacAtLeast <= maxLac) {
            return this;
        }
        return new LedgerNote(
                ledgerId,
                deleted,
                masterKey,
                fenced,
                suspect,
                explicitLac,
                Math.max(lastEntry, lastEntryAtLeast),
                Math.max(maxLac, maxLacAtLeast));
    }

    /** Returns this note with the {@code deleted} flag cleared. */
    public LedgerNote withoutDeletion() {
        return deleted
                ? new LedgerNote(ledgerId, false, masterKey, fenced, suspect, explicitLac, lastEntry, maxLac)
                : this;
    }

    /** Returns whether this note changes nothing. */
    public boolean isEmpty() {
        return !deleted
                && masterKey == null
                && !fenced
                && suspect == Suspicion.UNCHANGED
                && explicitLac == null
                && lastEntry < 0
                && maxLac < 0;
    }

    /** Converts this note to the ledger state that the rest of the bookie uses. */
    public StoredLedger state() {
        return new StoredLedger(masterKey, fenced, suspect == Suspicion.YES, explicitLac, lastEntry, maxLac);
    }

    /** Returns the approximate heap size of this note. */
    public int heapBytes() {
        return 96 + (masterKey == null ? 0 : masterKey.length) + (explicitLac == null ? 0 : explicitLac.length);
    }

    /** Encodes this note as {@code flags(1) [key] [lac] lastEntry(8) maxLac(8)}. The ledger id is stored separately. */
    public void writeTo(ByteBuf into) {
        into.writeByte((deleted ? DELETED : 0)
                | (fenced ? FENCED : 0)
                | (masterKey == null ? 0 : KEY)
                | (explicitLac == null ? 0 : LAC)
                | suspect.ordinal() << SUSPECT_SHIFT);
        if (masterKey != null) {
            writeBlob(into, masterKey);
        }
        if (explicitLac != null) {
            writeBlob(into, explicitLac);
        }
        into.writeLong(lastEntry);
        into.writeLong(maxLac);
    }

    public static LedgerNote readFrom(long ledgerId, ByteBuf from) {
        if (!from.isReadable()) {
            throw new MalformedLogException("a ledger note is truncated");
        }
        int flags = from.readUnsignedByte();
        int suspect = flags >>> SUSPECT_SHIFT;
        if (suspect >= Suspicion.values().length) {
            throw new MalformedLogException("a ledger note has unknown flags " + flags);
        }
        byte[] key = (flags & KEY) != 0 ? readBlob(from) : null;
        byte[] lac = (flags & LAC) != 0 ? readBlob(from) : null;
        if (from.readableBytes() < 16) {
            throw new MalformedLogException("a ledger note is truncated");
        }
        long lastEntry = from.readLong();
        long maxLac = from.readLong();
        return new LedgerNote(
                ledgerId,
                (flags & DELETED) != 0,
                key,
                (flags & FENCED) != 0,
                Suspicion.values()[suspect],
                lac,
                lastEntry,
                maxLac);
    }

    private static void writeBlob(ByteBuf into, byte[] blob) {
        if (blob.length > BLOB_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "a key or LAC packet of %d bytes exceeds the maximum of %d".formatted(blob.length, BLOB_BYTES_MAX));
        }
        Varint.write(into, blob.length);
        into.writeBytes(blob);
    }

    private static byte[] readBlob(ByteBuf from) {
        byte[] blob = new byte[Varint.readInt(from, Math.min(BLOB_BYTES_MAX, from.readableBytes()))];
        if (from.readableBytes() < blob.length) {
            throw new MalformedLogException("a key or LAC packet is truncated");
        }
        from.readBytes(blob);
        return blob;
    }

    /** Returns the LAC in bytes 8 to 15 of a packet, or -1 if there is no packet. */
    private static long lacOf(byte @Nullable [] packet) {
        return packet == null || packet.length < 16
                ? -1
                : Math.max(-1, ByteBuffer.wrap(packet).getLong(8));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof LedgerNote note
                && note.ledgerId == ledgerId
                && note.deleted == deleted
                && Arrays.equals(note.masterKey, masterKey)
                && note.fenced == fenced
                && note.suspect == suspect
                && Arrays.equals(note.explicitLac, explicitLac)
                && note.lastEntry == lastEntry
                && note.maxLac == maxLac;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(ledgerId * 31 + lastEntry);
    }
}
