package io.daybook.stream.record;

import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;

/**
 * The body of a data batch, with the header fields that describe it. The content is not validated;
 * {@link EncodedRecords#checked} does that.
 *
 * @param codec the compression of {@code bytes}
 * @param bytes the body in its stored form; the array is not copied
 * @param crc the CRC32C of {@code bytes}
 * @param count the number of records
 * @param plainLength the size of the body after decompression
 * @param firstTxid the transaction id of the first record, or {@link LogRecord#NO_TXID} if the records have none
 * @param lastTxid the transaction id of the last record, or {@link LogRecord#NO_TXID}
 */
public record EncodedBody(
        Codec codec, byte[] bytes, int crc, int count, int plainLength, long firstTxid, long lastTxid) {

    /** Returns whether the records have transaction ids. */
    public boolean hasTxids() {
        return firstTxid != LogRecord.NO_TXID;
    }
}
