package io.daybook.proxy.client;

import io.daybook.namespace.StreamName;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Opens the writers, readers and cursors of the streams on one loop, and closes them with the client.
 *
 * <p>Thread safety: confined to the loop of its pool.
 */
final class OpenHandles {
    private final ProxyPool pool;
    private final IdleProducers idleProducers;
    private final Set<ProxyWriter> writers = new HashSet<>();
    private final Set<ProxyReader> readers = new HashSet<>();
    private final Set<ProxyCursor> cursors = new HashSet<>();

    OpenHandles(ProxyPool pool, IdleProducers idleProducers) {
        this.pool = pool;
        this.idleProducers = idleProducers;
    }

    StreamWriter newWriter(StreamInfo info, WriterOptions options) {
        if (info.sealed()) {
            throw new StreamException.SealedStream(
                    "stream %s is sealed at offset %d".formatted(info.name(), info.tail()));
        }
        ProxyWriter writer = new ProxyWriter(pool, idleProducers, info, options);
        writers.add(writer);
        writer.closed().whenComplete((ended, failure) -> writers.remove(writer));
        return writer;
    }

    CompletableFuture<StreamReader> openReader(StreamCalls stream, StartPosition start, ReaderOptions options) {
        PositionToken token = start.token();
        if (token != null && !token.stream().equals(stream.id())) {
            throw new StreamException.Invalid(
                    "the position token belongs to stream %s, not to %s".formatted(token.stream(), stream.id()));
        }
        ProxyReader reader = new ProxyReader(pool, stream, start, options, readers::remove);
        readers.add(reader);
        return reader.open();
    }

    /** Returns a cursor that the caller must open. */
    ProxyCursor newCursor(StreamCalls stream, String name, CursorOptions options) {
        ProxyCursor cursor =
                new ProxyCursor(pool, stream, StreamName.ofCursor(name).value(), options);
        cursors.add(cursor);
        cursor.closed().whenComplete((released, failure) -> cursors.remove(cursor));
        return cursor;
    }

    /** Closes all handles. Completes when earlier appends and commits are stored and the cursors are released. */
    CompletableFuture<Void> close() {
        readers.forEach(ProxyReader::close);
        List<CompletableFuture<Void>> ending = new ArrayList<>();
        writers.forEach(writer -> ending.add(writer.close()));
        cursors.forEach(cursor -> ending.add(cursor.release()));
        return CompletableFuture.allOf(ending.toArray(CompletableFuture<?>[]::new));
    }

    void abortWriters() {
        writers.forEach(ProxyWriter::abort);
    }
}
