package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.WriterOptions;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The base of the direct client and the proxy client. It implements the operations that resolve a name and then call the
 * same operation of that {@link LogStream}.
 *
 * @hidden
 */
@Internal
public abstract class ResolvingNamespace implements Namespace {
    /** Resolves the name once, and applies {@code operation} to that stream. Fails with NotFound if there is none. */
    protected abstract <T> CompletableFuture<T> withStream(
            String name, Function<LogStream, CompletableFuture<T>> operation);

    @Override
    public CompletableFuture<StreamInfo> delete(String name) {
        return withStream(name, LogStream::delete);
    }

    @Override
    public CompletableFuture<Void> rename(String name, String next) {
        Objects.requireNonNull(next, "the new name must not be null");
        return withStream(name, stream -> stream.rename(next));
    }

    @Override
    public CompletableFuture<StreamInfo> configure(String name, UnaryOperator<StreamConfig> change) {
        Objects.requireNonNull(change, "change must not be null");
        return withStream(name, stream -> stream.configure(change));
    }

    @Override
    public CompletableFuture<StreamInfo> truncate(String name, StartPosition before) {
        Objects.requireNonNull(before, "before must not be null; use a position such as StartPosition.tail()");
        return withStream(name, stream -> stream.truncate(before));
    }

    @Override
    public CompletableFuture<StreamInfo> seal(String name, WriterOptions options) {
        Objects.requireNonNull(options, "options must not be null; use WriterOptions.DEFAULT");
        return withStream(name, stream -> stream.seal(options));
    }

    @Override
    public CompletableFuture<StreamInfo> forceClose(String name, long sequence) {
        return withStream(name, stream -> stream.forceClose(sequence));
    }

    @Override
    public CompletableFuture<StreamInfo> acceptLoss(String name, long sequence) {
        return withStream(name, stream -> stream.acceptLoss(sequence));
    }

    @Override
    public CompletableFuture<StreamInfo> acceptLosses(String name) {
        return withStream(name, LogStream::acceptLosses);
    }

    @Override
    public CompletableFuture<List<CursorInfo>> cursors(String name) {
        return withStream(name, LogStream::cursors);
    }

    @Override
    public CompletableFuture<Boolean> deleteCursor(String name, String cursor) {
        return withStream(name, stream -> stream.deleteCursor(cursor));
    }
}
