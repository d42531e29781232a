package io.daybook.namespace;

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
import io.daybook.stream.memory.ClientMemory;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** Wraps a stream of a direct or proxy client, so that each of its writers is a {@link RecoveringWriter}. */
record RecoveringStream(LogStream delegate, ClientMemory memory) implements LogStream {

    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options) {
        return Waiting.map(
                delegate.openWriter(options),
                writer -> new RecoveringWriter(delegate, writer, options, memory.newWriter()),
                StreamWriter::close);
    }

    @Override
    public StreamId id() {
        return delegate.id();
    }

    @Override
    public String name() {
        return delegate.name();
    }

    @Override
    public CompletableFuture<StreamInfo> describe() {
        return delegate.describe();
    }

    /** The claim is that of a delegate, so the writer is not wrapped. */
    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options, WriterClaim claim) {
        return delegate.openWriter(options, claim);
    }

    @Override
    public CompletableFuture<TxidRange> txids() {
        return delegate.txids();
    }

    @Override
    public CompletableFuture<Long> tail() {
        return delegate.tail();
    }

    @Override
    public CompletableFuture<Long> exactTail() {
        return delegate.exactTail();
    }

    @Override
    public CompletableFuture<LeaderSession> campaign(LeaderOptions options) {
        return delegate.campaign(options);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start) {
        return delegate.openReader(start);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start, ReaderOptions options) {
        return delegate.openReader(start, options);
    }

    @Override
    public CompletableFuture<StreamCursor> openCursor(String cursor, CursorOptions options) {
        return delegate.openCursor(cursor, options);
    }

    @Override
    public CompletableFuture<StreamCursor> resumeCursor(String cursor, CursorOptions options, long leaseEpoch) {
        return delegate.resumeCursor(cursor, options, leaseEpoch);
    }

    @Override
    public CompletableFuture<Long> cursorEpoch(String cursor) {
        return delegate.cursorEpoch(cursor);
    }

    @Override
    public CompletableFuture<StreamCursor> takeOverCursor(String cursor, CursorOptions options, long expectedEpoch) {
        return delegate.takeOverCursor(cursor, options, expectedEpoch);
    }

    @Override
    public CompletableFuture<CursorInfo> moveCursor(String cursor, long offset, boolean reset, boolean takeOver) {
        return delegate.moveCursor(cursor, offset, reset, takeOver);
    }

    @Override
    public CompletableFuture<List<CursorInfo>> cursors() {
        return delegate.cursors();
    }

    @Override
    public CompletableFuture<Boolean> deleteCursor(String cursor) {
        return delegate.deleteCursor(cursor);
    }

    @Override
    public CompletableFuture<StreamInfo> delete() {
        return delegate.delete();
    }

    @Override
    public CompletableFuture<Void> rename(String next) {
        return delegate.rename(next);
    }

    @Override
    public CompletableFuture<StreamInfo> configure(UnaryOperator<StreamConfig> change) {
        return delegate.configure(change);
    }

    @Override
    public CompletableFuture<StreamInfo> truncate(StartPosition before) {
        return delegate.truncate(before);
    }

    @Override
    public CompletableFuture<StreamInfo> requestCompaction() {
        return delegate.requestCompaction();
    }

    @Override
    public CompletableFuture<Long> truncationOffset(long beforeMillis, OptionalLong callerMillis) {
        return delegate.truncationOffset(beforeMillis, callerMillis);
    }

    @Override
    public CompletableFuture<StreamInfo> seal(WriterOptions options) {
        return delegate.seal(options);
    }

    @Override
    public CompletableFuture<StreamInfo> forceClose(long sequence) {
        return delegate.forceClose(sequence);
    }

    @Override
    public CompletableFuture<StreamInfo> acceptLoss(long sequence) {
        return delegate.acceptLoss(sequence);
    }

    @Override
    public CompletableFuture<StreamInfo> acceptLosses() {
        return delegate.acceptLosses();
    }

    @Override
    public String toString() {
        return delegate.toString();
    }
}
