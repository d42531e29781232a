package io.daybook.namespace.client;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.MetadataCache.View;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.namespace.metadata.StreamDirectory;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamReader;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.metadata.NameWithdrawal;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.reader.StreamCache;
import io.daybook.stream.reader.StreamCache.Snapshot;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The {@link MetadataCache} of a {@link StoredNamespace}.
 *
 * <p>Thread safety: thread-safe.
 */
final class StoredMetadataCache implements MetadataCache, AutoCloseable {
    /** The cached streams that have no reader use at most the maximum heap size divided by this number. */
    private static final int HEAP_DIVISOR = 16;

    private final Namespace namespace;
    private final NamespaceComponents components;
    private final NamespaceLifecycle lifecycle;
    private final NamespaceEvents events;
    private final StreamCache reads;
    private final FiguresIndex figures;

    StoredMetadataCache(Namespace namespace, NamespaceComponents components, NamespaceLifecycle lifecycle) {
        this.namespace = namespace;
        this.components = components;
        this.lifecycle = lifecycle;
        this.events = components.events().get();
        this.reads = new StreamCache(
                components.readers(),
                components.streams(),
                components.ledgers(),
                components.writers()::ownedMetadata,
                components.writers().ownerLease(),
                Runtime.getRuntime().maxMemory() / HEAP_DIVISOR,
                components.loops());
        this.figures = new FiguresIndex(namespace, this, events, components.loop());
    }

    @Override
    public CompletableFuture<View> view(String name, long id) {
        StreamId known = id != 0 ? new StreamId(id) : lastId(name);
        if (known == null) {
            return lookUp(name, id);
        }
        return snapshot(known)
                .<@Nullable View>thenApply(
                        snapshot -> snapshot.tail().metadata().name().equals(name) && !SystemStreams.isSystemName(name)
                                ? new SnapshotView(handle(name, known), snapshot, this)
                                : null)
                .exceptionallyCompose(
                        Futures.on(StreamException.Deleted.class, deleted -> CompletableFuture.completedFuture(null)))
                .thenCompose(view -> view != null ? CompletableFuture.completedFuture(view) : lookUp(name, id));
    }

    @Override
    public CompletableFuture<StreamId> recentId(String name) {
        int index = components.loops().indexOf(name.hashCode());
        return lifecycle.callOn(components.loops().all().get(index), () -> {
            StreamName valid = new StreamName(name);
            return components.directories().get(index).findStale(valid).thenApply(id -> {
                if (id == null) {
                    throw StreamDirectory.notFound(valid);
                }
                return id;
            });
        });
    }

    private @Nullable StreamId lastId(String name) {
        StreamId written = components.writers().boundStream(name);
        return written != null ? written : reads.lastId(name);
    }

    private CompletableFuture<View> lookUp(String name, long id) {
        return namespace.open(name).thenCompose(found -> {
            if (id != 0 && id != found.id().value()) {
                throw StreamDirectory.replaced(name);
            }
            return snapshot(found.id())
                    .thenApply(snapshot -> new SnapshotView(handle(name, found.id()), snapshot, this));
        });
    }

    private CompletableFuture<Snapshot> snapshot(StreamId id) {
        return lifecycle.callOn(components.loops().of(id.value()), () -> reads.snapshot(id));
    }

    @Override
    public LogStream stream(String name, StreamId id) {
        return handle(name, id);
    }

    @Override
    public CompletableFuture<StreamInfo> describeConfirmed(StreamId id) {
        return snapshot(id).thenApply(snapshot -> {
            StreamAccess.check(snapshot.tail().metadata(), Operation.USE_BY_NAME);
            return NamedStream.info(snapshot.tail());
        });
    }

    @Override
    public long acknowledgedTail(StreamId id) {
        return components.writers().committedTail(id);
    }

    private NamedStream handle(String name, StreamId id) {
        return new NamedStream(components, lifecycle, name, id, OptionalLong.empty(), reads);
    }

    private record SnapshotView(NamedStream stream, Snapshot snapshot, StoredMetadataCache cache) implements View {
        @Override
        public CompletableFuture<View> latest() {
            return cache.snapshot(stream.id()).thenApply(next -> new SnapshotView(stream, next, cache));
        }

        @Override
        public boolean mayHaveHoles() {
            return CompactionState.mayHaveHoles(snapshot.tail().metadata());
        }

        @Override
        public boolean isEvicted(long offset) {
            return ArchiveState.evictedAt(snapshot.tail().metadata(), offset) != null;
        }

        @Override
        public void checkNameConfirmed() {
            StreamAccess.check(snapshot.tail().metadata(), Operation.USE_BY_NAME);
        }

        @Override
        public long tail() {
            return snapshot.tail().offset();
        }

        @Override
        public CompletableFuture<StreamReader> openReader(StartPosition start, ReaderOptions options) {
            return stream.openReader(snapshot, start, options);
        }
    }

    @Override
    public CompletableFuture<Optional<StreamOwner>> owner(String name, StreamId id) {
        return lifecycle.call(() -> components
                .streams()
                .read(id, components.loop())
                .thenApply(found -> found != null && NameWithdrawal.keepsName(found.value(), name)
                        ? Optional.ofNullable(found.value().owner())
                        : Optional.<StreamOwner>empty()));
    }

    @Override
    public CompletableFuture<Map<StreamId, String>> streamsBeingRead(Predicate<Optional<StreamOwner>> owners) {
        return lifecycle.call(() -> reads.beingRead(owners));
    }

    @Override
    public CompletableFuture<Void> recoverIfOwnerless(StreamId stream) {
        return lifecycle.call(() -> components.writers().recoverIfOwnerless(stream));
    }

    @Override
    public CompletableFuture<List<String>> names() {
        return lifecycle.call(figures::names);
    }

    @Override
    public CompletableFuture<MetadataCache.Figures> figures(String name) {
        return lifecycle.call(() -> figures.figures(name));
    }

    @Override
    public CompletableFuture<Void> markActive(List<String> names) {
        return lifecycle.call(() -> figures.markActive(names));
    }

    @Override
    public boolean reportsAllChanges() {
        return events.isComplete();
    }

    @Override
    public boolean areEventsInterrupted() {
        return events.isInterrupted();
    }

    @Override
    public Duration sessionTimeout() {
        return events.sessionTimeout(ClientConfig.DEFAULT.sessionTimeout());
    }

    @Override
    public CompletableFuture<StreamEpochs.Survey> surveyEpochs(List<StreamId> streams, Duration missed) {
        return components
                .ledgers()
                .surveyEpochs(streams.stream().map(StreamId::value).toList(), missed);
    }

    @Override
    public CompletableFuture<Void> awaitEvents() {
        return lifecycle.call(() -> components
                .streams()
                .awaitEvents(Duration.ZERO, components.loop())
                .thenRun(() -> {}));
    }

    @Override
    public ProcessRegistry.Subscription subscribe(Listener listener) {
        return events.subscribe(listener);
    }

    @Override
    public void close() {
        Async.on(components.loop(), figures::close);
        reads.close();
        events.close();
    }
}
