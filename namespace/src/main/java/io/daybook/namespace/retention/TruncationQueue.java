package io.daybook.namespace.retention;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.List;
import java.util.function.Supplier;

/**
 * The durable set of truncated streams whose space has not been freed yet, with one node per stream. The janitor
 * processes the queue independently of its sweeps over all streams.
 *
 * <p>Older clients truncate without queueing, and older janitors ignore the queue. The regular maintenance of the
 * streams frees the space in both cases.
 *
 * <p>Thread safety: confined to one loop.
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

    /**
     * Writes the metadata of a truncated stream and queues the stream in one transaction, so that a crash cannot
     * separate the two. The transaction raises the version of the queue entry. A janitor that has not seen this
     * truncation can then no longer remove the entry.
     *
     * <p>The entry is created before the transaction, together with the queue if the namespace has none yet. An entry
     * without a truncation is harmless. If the janitor removes the entry before the transaction, the transaction fails
     * with NO_NODE and must be retried.
     */
    Promise<Versioned<StreamMetadata>> writeAndEnqueue(StreamNodes streams, StreamMetadata next, int expectedVersion) {
        List<Op> enqueue = List.of(new Op.Set(path(next.id()), EMPTY, MetaStore.ANY_VERSION));
        return store.ensure(path(next.id()), loop)
                .thenCompose(created -> streams.replace(next, expectedVersion, enqueue, loop));
    }

    /** Lists the node names of the queued streams, which are their ids. */
    Promise<List<String>> list() {
        return store.childrenOrEmpty(directory, loop);
    }

    /**
     * Runs {@code work} for a queued stream. Removes the entry if {@code work} completes with true and the stream has
     * not been truncated again meanwhile.
     */
    Promise<Void> process(StreamId stream, Supplier<Promise<Boolean>> work) {
        return store.get(path(stream), loop)
                .thenCompose(node -> work.get()
                        .thenCompose(finished ->
                                finished && node != null ? remove(stream, node.version()) : loop.completed(null)));
    }

    private Promise<Void> remove(StreamId stream, int version) {
        return store.delete(path(stream), version, loop)
                .recoverIf(
                        failure -> Kind.BAD_VERSION.matches(failure) || Kind.NO_NODE.matches(failure),
                        changed -> loop.completed(null));
    }

    private String path(StreamId stream) {
        return directory + "/" + stream;
    }
}
