package io.daybook.bookie.storage;

import static io.daybook.bookie.entrylog.EntryLogFormat.RECORD_HEADER_BYTES;

import io.daybook.bookie.entrylog.EntryLogFormat;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.journal.RunCursor;
import io.netty.buffer.ByteBuf;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads the runs of an adopted journal file. Their records have the journal's format, and are converted in memory to
 * the format of entry log records, which the read cache and the wire protocol use.
 */
public final class AdoptedRuns {
    /** The number of bytes by which each record shrinks. */
    static final int SAVED_BYTES = RunCursor.HEADER_BYTES - RECORD_HEADER_BYTES;

    private AdoptedRuns() {}

    /**
     * Verifies the records of {@code run}, and converts them in place to adjacent entry log records.
     *
     * @param bytes the buffer that holds the run, which is borrowed
     * @param from the index of the first journal record
     * @param to the index for the first converted record, at most {@code from +} {@value #SAVED_BYTES}
     * @return null if the run is intact, or else a description of the damage
     */
    public static @Nullable String convert(EntryRun run, ByteBuf bytes, int from, int to) {
        var records = new RunCursor(
                bytes.nioBuffer(from, run.blockLength()).slice(), Objects.requireNonNull(run.journalMask()));
        int at = to;
        long entryId = -1;
        for (int i = 0; i < run.ids().count(); i++) {
            if (!records.next() || records.ledgerId() != run.ledgerId()) {
                return damage(run, "fails its checksum");
            }
            entryId = records.entryId();
            int length = records.entryLength();
            int source = from + records.entryIndex();
            EntryLogFormat.putEntryHeader(bytes, at, run.ledgerId(), entryId, length);
            at += RECORD_HEADER_BYTES;
            if (at != source) {
                bytes.setBytes(at, bytes, source, length);
            }
            at += length;
        }
        return entryId == run.ids().last() ? null : damage(run, "holds other entries than the index lists");
    }

    private static String damage(EntryRun run, String problem) {
        return "the run at offset %d of entry-log file %d %s".formatted(run.blockOffset(), run.file(), problem);
    }
}
