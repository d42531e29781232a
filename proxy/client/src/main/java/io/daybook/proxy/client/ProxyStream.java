package io.daybook.proxy.client;

import io.daybook.base.exec.Futures;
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
 * A stream behind proxies.
 *
 * @param name the one it was found by
 */
record ProxyStream(ProxyNamespace namespace, String name, StreamCalls calls) implements LogStream {

    @Override
    public StreamId id() {
        return calls.id();
    }

    @Override
    public CompletableFuture<StreamInfo> describe() {
        return namespace.describe(calls);
    }

    @Override
    public CompletableFuture<Long> tail() {
        return Futures.own(describe().thenApply(StreamInfo::tail));
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options) {
        return namespace.openWriter(calls);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start) {
        return openReader(start, ReaderOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start, ReaderOptions options) {
        return namespace.openReader(calls, start, options);
    }

    @Override
    public CompletableFuture<StreamCursor> openCursor(String cursor, CursorOptions options) {
        return namespace.openCursor(calls, cursor, options);
    }

    @Override
    public CompletableFuture<List<CursorInfo>> cursors() {
        return namespace.call(calls::cursors);
    }

    @Override
    public CompletableFuture<Boolean> deleteCursor(String cursor) {
        return namespace.call(() -> calls.deleteCursor(cursor));
    }

    @Override
    public CompletableFuture<StreamInfo> delete() {
        return namespace.call(() -> calls.delete(name));
    }

    @Override
    public CompletableFuture<Void> rename(String next) {
        return namespace.call(() -> calls.rename(name, next));
    }

    @Override
    public CompletableFuture<StreamInfo> configure(UnaryOperator<StreamConfig> change) {
        return namespace.call(() -> calls.configure(change));
    }

    @Override
    public CompletableFuture<StreamInfo> truncate(StartPosition before) {
        return namespace.call(() -> calls.truncate(before));
    }

    @Override
    public CompletableFuture<Long> truncationOffset(long beforeMillis, OptionalLong callerMillis) {
        return namespace.call(() -> calls.truncationOffset(beforeMillis, callerMillis));
    }

    /** {@code options} do not apply: the proxy that owns the stream seals it. */
    @Override
    public CompletableFuture<StreamInfo> seal(WriterOptions options) {
        return namespace.call(calls::seal);
    }

    @Override
    public CompletableFuture<StreamInfo> forceClose(long sequence) {
        return namespace.call(() -> calls.forceClose(sequence));
    }
}
