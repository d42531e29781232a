package io.daybook.proxy.owned;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordParts;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A session in which one client appends to one stream. Appends are stored in the order of the calls, and none is stored
 * after the first one that fails.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public interface Appends extends AutoCloseable {

    /** Appends all records or none, unless they are {@link RecordParts}. */
    CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options);

    /** Ends the session. Appends that have already been submitted are still stored. */
    @Override
    void close();

    /**
     * Returns the size that counts for quotas and memory limits: the content of the records, plus one byte per record.
     */
    static long bytes(List<LogRecord> records) {
        if (records instanceof RecordParts parts) {
            return parts.size() + parts.contentBytes();
        }
        long content = records instanceof EncodedRecords encoded
                ? encoded.contentBytes()
                : records.stream().mapToLong(LogRecord::contentBytes).sum();
        return records.size() + content;
    }

    /** Returns whether any record has a transaction id, without decoding the records. */
    static boolean hasTxids(List<LogRecord> records) {
        return switch (records) {
            case RecordParts _ -> false;
            case EncodedRecords encoded -> encoded.hasTxids();
            default -> records.stream().anyMatch(record -> record.txid() != LogRecord.NO_TXID);
        };
    }
}
