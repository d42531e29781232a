package io.daybook.proxy.client;

import io.daybook.base.config.DataSize;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamConfig;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Gives benchmarks access to the package-private batching of the proxy client. */
public final class WaitingAppendsAccess {
    private final WaitingAppends waiting =
            new WaitingAppends(StreamConfig.DEFAULT, DataSize.kibibytes(256), ProxiedRequest.NONE);

    /** Appends each record separately, serializes the requests, and returns their size. */
    public int send(List<LogRecord> records) {
        for (LogRecord record : records) {
            waiting.add(new WaitingAppends.Append(
                    List.of(record), AppendOptions.DEFAULT, record.contentBytes(), false, new CompletableFuture<>()));
        }
        int bytes = 0;
        while (!waiting.isEmpty()) {
            bytes += waiting.nextBatch(0).message().toByteArray().length;
        }
        return bytes;
    }
}
