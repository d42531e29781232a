package io.daybook.bookie.index;

import io.daybook.bookie.BookieException;
import io.daybook.bookie.entrylog.LedgerNote;
import io.daybook.bookie.entrylog.MalformedLogException;
import io.daybook.bookie.entrylog.Varint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The index's record of a ledger's state, and of the files that hold its data.
 *
 * @param note the result of merging all of the ledger's notes; for a deleted ledger, only the deletion flag
 * @param firstFile the number of the first file that may hold data of the ledger
 * @param lastFile the number of the last such file
 */
record LedgerRow(LedgerNote note, long firstFile, long lastFile) {

    /** Applies a note from {@code file} to the existing row. Returns null if no row needs to be kept. */
    static @Nullable LedgerRow join(@Nullable LedgerRow before, LedgerNote update, long file) {
        LedgerNote known = before == null || before.isDeleted() ? update : before.note.merge(update);
        LedgerNote after = known.withoutDeletion();
        if (!after.isEmpty()) {
            return new LedgerRow(after, before == null ? file : before.firstFile, file);
        }
        // Older files still hold the deleted data. The deletion must be remembered until they are gone, or else
        // rebuilding the index would bring the ledger back.
        return before == null
                ? null
                : new LedgerRow(LedgerNote.deletion(update.ledgerId()), before.firstFile, before.lastFile);
    }

    boolean isDeleted() {
        return note.deleted();
    }

    /** Encodes the note, followed by {@code firstFile} and {@code lastFile - firstFile} as varints. */
    byte[] encode() {
        ByteBuf value = Unpooled.buffer(64);
        note.writeTo(value);
        Varint.write(value, firstFile);
        Varint.write(value, lastFile - firstFile);
        return Arrays.copyOf(value.array(), value.writerIndex());
    }

    static LedgerRow decode(long ledgerId, byte[] value) {
        ByteBuf from = Unpooled.wrappedBuffer(value);
        try {
            LedgerNote note = LedgerNote.readFrom(ledgerId, from);
            long firstFile = Varint.read(from);
            return new LedgerRow(note, firstFile, firstFile + Varint.read(from));
        } catch (MalformedLogException failure) {
            throw new BookieException.Damaged(
                    "the index row of ledger %d is malformed: %s".formatted(ledgerId, failure.getMessage()), failure);
        }
    }
}
