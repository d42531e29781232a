package io.daybook.bookie;

import io.daybook.base.seam.FileRanges;
import io.daybook.ledger.protocol.RunLayout;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive entries of one ledger, as they are on disk. It owns either {@code bytes} or {@code file}, and the other is
 * null. Neither contains data of another ledger.
 *
 * @param count the number of entries that the receiver may use
 */
public record UnverifiedRecords(
        int count,
        RunLayout layout,
        @Nullable ByteBuf bytes,
        @Nullable FileRanges file) {

    public void release() {
        if (bytes != null) {
            bytes.release();
        }
        if (file != null) {
            file.release();
        }
    }

    /**
     * The parameters of a read.
     *
     * @param bytesMax the size limit, which only a single entry may exceed
     * @param entryBytesMax the size limit for a single entry
     * @param asFile whether the connection can send ranges of a file
     */
    public record Query(long ledgerId, long first, int countMax, long bytesMax, long entryBytesMax, boolean asFile) {}
}
