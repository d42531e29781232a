package io.daybook.namespace.client;

import io.daybook.base.seam.MetaException;
import io.daybook.namespace.SystemStreams;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.Outages;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The system streams of a {@link StoredNamespace}. Thread-safe; the calls run on the main loop. */
record StoredSystemStreams(NamespaceComponents components, NamespaceLifecycle lifecycle) implements SystemStreams {

    @Override
    public CompletableFuture<LogStream> openOrCreate(String name, StreamConfig config) {
        return lifecycle.call(
                () -> components.system().findOrCreate(name, config).thenApply(id -> handle(name, id)));
    }

    @Override
    public CompletableFuture<List<LogStream>> list() {
        return lifecycle.call(() -> components
                .system()
                .list()
                .thenApply(ids -> ids.entrySet().stream()
                        .map(each -> handle(each.getKey(), each.getValue()))
                        .toList()));
    }

    @Override
    public CompletableFuture<Claim> claim(StreamId id) {
        return lifecycle.call(
                () -> components.directory().metadata(id).thenApply(found -> new Claim(found.epoch(), found.owner())));
    }

    @Override
    public CompletableFuture<Boolean> isLive(StreamOwner owner, StreamId id) {
        return lifecycle.call(() -> components
                .instances()
                .isLive(owner, id, components.loop())
                .recover(
                        MetaException.class,
                        Outages.unavailable(
                                StreamException.Outcome.NOT_APPLIED, "cannot read the registration of " + owner)));
    }

    @Override
    public Runnable watchConnection(Consumer<Boolean> connected) {
        return components.system().watchConnection(connected)::close;
    }

    @Override
    public Runnable watchNames(Runnable changed) {
        return components.system().watchNames(changed)::close;
    }

    @Override
    public Runnable watchMetadata(StreamId id, Runnable changed) {
        return components.system().watchMetadata(id, changed)::close;
    }

    @Override
    public Runnable watchOwner(StreamOwner owner, Runnable changed) {
        return components.instances().watch(owner, changed, components.loop())::close;
    }

    private LogStream handle(String name, StreamId id) {
        return new NamedStream(components, lifecycle, name, id, OptionalLong.empty(), null);
    }
}
