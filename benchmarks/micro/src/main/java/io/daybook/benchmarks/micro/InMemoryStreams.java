package io.daybook.benchmarks.micro;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.Ownership;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataStore;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An in-memory store of stream metadata, in which the current process owns every stream. Not thread-safe. */
final class InMemoryStreams implements StreamMetadataStore, Ownership {
    private final Map<StreamId, Versioned<StreamMetadata>> metadata = new HashMap<>();

    /** Creates an empty stream. */
    StreamId create(long number, StreamConfig config) {
        StreamId id = new StreamId(number);
        metadata.put(id, new Versioned<>(StreamMetadata.created(id, "s" + number, config, 0), 0));
        return id;
    }

    @Override
    public Promise<@Nullable Versioned<StreamMetadata>> read(StreamId stream, Loop loop) {
        return completed(loop, metadata.get(stream));
    }

    @Override
    public Promise<@Nullable Versioned<StreamMetadata>> readLinearizable(StreamId stream, Loop loop) {
        return read(stream, loop);
    }

    @Override
    public Promise<Versioned<StreamMetadata>> replace(StreamMetadata next, int expectedVersion, Loop loop) {
        Versioned<StreamMetadata> now = new Versioned<>(next, expectedVersion + 1);
        metadata.put(next.id(), now);
        return completed(loop, now);
    }

    @Override
    public MetaStore.Watch watch(StreamId stream, Runnable changed, Loop loop) {
        return () -> {};
    }

    @Override
    public String instanceId() {
        return "0".repeat(32);
    }

    @Override
    public String address() {
        return "here";
    }

    @Override
    public String namespace() {
        return "/held";
    }

    @Override
    public Promise<Boolean> isLive(StreamOwner owner, StreamId stream, Loop loop) {
        return completed(loop, true);
    }

    @Override
    public MetaStore.Watch watch(StreamOwner owner, Runnable changed, Loop loop) {
        return () -> {};
    }

    private static <T> Promise<T> completed(Loop loop, @Nullable T value) {
        Promise<T> promise = loop.promise();
        promise.complete(value);
        return promise;
    }
}
