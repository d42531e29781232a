package io.daybook.replica;

import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.TxidMode;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One of the two streams of a replica, with a configuration under which it loses no record by itself. */
record ReplicaStream(LogStream stream, StreamConfig config) {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaStream.class);
    private static final String REASON_TO_KEEP = "it stores the state of a replica";

    /** Opens a log. A missing one is not created while the snapshots of an earlier log remain. */
    static CompletableFuture<ReplicaStream> ofLog(Namespace namespace, String name) {
        return open(
                namespace,
                name,
                () -> ifMissing(
                        namespace
                                .describe(snapshotsOf(name))
                                .thenCompose(info -> info.tail() == info.head()
                                        ? create(namespace, name)
                                        // Another replica may just have created the log, and taken a snapshot.
                                        : ifMissing(
                                                namespace.open(name),
                                                () -> CompletableFuture.failedFuture(
                                                        SnapshotStream.ofAnotherLog(info.name())))),
                        () -> create(namespace, name)));
    }

    static CompletableFuture<ReplicaStream> ofSnapshots(Namespace namespace, String log) {
        return open(namespace, snapshotsOf(log), () -> create(namespace, snapshotsOf(log)));
    }

    private static String snapshotsOf(String log) {
        return log + "/snapshots";
    }

    private static CompletableFuture<LogStream> create(Namespace namespace, String name) {
        return namespace
                .createIfMissing(name, defaults -> keptIfPossible(suitable(defaults)))
                .thenCompose(created -> namespace.open(name));
    }

    private static <T> CompletableFuture<T> ifMissing(
            CompletableFuture<T> lookup, Supplier<CompletableFuture<T>> fallback) {
        return lookup.exceptionallyCompose(failure -> Replica.unwrap(failure) instanceof StreamException.NotFound
                ? fallback.get()
                : CompletableFuture.failedFuture(failure));
    }

    /** Creates the stream only if opening it fails, so that a replica needs no permission to create streams. */
    private static CompletableFuture<ReplicaStream> open(
            Namespace namespace, String name, Supplier<CompletableFuture<LogStream>> create) {
        return ifMissing(namespace.open(name), create)
                .thenCompose(stream -> stream.describe()
                        .thenApply(
                                info -> new ReplicaStream(stream, checked(info).config())))
                .thenCompose(ReplicaStream::protect);
    }

    /** Returns {@code info}, or throws Invalid if the stream is unsuitable for a replica. */
    static StreamInfo checked(StreamInfo info) {
        StreamConfig config = info.config();
        if (!config.equals(suitable(config)) || config.compaction().enabled()) {
            throw new StreamException.Invalid(
                    "a replica cannot use stream %s, which has a retention, is compacted, or requires txids or fencing tokens; change its configuration, or use another name"
                            .formatted(info.name()));
        }
        return info;
    }

    /**
     * Protects the stream against a later retention or compaction. The replica also runs without that, because it needs
     * no permission to configure streams, and the properties may have no space left.
     */
    private CompletableFuture<ReplicaStream> protect() {
        if (config.properties().containsKey(StreamConfig.KEEP_PROPERTY)) {
            return CompletableFuture.completedFuture(this);
        }
        return stream.configure(ReplicaStream::kept).handle((info, failure) -> {
            if (failure == null) {
                return new ReplicaStream(stream, checked(info).config());
            }
            LOG.warn(
                    "cannot set the property {}, which protects stream {} against a retention: {}",
                    StreamConfig.KEEP_PROPERTY,
                    stream.name(),
                    Replica.unwrap(failure).getMessage());
            return this;
        });
    }

    private static StreamConfig kept(StreamConfig config) {
        return config.withProperty(StreamConfig.KEEP_PROPERTY, REASON_TO_KEEP);
    }

    private static StreamConfig keptIfPossible(StreamConfig config) {
        try {
            return kept(config);
        } catch (IllegalArgumentException noSpace) {
            // protect() tries again, and logs the reason.
            return config;
        }
    }

    private static StreamConfig suitable(StreamConfig config) {
        return config.withRetention(Retention.FOREVER)
                .withTxidMode(TxidMode.TIMESTAMP)
                .withFenceRequired(false);
    }
}
