package io.daybook.proxy.client;

import io.daybook.namespace.StreamName;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LeaderSession;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidRange;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterOptions;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * The handle for a stream that is reached through proxies. Thread-safe.
 *
 * @param name the name that the stream had when the handle was opened
 */
record ProxyStream(ProxyNamespace namespace, String name, StreamCalls calls) implements LogStream {

    @Override
    public StreamId id() {
        return calls.id();
    }

    @Override
    public CompletableFuture<StreamInfo> describe() {
        return namespace.call(id(), calls::describe);
    }

    @Override
    public CompletableFuture<Long> tail() {
        return namespace.call(id(), () -> calls.describe().thenApply(StreamInfo::tail));
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options) {
        return openWriter(options, WriterClaim.NEW);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options, WriterClaim claim) {
        return namespace.openWriter(calls.pool(), calls::describe, options, claim);
    }

    @Override
    public CompletableFuture<Long> exactTail() {
        return namespace.call(id(), calls::exactTail);
    }

    @Override
    public CompletableFuture<LeaderSession> campaign(LeaderOptions options) {
        return namespace.campaign(calls, options);
    }

    @Override
    public CompletableFuture<TxidRange> txids() {
        return namespace.call(id(), calls::txids);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start) {
        return openReader(start, ReaderOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start, ReaderOptions options) {
        return namespace.openReader(calls.pool(), this::verifyExists, start, options);
    }

    @Override
    public CompletableFuture<StreamCursor> openCursor(String cursor, CursorOptions options) {
        return namespace.openCursor(calls.pool(), this::verifyExists, cursor, options);
    }

    @Override
    public CompletableFuture<List<CursorInfo>> cursors() {
        return namespace.call(id(), calls::cursors);
    }

    @Override
    public CompletableFuture<Boolean> deleteCursor(String cursor) {
        return namespace.call(
                id(), () -> calls.deleteCursor(StreamName.ofCursor(cursor).value()));
    }

    @Override
    public CompletableFuture<StreamInfo> delete() {
        return namespace.call(id(), () -> calls.delete(name));
    }

    @Override
    public CompletableFuture<Void> rename(String next) {
        return namespace.call(id(), () -> calls.rename(name, new StreamName(next).value()));
    }

    @Override
    public CompletableFuture<StreamInfo> configure(UnaryOperator<StreamConfig> change) {
        Objects.requireNonNull(change, "change must not be null");
        return namespace.call(id(), () -> calls.configure(change));
    }

    @Override
    public CompletableFuture<StreamInfo> truncate(StartPosition before) {
        Objects.requireNonNull(before, "before must not be null");
        return namespace.call(id(), () -> calls.truncate(before));
    }

    @Override
    public CompletableFuture<StreamInfo> requestCompaction() {
        return namespace.call(id(), calls::requestCompaction);
    }

    @Override
    public CompletableFuture<Long> truncationOffset(long beforeMillis, OptionalLong callerMillis) {
        return namespace.call(id(), () -> calls.truncationOffset(beforeMillis, callerMillis));
    }

    /** The proxy that owns the stream seals it. With a takeover, a direct owner is fenced first. */
    @Override
    public CompletableFuture<StreamInfo> seal(WriterOptions options) {
        Objects.requireNonNull(options, "options must not be null");
        if (options.mode() != WriterOptions.Mode.TAKE_OVER) {
            return namespace.call(id(), calls::seal);
        }
        return namespace.call(
                id(),
                () -> calls.describe()
                        .thenCompose(info -> StreamCalls.isDirect(info.owner())
                                ? calls.takeOver(info.epoch()).thenCompose(leader -> calls.seal())
                                : calls.seal()));
    }

    @Override
    public CompletableFuture<StreamInfo> forceClose(long sequence) {
        return namespace.call(id(), () -> calls.forceClose(sequence));
    }

    @Override
    public CompletableFuture<StreamInfo> acceptLoss(long sequence) {
        return namespace.call(id(), () -> calls.acceptLoss(sequence));
    }

    @Override
    public CompletableFuture<StreamInfo> acceptLosses() {
        return namespace.call(id(), calls::acceptLosses);
    }

    /**
     * Checks that the stream still exists. This needs a separate call, because proxies of early releases ignore the
     * stream id in session requests.
     */
    private CompletableFuture<StreamCalls> verifyExists() {
        return calls.lookUp(true).thenApply(found -> calls);
    }

    @Override
    public String toString() {
        return "stream '" + name + "' (" + id() + ")";
    }
}
