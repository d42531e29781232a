package io.daybook.namespace.client;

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
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * A stream that was found by name and is addressed by id.
 *
 * @param nameVersion see {@link Namespace#stream}
 */
record NamedStream(StoredNamespace namespace, String name, StreamId id, OptionalLong nameVersion) implements LogStream {

    NamedStream(StoredNamespace namespace, String name, StreamId id) {
        this(namespace, name, id, OptionalLong.empty());
    }

    @Override
    public CompletableFuture<StreamInfo> describe() {
        return namespace.describe(id);
    }

    @Override
    public CompletableFuture<Long> tail() {
        return namespace.tail(id);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options) {
        return namespace.openWriter(id, options);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start) {
        return openReader(start, ReaderOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start, ReaderOptions options) {
        return namespace.openReader(id, start, options);
    }

    @Override
    public CompletableFuture<StreamCursor> openCursor(String cursor, CursorOptions options) {
        return namespace.openCursor(id, cursor, options, OptionalLong.empty());
    }

    @Override
    public CompletableFuture<StreamCursor> resumeCursor(String cursor, CursorOptions options, long leaseEpoch) {
        return namespace.openCursor(id, cursor, options, OptionalLong.of(leaseEpoch));
    }

    @Override
    public CompletableFuture<List<CursorInfo>> cursors() {
        return namespace.cursors(id);
    }

    @Override
    public CompletableFuture<Boolean> deleteCursor(String cursor) {
        return namespace.deleteCursor(this, cursor);
    }

    @Override
    public CompletableFuture<StreamInfo> delete() {
        return namespace.delete(this);
    }

    @Override
    public CompletableFuture<Void> rename(String next) {
        return namespace.rename(this, next);
    }

    @Override
    public CompletableFuture<StreamInfo> configure(UnaryOperator<StreamConfig> change) {
        return namespace.configure(this, change);
    }

    @Override
    public CompletableFuture<StreamInfo> truncate(StartPosition before) {
        return namespace.truncate(id, before);
    }

    @Override
    public CompletableFuture<Long> truncationOffset(long beforeMillis, OptionalLong callerMillis) {
        return namespace.truncationOffset(id, beforeMillis, callerMillis);
    }

    @Override
    public CompletableFuture<StreamInfo> seal(WriterOptions options) {
        return namespace.seal(id, options);
    }

    @Override
    public CompletableFuture<StreamInfo> forceClose(long sequence) {
        return namespace.forceClose(id, sequence);
    }

    @Override
    public String toString() {
        return "stream '" + name + "' (" + id + ")";
    }
}
