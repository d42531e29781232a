package io.daybook.namespace.retention;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamId;
import java.util.List;
import java.util.function.Supplier;

/**
 * The durable set of truncated streams whose space has not been freed yet. The janitor serves it independently of its
 * rounds. The rounds still find a stream that is missing from it.
 *
 * <p>Thread safety: belongs to one loop.
 */
final class TruncationQueue {
    private static final byte[] EMPTY = {};

    private final MetaStore store;
    private final String directory;
    private final Loop loop;

    TruncationQueue(MetaStore store, NamespaceLayout layout, Loop loop) {
        this.store = store;
        this.directory = layout.truncated();
        this.loop = loop;
    }

    /** Adds a stream after its truncation. If it is queued already, its version changes, so that it stays queued. */
    Promise<Void> add(StreamId stream) {
        return store.cas(path(stream), EMPTY, MetaStore.ANY_VERSION, loop)
                .thenAccept(version -> {})
                .recoverWith(
                        MetaException.class,
                        failure -> failure.kind() == Kind.NO_NODE ? create(stream) : loop.failed(failure));
    }

    private Promise<Void> create(StreamId stream) {
        return store.ensure(directory, loop)
                .thenCompose(done -> store.create(path(stream), EMPTY, Mode.PERSISTENT, loop))
                .thenAccept(path -> {})
                .recoverWith(
                        MetaException.class,
                        failure -> failure.kind() == Kind.NODE_EXISTS ? add(stream) : loop.failed(failure));
    }

    /** Lists the node names of the queued streams, which are their ids. */
    Promise<List<String>> list() {
        return store.children(directory, loop).thenApply(names -> names == null ? List.of() : names);
    }

    /** Runs {@code work}, and removes the stream if that completes with true and the stream was not added again. */
    Promise<Void> serve(StreamId stream, Supplier<Promise<Boolean>> work) {
        return store.get(path(stream), loop)
                .thenCompose(node -> work.get()
                        .thenCompose(finished ->
                                finished && node != null ? remove(stream, node.version()) : loop.completed(null)));
    }

    private Promise<Void> remove(StreamId stream, int version) {
        return store.delete(path(stream), version, loop)
                .recoverWith(
                        MetaException.class,
                        failure -> failure.kind() == Kind.BAD_VERSION || failure.kind() == Kind.NO_NODE
                                ? loop.completed(null)
                                : loop.failed(failure));
    }

    private String path(StreamId stream) {
        return directory + "/" + stream;
    }
}
