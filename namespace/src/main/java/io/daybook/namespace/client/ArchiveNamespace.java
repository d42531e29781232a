package io.daybook.namespace.client;

import io.daybook.base.Internal;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.namespace.archive.ArchivedChain;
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
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A read-only namespace of the streams in an archive, which needs no cluster. Deleted streams are hidden. If two
 * streams have one name, the newer one keeps it. Every stream can also be opened by its id, which is the only name of
 * one whose {@code info} is unreadable.
 *
 * <p>Thread safety: thread-safe. The state belongs to the archive's loop, on which futures complete and problems are
 * reported.
 *
 * @hidden
 */
@Internal
public final class ArchiveNamespace implements Namespace {
    private static final int PARALLELISM = 16;

    private record Named(StreamId id, long createdMillis) {}

    private final ArchiveCatalog catalog;
    private final Consumer<String> onProblem;
    private final Consumer<String> onWarning;
    private final Loop loop;
    private final SortedMap<String, Named> names = new TreeMap<>();
    private final SortedMap<StreamId, String> unnamed = new TreeMap<>();

    /** Has only the stream that was opened last, because opening takes a request for each segment. */
    private Map<StreamId, Promise<LogStream>> opened = Map.of();

    private @Nullable Promise<Void> namesRead;

    /**
     * Takes ownership of {@code archive}.
     *
     * @param onProblem receives the damage and the gaps that affect a listing or an opened stream
     * @param onWarning receives what may give a name an unexpected meaning, or a stream another history
     */
    public ArchiveNamespace(Archive archive, Consumer<String> onProblem, Consumer<String> onWarning) {
        this.catalog = new ArchiveCatalog(archive);
        this.onProblem = onProblem;
        this.onWarning = onWarning;
        this.loop = archive.loop();
    }

    /** Takes a request for each stream, so a stream that is opened by its id does not wait for it. */
    private Promise<Void> readNames() {
        if (namesRead == null) {
            namesRead = catalog.streams()
                    .thenCompose(found -> Async.forEach(
                            loop,
                            found,
                            PARALLELISM,
                            id -> findInfo(id).thenAccept(info -> {
                                if (info != null) {
                                    add(id, info.getStream());
                                }
                            })))
                    .thenRun(() -> unnamed.values().forEach(onWarning));
        }
        return namesRead;
    }

    /** Completes with null if a stream is deleted, or has neither an {@code info} nor an index. */
    private Promise<@Nullable ArchiveStreamInfo> findInfo(StreamId id) {
        return readInfo(id).thenCompose(info -> {
            if (!unnamed.containsKey(id)) {
                return loop.<@Nullable ArchiveStreamInfo>completed(
                        info.getStream().getState() == StreamState.DELETING ? null : info);
            }
            List<String> keys = new ArrayList<>();
            return catalog.list(ArchiveFormat.streamPrefix(id), item -> keys.add(item.key()))
                    .<@Nullable ArchiveStreamInfo>thenApply(listed -> {
                        if (keys.stream()
                                .anyMatch(key -> key.equals(ArchiveFormat.infoKey(id))
                                        || key.endsWith("/" + ArchiveFormat.INDEX))) {
                            return info;
                        }
                        unnamed.remove(id);
                        return null;
                    });
        });
    }

    private void add(StreamId id, StreamRecord stream) {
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
        return catalog.describe(id).thenApply(described -> {
            if (described.problem() != null) {
                unnamed.put(id, described.problem());
            }
            return described.info();
        });
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix) {
        return Async.on(loop, this::readNames).thenApply(done -> {
            unnamed.values().forEach(onProblem);
            return names.keySet().stream()
                    .filter(name -> name.startsWith(prefix))
                    .toList();
        });
    }

    private Promise<StreamId> find(String name) {
        StreamId id = names.containsKey(name) ? null : ArchiveCatalog.streamOf(ArchiveFormat.STREAMS + name + "/");
        return id == null || !id.toString().equals(name)
                ? findByName(name)
                : findInfo(id).thenCompose(info -> info == null ? findByName(name) : loop.completed(id));
    }

    private Promise<StreamId> findByName(String name) {
        return readNames().thenApply(done -> {
            Named named = names.get(name);
            if (named == null) {
                throw new StreamException.NotFound(
                        "the archive has no stream '%s'; 'daybook stream list --archive URI' shows its streams"
                                .formatted(name));
            }
            return named.id();
        });
    }

    @Override
    public CompletableFuture<LogStream> open(String name) {
        return Async.on(loop, () -> find(name)).thenCompose(id -> {
            Promise<LogStream> stream = opened.get(id);
            if (stream == null || stream.isCompletedExceptionally()) {
                stream = load(id);
                opened = Map.of(id, stream);
            }
            return stream.copy();
        });
    }

    private Promise<LogStream> load(StreamId id) {
        return catalog.chain(id).thenApply(chain -> {
            chain.problems().forEach(onProblem);
            reportMissingRecords(chain);
            chain.warnings().forEach(onWarning);
            return new ArchivedStream(chain.stream(), chain.info().getCursorsMap(), catalog.archive());
        });
    }

    /** Reports the records that a reader misses although no object is missing. */
    private void reportMissingRecords(ArchivedChain chain) {
        StreamMetadata stream = chain.stream();
        Consumer<String> report = problem -> onProblem.accept("stream %s: %s".formatted(stream.name(), problem));
        stream.segments().stream()
                .filter(segment -> chain.isKnownLoss(segment) && !segment.lossAccepted())
                .forEach(gap -> report.accept(ArchivedChain.describeGap(gap)));
        StreamRecord info = chain.info().getStream();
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
