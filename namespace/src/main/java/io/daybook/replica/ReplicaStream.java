package io.daybook.replica;

import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.TxidMode;
import java.util.concurrent.CompletableFuture;

/** One of the two streams of a replica, with a configuration under which it loses no record by itself. */
record ReplicaStream(LogStream stream, StreamConfig config) {

    /** Opens the stream, and creates it only if that fails, so that a replica needs no permission to create streams. */
    static CompletableFuture<ReplicaStream> of(Namespace namespace, String name) {
        return namespace
                .open(name)
                .exceptionallyCompose(failure -> Replica.unwrap(failure) instanceof StreamException.NotFound
                        ? namespace
                                .createIfMissing(name, ReplicaStream::suitable)
                                .thenCompose(created -> namespace.open(name))
                        : CompletableFuture.failedFuture(failure))
                .thenCompose(stream -> stream.describe().thenApply(info -> {
                    StreamConfig config = info.config();
                    if (!config.equals(suitable(config)) || config.compaction().enabled()) {
                        throw new StreamException.Invalid(
                                "a replica cannot use stream %s, which has a retention, is compacted, or requires txids or fencing tokens; change its configuration, or use another name"
                                        .formatted(name));
                    }
                    return new ReplicaStream(stream, config);
                }));
    }

    private static StreamConfig suitable(StreamConfig config) {
        return config.withRetention(Retention.FOREVER)
                .withTxidMode(TxidMode.TIMESTAMP)
                .withFenceRequired(false);
    }
}
