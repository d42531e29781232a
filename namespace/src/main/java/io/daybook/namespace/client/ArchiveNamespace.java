package io.daybook.namespace.client;

import io.daybook.base.Internal;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A read-only namespace of the streams in an archive, which needs no cluster. Deleted streams are hidden. If two streams have one name, the newer one
 * keeps it. Every stream can also be opened by its id, which is the only name of one whose {@code info} is unreadable.
 *
 * <p>Thread safety: thread-safe. The state belongs to the archive's loop, on which futures complete and problems are reported.
 *
 * @hidden
 */
@Internal
public final class ArchiveNamespace implements Namespace {
    private static final int PARALLELISM = 16;

    private record Named(StreamId id, long createdMillis) {}

    private final ArchiveCatalog catalog;
    private final Consumer<String> onProblem;
    private final Loop loop;
    private final SortedMap<String, Named> names = new TreeMap<>();
    private final Map<String, StreamId> ids = new TreeMap<>();
    private final SortedMap<StreamId, String> unnamed = new TreeMap<>();

    /** Has only the stream that was opened last, because opening takes a request for each segment. */
    private Map<StreamId, Promise<LogStream>> opened = Map.of();

    private ArchiveNamespace(Archive archive, Consumer<String> onProblem) {
        this.catalog = new ArchiveCatalog(archive);
        this.onProblem = onProblem;
        this.loop = archive.loop();
    }

    /**
     * Reads the names of all streams, and takes ownership of {@code archive}.
     *
     * @param onProblem receives the damage and the gaps that affect a listing or an opened stream
     * @param onWarning receives what may give a name an unexpected meaning
     */
    public static Promise<Namespace> open(Archive archive, Consumer<String> onProblem, Consumer<String> onWarning) {
        ArchiveNamespace namespace = new ArchiveNamespace(archive, onProblem);
        return Async.on(archive.loop(), () -> namespace.readNames(onWarning))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        archive.close();
                    }
                })
                .thenApply(done -> namespace);
    }

    private Promise<Void> readNames(Consumer<String> onWarning) {
        Set<StreamId> found = new TreeSet<>();
        return catalog.list(ArchiveFormat.STREAMS, item -> {
                    StreamId id = ArchiveCatalog.streamOf(item.key());
                    if (id != null
                            && (item.key().equals(ArchiveFormat.infoKey(id))
                                    || item.key().endsWith("/" + ArchiveFormat.INDEX))) {
                        found.add(id);
                    }
                })
                .thenCompose(listed -> Async.forEach(
                        loop,
                        found,
                        PARALLELISM,
                        id -> readInfo(id).thenAccept(info -> add(id, info.getStream(), onWarning))))
                .thenRun(() -> unnamed.values().forEach(onWarning));
    }

    private void add(StreamId id, StreamRecord stream, Consumer<String> onWarning) {
        if (stream.getState() == StreamState.DELETING) {
            return;
        }
        ids.put(id.toString(), id);
        names.merge(stream.getName(), new Named(id, stream.getCreatedMs()), (first, second) -> {
            boolean firstIsOlder = Comparator.comparingLong(Named::createdMillis)
                            .thenComparing(Named::id)
                            .compare(first, second)
                    < 0;
            onWarning.accept("an older stream also has the name %s; to read it, use its id %s as the name"
                    .formatted(stream.getName(), (firstIsOlder ? first : second).id()));
            return firstIsOlder ? second : first;
        });
    }

    private Promise<ArchiveStreamInfo> readInfo(StreamId id) {
        return catalog.info(id)
                .thenApply(info -> {
                    if (info.getStream().getStreamId() != id.value()) {
                        throw new StreamException.Corrupt(
                                "object %s belongs to another stream".formatted(ArchiveFormat.infoKey(id)), null);
                    }
                    return info;
                })
                .recover(StreamException.class, failure -> {
                    unnamed.put(
                            id,
                            "%s; stream %s is listed by its id with default settings, and may include truncated or deleted records"
                                    .formatted(failure.getMessage(), id));
                    // The stream may have been compacted.
                    StreamMetadata assumed = StreamFeature.COMPACTION.addedTo(
                            StreamMetadata.created(id, id.toString(), StreamConfig.DEFAULT, 0));
                    return ArchiveStreamInfo.newBuilder()
                            .setStream(StreamMetadataFormat.parse(StreamMetadataFormat.encode(assumed)))
                            .build();
                });
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix) {
        return Async.on(loop, () -> {
            unnamed.values().forEach(onProblem);
            return loop.completed(names.keySet().stream()
                    .filter(name -> name.startsWith(prefix))
                    .toList());
        });
    }

    @Override
    public CompletableFuture<LogStream> open(String name) {
        return Async.on(loop, () -> {
            Named named = names.get(name);
            StreamId id = named == null ? ids.get(name) : named.id();
            if (id == null) {
                throw new StreamException.NotFound(
                        "the archive has no stream '%s'; 'daybook stream list --archive' shows its streams"
                                .formatted(name));
            }
            Promise<LogStream> stream = opened.get(id);
            if (stream == null || stream.isCompletedExceptionally()) {
                stream = load(id);
                opened = Map.of(id, stream);
            }
            return stream.copy();
        });
    }

    private Promise<LogStream> load(StreamId id) {
        return catalog.copies(id, copy -> true)
                .thenCompose(copies -> readInfo(id).thenApply(info -> {
                    StreamMetadata stream = ArchiveCatalog.metadata(info, copies.valid());
                    reportProblems(stream, info.getStream(), copies);
                    return new ArchivedStream(stream, info.getCursorsMap(), catalog.archive());
                }));
    }

    private void reportProblems(StreamMetadata stream, StreamRecord info, ArchiveCatalog.Copies copies) {
        Optional.ofNullable(unnamed.get(stream.id())).ifPresent(onProblem);
        Consumer<String> report = problem -> onProblem.accept("stream %s: %s".formatted(stream.name(), problem));
        copies.damaged().values().forEach(damage -> report.accept(damage + "; its records may be missing"));
        copies.problems(stream.segments()).values().forEach(report);
        stream.segments().stream()
                .filter(segment -> segment.state() == SegmentInfo.State.LOST)
                .forEach(gap -> report.accept("the archive lacks offsets %d to %d; the next record is at offset %d"
                        .formatted(gap.startOffset(), gap.endOffset() - 1, gap.endOffset())));
        if (info.getState() == StreamState.SEALED && info.getSealedOffset() > stream.endOfEnded()) {
            report.accept("the archive lacks the last offsets, %d to %d"
                    .formatted(stream.endOfEnded(), info.getSealedOffset() - 1));
        }
    }

    @Override
    public CompletableFuture<StreamInfo> describe(String name) {
        return open(name).thenCompose(LogStream::describe);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start) {
        return openReader(name, start, ReaderOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start, ReaderOptions options) {
        return open(name).thenCompose(stream -> stream.openReader(start, options));
    }

    @Override
    public CompletableFuture<LogStream> create(String name, StreamConfig config) {
        return loop.failed(ArchivedStream.readOnly());
    }

    @Override
    public CompletableFuture<StreamInfo> delete(String name) {
        return loop.failed(ArchivedStream.readOnly());
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(String name, WriterOptions options) {
        return loop.failed(ArchivedStream.readOnly());
    }

    @Override
    public void close() {
        catalog.archive().close();
    }
}
