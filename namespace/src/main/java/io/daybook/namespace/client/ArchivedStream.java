package io.daybook.namespace.client;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidRange;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.daybook.stream.metadata.proto.CursorRecord;
import io.daybook.stream.reader.ReaderConfig;
import io.daybook.stream.reader.StreamReaders;
import io.daybook.stream.reader.TailQuery;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A stream of an {@link ArchiveNamespace}, with the metadata that the archive had when it was opened. Thread-safe. */
final class ArchivedStream implements LogStream {
    private final StreamMetadata metadata;
    private final SortedMap<String, CursorRecord> cursors;
    private final StreamReaders readers;
    private final Loop loop;

    ArchivedStream(StreamMetadata metadata, Map<String, CursorRecord> cursors, Archive archive) {
        this.metadata = metadata;
        this.cursors = new TreeMap<>(cursors);
        this.loop = archive.loop();
        this.readers = StreamReaders.withoutLedgers(
                new FixedStore(metadata, archive), ReaderConfig.DEFAULT, new Loops(List.of(loop)));
    }

    @Override
    public StreamId id() {
        return metadata.id();
    }

    @Override
    public String name() {
        return metadata.name();
    }

    @Override
    public CompletableFuture<StreamInfo> describe() {
        return readers.describe(id()).thenApply(NamedStream::info);
    }

    @Override
    public CompletableFuture<Long> tail() {
        return readers.tail(id()).thenApply(TailQuery.Tail::offset);
    }

    @Override
    public CompletableFuture<TxidRange> txids() {
        return new TxidQuery(readers, id(), loop).range();
    }

    @Override
    public CompletableFuture<List<CursorInfo>> cursors() {
        return loop.completed(cursors.entrySet().stream()
                .map(each -> NamedStream.info(each.getKey(), each.getValue()))
                .toList());
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start) {
        return openReader(start, ReaderOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start, ReaderOptions options) {
        if (start.kind() != StartPosition.Kind.CURSOR) {
            return readers.open(id(), start, options);
        }
        CursorRecord cursor = cursors.get(start.cursor());
        if (cursor == null) {
            return loop.failed(StreamException.NotFound.ofCursor(
                    "the archive has no cursor '%s' of stream %s".formatted(start.cursor(), name())));
        }
        // A consumer is usually ahead of the copies.
        return readers.open(id(), StartPosition.offset(Math.min(cursor.getOffset(), metadata.endOfEnded())), options);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options) {
        return loop.failed(readOnly());
    }

    static StreamException readOnly() {
        return new StreamException.Unsupported(
                "an archive can only be read; connect to a cluster to change streams", null);
    }

    /** The metadata of one stream, which never changes. */
    private record FixedStore(StreamMetadata metadata, Archive archive) implements StreamMetadataStore {
        @Override
        public Promise<@Nullable Versioned<StreamMetadata>> read(StreamId stream, Loop loop) {
            return loop.completed(new Versioned<>(metadata, 0));
        }

        @Override
        public Promise<@Nullable Versioned<StreamMetadata>> readLinearizable(StreamId stream, Loop loop) {
            return read(stream, loop);
        }

        @Override
        public Promise<Versioned<StreamMetadata>> replace(StreamMetadata next, int expectedVersion, Loop loop) {
            return loop.failed(readOnly());
        }

        @Override
        public MetaStore.Watch watch(StreamId stream, Runnable changed, Loop loop) {
            return () -> {};
        }
    }
}
