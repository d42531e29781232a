package io.daybook.namespace.client;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.Elections;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.ResolvingNamespace;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.Topics;
import io.daybook.namespace.metadata.StreamDirectory;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.MissingStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.memory.ClientMemory;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Namespace} of a client that talks directly to the metadata store and the bookies. An operation on one
 * stream resolves the name once, and is then executed by a {@link NamedStream}.
 *
 * <p>Thread safety: all methods may be called from any thread, and run on the main loop. The exception is
 * {@link #open}, which a proxy calls for every stream that it does not know: it runs on the loop that the name
 * hashes to.
 */
final class StoredNamespace extends ResolvingNamespace {
    private static final Duration PROMPT_READ_TIMEOUT = Duration.ofSeconds(2);

    private final NamespaceComponents components;
    private final StreamDirectory directory;
    private final NamespaceLifecycle lifecycle;

    // Guarded by this.
    private @Nullable StoredMetadataCache cache;

    /** @param closeAfter the resources to close after the namespace, in this order */
    StoredNamespace(NamespaceComponents components, List<Runnable> closeAfter) {
        this.components = components;
        this.directory = components.directory();
        this.lifecycle = new NamespaceLifecycle(
                components,
                Stream.concat(Stream.<Runnable>of(this::closeCache), closeAfter.stream())
                        .toList());
    }

    @Override
    public synchronized MetadataCache cache() {
        if (cache == null) {
            cache = new StoredMetadataCache(this, components, lifecycle);
        }
        return cache;
    }

    private synchronized void closeCache() {
        if (cache != null) {
            cache.close();
        }
    }

    @Override
    public ClientMemory memory() {
        return components.readers().memory();
    }

    @Override
    public Metrics metrics() {
        return components.ledgers().metrics();
    }

    @Override
    public CompletableFuture<LogStream> create(String name, StreamConfig config) {
        return createAtVersion(name, config, OptionalLong.empty());
    }

    @Override
    public CompletableFuture<LogStream> create(String name) {
        Objects.requireNonNull(name, "the stream name must not be null");
        return lifecycle.call(() -> defaults().thenCompose(config -> create(name, config)));
    }

    @Override
    public CompletableFuture<LogStream> createAtVersion(String name, StreamConfig config, OptionalLong nameVersion) {
        Objects.requireNonNull(name, "the stream name must not be null");
        Objects.requireNonNull(config, "config must not be null; use StreamConfig.DEFAULT");
        return lifecycle.call(() -> directory
                .create(new StreamName(name), config, nameVersion)
                .thenApply(id -> handle(name, id))
                .thenCompose(stream -> stream.reportIfUnplaceable(config).thenApply(reported -> stream)));
    }

    @Override
    public LogStream stream(String name, StreamId id, OptionalLong nameVersion) {
        return new NamedStream(components, lifecycle, name, id, nameVersion, null);
    }

    @Override
    public Elections elections() {
        return new StoredElections(components, lifecycle);
    }

    @Override
    public Topics topics() {
        return new StoredTopics(components, lifecycle);
    }

    @Override
    public CompletableFuture<LogStream> open(String name) {
        Objects.requireNonNull(name, "the stream name must not be null");
        int index = components.loops().indexOf(name.hashCode());
        return lifecycle.callOn(
                components.loops().all().get(index),
                () -> resolve(components.directories().get(index), new StreamName(name)));
    }

    @Override
    public CompletableFuture<LogStream> find(StreamId id) {
        Objects.requireNonNull(id, "id must not be null");
        return lifecycle.call(() -> directory.metadata(id).thenApply(found -> {
            if (SystemStreams.isSystemName(found.name())) {
                throw new StreamException.NotFound(
                        "stream %s is a system stream, which clients cannot use".formatted(id));
            }
            return handle(found.name(), id);
        }));
    }

    @Override
    public SystemStreams systemStreams() {
        return new StoredSystemStreams(components, lifecycle);
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix) {
        return list(prefix, "", Integer.MAX_VALUE);
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix, String after, int limit) {
        Objects.requireNonNull(prefix, "prefix must not be null; the empty string lists all streams");
        Objects.requireNonNull(after, "after must not be null; the empty string starts at the first name");
        if (limit < 1) {
            return CompletableFuture.failedFuture(
                    new StreamException.Invalid("the page size must be at least 1, but is %d".formatted(limit)));
        }
        return lifecycle.call(() -> components.names().page(prefix, after, limit));
    }

    @Override
    public AutoCloseable watch(Runnable changed) {
        Objects.requireNonNull(changed, "the listener must not be null");
        return new NamesListener(components.names(), changed, components.loop());
    }

    @Override
    public CompletableFuture<Boolean> reachesBookies() {
        return components.ledgers().reachesBookies();
    }

    @Override
    public CompletableFuture<Boolean> canOpenSegment(StreamId stream) {
        return lifecycle.call(() -> Async.withTimeout(
                        components.loops().of(0),
                        PROMPT_READ_TIMEOUT,
                        "reading stream " + stream,
                        directory.metadata(stream))
                .recover(TimeoutException.class, late -> {
                    throw new StreamException.Unavailable(
                            StreamException.Outcome.NOT_APPLIED, String.valueOf(late.getMessage()), late);
                })
                .thenCompose(
                        found -> components.ledgers().canCreate(found.config().replication())));
    }

    @Override
    public void setCutOff(boolean cutOff) {
        components.writers().setCutOff(cutOff);
    }

    @Override
    public ProcessRegistry registry() {
        return components.instances();
    }

    @Override
    public CompletableFuture<List<String>> processes() {
        return lifecycle.call(components.instances()::addresses);
    }

    @Override
    public CompletableFuture<StreamConfig> defaults() {
        return lifecycle.call(directory::defaults);
    }

    @Override
    public CompletableFuture<Void> setDefaults(StreamConfig next) {
        Objects.requireNonNull(next, "the default configuration must not be null");
        return lifecycle.call(() -> directory.setDefaults(next));
    }

    @Override
    public CompletableFuture<StreamInfo> describe(String name) {
        return withStream(name, LogStream::describe);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(String name, WriterOptions options) {
        Objects.requireNonNull(options, "options must not be null; use WriterOptions.DEFAULT");
        Objects.requireNonNull(name, "the stream name must not be null");
        return lifecycle.call(
                call -> resolve(directory, new StreamName(name))
                        .recoverWith(
                                StreamException.NotFound.class,
                                missing -> components.loop().failed(MissingStream.forAppend(missing)))
                        .thenCompose(stream -> stream.newWriter(options)),
                StreamWriter::close);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start) {
        return openReader(name, start, ReaderOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start, ReaderOptions options) {
        Objects.requireNonNull(start, "start must not be null; use a position such as StartPosition.head()");
        Objects.requireNonNull(options, "options must not be null; use ReaderOptions.DEFAULT");
        return withStream(name, (stream, call) -> stream.newReader(start, options), StreamReader::close);
    }

    @Override
    public CompletableFuture<StreamCursor> openCursor(String name, String cursor, CursorOptions options) {
        Objects.requireNonNull(options, "options must not be null; use CursorOptions.DEFAULT");
        return withStream(
                name,
                (stream, call) -> stream.acquireCursor(cursor, options, new CursorAcquisition.Open(), call),
                StreamCursor::close);
    }

    @Override
    public void close() {
        lifecycle.close();
    }

    @Override
    protected <T> CompletableFuture<T> withStream(String name, Function<LogStream, CompletableFuture<T>> operation) {
        return withStream(name, (stream, call) -> operation.apply(stream), unclaimed -> {});
    }

    /**
     * Resolves the name once, and applies {@code operation} to that stream. Fails with NotFound if there is none.
     *
     * @param operation receives the stream, and the future that this method returns
     * @param discard releases the result if the caller has stopped waiting for it
     */
    private <T> CompletableFuture<T> withStream(
            String name,
            BiFunction<NamedStream, CompletableFuture<T>, CompletableFuture<T>> operation,
            Consumer<T> discard) {
        Objects.requireNonNull(name, "the stream name must not be null");
        return lifecycle.call(
                call -> resolve(directory, new StreamName(name)).thenCompose(stream -> operation.apply(stream, call)),
                discard);
    }

    private Promise<NamedStream> resolve(StreamDirectory lookups, StreamName name) {
        return lookups.find(name).thenApply(id -> {
            if (id == null) {
                throw StreamDirectory.notFound(name);
            }
            return handle(name.value(), id);
        });
    }

    private NamedStream handle(String name, StreamId id) {
        return new NamedStream(components, lifecycle, name, id, OptionalLong.empty(), null);
    }
}
