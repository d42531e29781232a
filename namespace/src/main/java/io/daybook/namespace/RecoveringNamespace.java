package io.daybook.namespace;

import io.daybook.base.metrics.Metrics;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.memory.ClientMemory;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/**
 * The namespace behind {@link Daybook#connect} and {@link Daybook#connectAsync}. It wraps a direct or proxy client, so
 * that every writer is a {@link RecoveringWriter}, and so that closing starts the pending auto-commits. Thread-safe.
 */
final class RecoveringNamespace implements Namespace {
    private final Namespace delegate;
    private final ClientMemory memory;
    private final Set<Committer> committers = ConcurrentHashMap.newKeySet();

    RecoveringNamespace(Namespace delegate) {
        this.delegate = delegate;
        this.memory = delegate.memory();
    }

    @Override
    public CompletableFuture<LogStream> create(String name, StreamConfig config) {
        return wrap(delegate.create(name, config));
    }

    @Override
    public CompletableFuture<LogStream> create(String name) {
        return wrap(delegate.create(name));
    }

    @Override
    public CompletableFuture<StreamConfig> defaults() {
        return delegate.defaults();
    }

    @Override
    public CompletableFuture<Void> setDefaults(StreamConfig next) {
        return delegate.setDefaults(next);
    }

    @Override
    public CompletableFuture<LogStream> open(String name) {
        return wrap(delegate.open(name));
    }

    @Override
    public CompletableFuture<LogStream> find(StreamId id) {
        return wrap(delegate.find(id));
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix) {
        return delegate.list(prefix);
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix, String after, int most) {
        return delegate.list(prefix, after, most);
    }

    @Override
    public SystemStreams systemStreams() {
        return delegate.systemStreams();
    }

    @Override
    public CompletableFuture<Boolean> reachesBookies() {
        return delegate.reachesBookies();
    }

    @Override
    public CompletableFuture<Boolean> canOpenSegment(StreamId stream) {
        return delegate.canOpenSegment(stream);
    }

    @Override
    public void setCutOff(boolean cutOff) {
        delegate.setCutOff(cutOff);
    }

    @Override
    public ProcessRegistry registry() {
        return delegate.registry();
    }

    @Override
    public CompletableFuture<List<String>> processes() {
        return delegate.processes();
    }

    @Override
    public CompletableFuture<StreamInfo> describe(String name) {
        return delegate.describe(name);
    }

    @Override
    public CompletableFuture<StreamInfo> delete(String name) {
        return delegate.delete(name);
    }

    @Override
    public CompletableFuture<Void> rename(String name, String next) {
        return delegate.rename(name, next);
    }

    @Override
    public CompletableFuture<StreamInfo> configure(String name, UnaryOperator<StreamConfig> change) {
        return delegate.configure(name, change);
    }

    @Override
    public CompletableFuture<StreamInfo> truncate(String name, StartPosition before) {
        return delegate.truncate(name, before);
    }

    @Override
    public CompletableFuture<StreamInfo> seal(String name, WriterOptions options) {
        return delegate.seal(name, options);
    }

    @Override
    public CompletableFuture<StreamInfo> forceClose(String name, long sequence) {
        return delegate.forceClose(name, sequence);
    }

    @Override
    public CompletableFuture<StreamInfo> acceptLoss(String name, long sequence) {
        return delegate.acceptLoss(name, sequence);
    }

    @Override
    public CompletableFuture<StreamInfo> acceptLosses(String name) {
        return delegate.acceptLosses(name);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(String name) {
        return openWriter(name, Waiting.WAIT_FOR_OWNER);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(String name, WriterOptions options) {
        Objects.requireNonNull(options, "the writer options must not be null");
        return Waiting.compose(open(name), stream -> stream.openWriter(options), StreamWriter::close);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start) {
        return delegate.openReader(name, start);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start, ReaderOptions options) {
        return delegate.openReader(name, start, options);
    }

    @Override
    public CompletableFuture<CursorReader> openReader(String name, String cursor, ConsumerOptions options) {
        return Waiting.map(CursorReader.open(open(name), cursor, options), this::track, CursorReader::close);
    }

    @Override
    public CompletableFuture<StreamCursor> openCursor(String name, String cursor, CursorOptions options) {
        return delegate.openCursor(name, cursor, options);
    }

    @Override
    public CompletableFuture<List<CursorInfo>> cursors(String name) {
        return delegate.cursors(name);
    }

    @Override
    public CompletableFuture<Boolean> deleteCursor(String name, String cursor) {
        return delegate.deleteCursor(name, cursor);
    }

    @Override
    public AutoCloseable watch(Runnable changed) {
        return delegate.watch(changed);
    }

    @Override
    public ClientMemory memory() {
        return memory;
    }

    @Override
    public MetadataCache cache() {
        return delegate.cache();
    }

    @Override
    public Metrics metrics() {
        return delegate.metrics();
    }

    @Override
    public LogStream stream(String name, StreamId id, OptionalLong nameVersion) {
        return new RecoveringStream(delegate.stream(name, id, nameVersion), memory);
    }

    @Override
    public CompletableFuture<LogStream> createAtVersion(String name, StreamConfig config, OptionalLong nameVersion) {
        return wrap(delegate.createAtVersion(name, config, nameVersion));
    }

    @Override
    public Elections elections() {
        return delegate.elections();
    }

    @Override
    public Topics topics() {
        return delegate.topics();
    }

    @Override
    public void close() {
        committers.forEach(Committer::prepareClose);
        delegate.close();
    }

    private CompletableFuture<LogStream> wrap(CompletableFuture<LogStream> stream) {
        return Waiting.map(stream, found -> new RecoveringStream(found, memory), unused -> {});
    }

    private CursorReader track(CursorReader reader) {
        committers.add(reader.committer());
        reader.cursor().closed().whenComplete((released, failure) -> committers.remove(reader.committer()));
        return reader;
    }
}
