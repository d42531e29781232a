package io.daybook.namespace.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the streams whose replication needs more bookies than the cluster has, so that health checks need not read
 * all streams. A client adds such a stream when it creates it or fails to write to it. An entry is only a hint, and is
 * checked when it is read.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop.
 */
public final class UnplaceableStreams {
    private static final Logger LOG = LoggerFactory.getLogger(UnplaceableStreams.class);
    private static final int CHECKED_MAX = 20;

    private final MetaStore store;
    private final NamespaceLayout layout;

    public UnplaceableStreams(MetaStore store, NamespaceLayout layout) {
        this.store = store;
        this.layout = layout;
    }

    /** Records a stream. A failure is only logged, because the next failed append records the stream again. */
    public Promise<Void> add(StreamId stream, Loop loop) {
        return ignoringFailure(store.ensure(layout.unplaceable() + "/" + stream, loop), stream.toString());
    }

    /** Checks up to {@link #CHECKED_MAX} entries. Returns the streams that are still unplaceable; removes the rest. */
    public Promise<List<StreamMetadata>> read(int bookies, Loop loop) {
        return store.childrenOrEmpty(layout.unplaceable(), loop)
                .thenCompose(ids -> Async.map(
                        loop,
                        ids.stream().sorted().limit(CHECKED_MAX).toList(),
                        CHECKED_MAX,
                        id -> check(id, bookies, loop)))
                .thenApply(found -> found.stream().flatMap(Optional::stream).toList());
    }

    private Promise<Optional<StreamMetadata>> check(String id, int bookies, Loop loop) {
        return new StreamNodes(store, layout)
                .readLinearizable(StreamId.parse(id), loop)
                .thenCompose(found -> {
                    if (found != null
                            && found.value().state() == StreamMetadata.LifeState.ACTIVE
                            && found.value().config().replication().ensemble() > bookies) {
                        return loop.completed(Optional.of(found.value()));
                    }
                    return ignoringFailure(
                                    store.delete(layout.unplaceable() + "/" + id, MetaStore.ANY_VERSION, loop), id)
                            .thenApply(deleted -> Optional.empty());
                });
    }

    private static Promise<Void> ignoringFailure(Promise<Void> change, String id) {
        return change.recover(MetaException.class, failure -> {
            LOG.debug("stream={} the list of unplaceable streams was not updated: {}", id, failure.getMessage());
            return null;
        });
    }
}
