package io.daybook.proxy.ends;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.SharedRequests;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Finds the end of a stream without relying on a {@link Watermark}. Each query therefore costs a request to the
 * metadata store, or a barrier write by the owner.
 *
 * <p>Thread safety: thread-safe. The state of each stream is confined to its loop.
 */
final class LatestOffsets {
    private final ProxyComponents components;
    private final MetadataCache metadata;
    private final EndOffsets.Owners owners;
    private final Map<Loop, SharedRequests<StreamId, End>> queries = new LinkedHashMap<>();

    LatestOffsets(ProxyComponents components, EndOffsets.Owners owners) {
        this.components = components;
        this.metadata = components.namespace().cache();
        this.owners = owners;
        for (Loop loop : components.loops().all()) {
            queries.put(
                    loop,
                    new SharedRequests<>(
                            id -> Async.on(
                                    loop,
                                    () -> metadata.describeConfirmed(id)
                                            .thenCompose(info -> confirm(info, () -> metadata.describeConfirmed(id)))),
                            loop));
        }
    }

    CompletableFuture<End> find(StreamId stream) {
        Loop loop = components.loop(stream);
        return Async.on(loop, () -> Objects.requireNonNull(queries.get(loop)).next(stream));
    }

    EndState stateOf(StreamInfo info) {
        return EndState.of(info, components.namespace().registry().instanceId(), components.owned()::isRunning);
    }

    /** Finds the end of a stream. {@code info} must have been read after the client's request arrived. */
    CompletableFuture<End> confirm(StreamInfo info, Supplier<CompletableFuture<StreamInfo>> describe) {
        return stateOf(info) == EndState.ABANDONED
                ? metadata.recoverIfOwnerless(info.id())
                        .thenCompose(recovered -> describe.get())
                        .thenCompose(this::askOwner)
                : askOwner(info);
    }

    private CompletableFuture<End> askOwner(StreamInfo info) {
        if (EndState.hasEnded(info)) {
            return CompletableFuture.completedFuture(new End(info.tail(), true));
        }
        CompletableFuture<End> committed = CompletableFuture.completedFuture(new End(info.tail(), false));
        if (stateOf(info) == EndState.DIRECT_WRITER) {
            return committed;
        }
        return owners.barrier(info)
                .thenApply(offset -> new End(offset, true))
                // A direct writer may have acquired the stream since the description.
                .exceptionallyCompose(failure -> Futures.cause(failure) instanceof StreamException.Owned
                                && Redirects.redirectTarget(failure).isEmpty()
                        ? committed
                        : CompletableFuture.failedFuture(failure));
    }
}
