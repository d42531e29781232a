package io.daybook.proxy.kafka.metadata;

import io.daybook.namespace.Namespace;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reads topics from the metadata store, without a cache. Thread-safe. */
final class TopicReader {
    private final Namespace namespace;

    TopicReader(Namespace namespace) {
        this.namespace = namespace;
    }

    /** Reads a topic. Fails with NotFound or Deleted if it does not exist. */
    CompletableFuture<Topic> topic(String name) {
        return namespace
                .describe(name)
                .thenApply(stream -> new Topic(
                        name,
                        Topic.idOf(stream.id()),
                        stream.config(),
                        List.of(new Topic.Partition(
                                0,
                                StreamRef.of(name, stream.id()),
                                stream.owner() == null ? "" : stream.owner().address()))));
    }

    /** Reads the name of a stream. Fails with Deleted if the stream does not exist. */
    CompletableFuture<String> name(StreamId stream) {
        return namespace.find(stream).thenApply(LogStream::name);
    }

    /** Lists the sorted names of the streams that are topics. */
    CompletableFuture<List<String>> names() {
        return namespace
                .list("")
                .thenApply(all -> all.stream().filter(Topic::isValidName).toList());
    }
}
