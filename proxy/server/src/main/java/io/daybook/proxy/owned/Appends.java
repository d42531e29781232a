package io.daybook.proxy.owned;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Appends of one caller to one stream, in the order in which they are handed in. Behind the first that fails none is stored. Safe from any thread. */
public interface Appends extends AutoCloseable {

    CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options);

    /** Nothing will be handed in any more; what was is stored. */
    @Override
    void close();
}
