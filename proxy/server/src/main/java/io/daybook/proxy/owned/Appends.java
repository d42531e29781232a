package io.daybook.proxy.owned;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.record.EncodedRecords;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The appends of one client to one stream. They are stored in the order of the calls, and none is stored after the
 * first that fails. Safe from any thread.
 */
public interface Appends extends AutoCloseable {

    /** Appends all records or none. */
    CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options);

    /** Ends the session. Appends that were submitted are still stored. */
    @Override
    void close();

    /** Returns the size of records for quotas and memory limits: their content, and one byte for each record. */
    static long bytes(List<LogRecord> records) {
        long content = records instanceof EncodedRecords encoded
                ? encoded.contentBytes()
                : records.stream().mapToLong(LogRecord::contentBytes).sum();
        return records.size() + content;
    }
}
