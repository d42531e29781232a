package io.daybook.cli.archive;

import io.daybook.backup.archive.PlannedMove;
import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.Deadline;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.JanitorWatch;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.RestoreGuard;
import io.daybook.namespace.metadata.StreamDirectory;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.NamespaceObject;
import io.daybook.namespace.summary.StreamSummary;
import io.daybook.proxy.kafka.group.StoredGroups;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.TopicMetadata;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import io.daybook.stream.reader.TailQuery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A command's blocking access to the archive of a namespace and to the metadata of its streams. Confined to the
 * command's thread.
 */
final class ArchiveSession implements AutoCloseable {
    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration TAIL_TIMEOUT = Duration.ofSeconds(3);
    private static final int PARALLELISM = 32;
    private static final Pattern STREAM_ID = Pattern.compile("(?!0+$)[0-9a-f]{16}");

    private final Connection connection;
    private final Loop loop;
    private final NamespaceLayout layout;
    private final NamespaceFeatures features;
    private final String location;
    private final SameClusterStore store;
    private final StreamNodes streams;

    /** Fails if the namespace has no archive. */
    ArchiveSession(Connection connection, NamespaceOptions namespace) {
        this.connection = connection;
        loop = connection.loop();
        layout = connection.binding(namespace.root, namespace.name).resolve().join();
        features = new NamespaceFeatures(connection.store(), layout, loop);
        location = Async.on(loop, features::archiveLocation).join().getUri();
        if (location.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.NOT_FOUND,
                    "the namespace %s has no archive; run 'daybook archive init LOCATION'".formatted(layout.root()));
        }
        store = connection.openBoundStore();
        streams = new StreamNodes(store, layout).withArchive(connection.archiveConfig(), new Metrics(), loop);
    }

    static boolean isStreamId(String text) {
        return STREAM_ID.matcher(text).matches();
    }

    String location() {
        return location;
    }

    /** Returns the archive, whose methods must be called through {@link #await}. */
    Archive archive() {
        return Objects.requireNonNull(streams.archive());
    }

    /** Starts an operation on the archive's loop, waits for it, and throws its DaybookException unwrapped. */
    <T extends @Nullable Object> T await(Supplier<Promise<T>> operation) {
        try {
            return Async.on(loop, operation).join();
        } catch (CompletionException failure) {
            throw Futures.cause(failure) instanceof DaybookException known ? known : failure;
        }
    }

    int workers() {
        return await(() -> features.workersWith(StreamFeature.ARCHIVE)).size();
    }

    /** Returns a number that changes if the metadata may have been restored. Thread-safe. */
    long sessionId() {
        return streams.sessionId();
    }

    boolean isRestoring() {
        return await(() -> new RestoreGuard(store).isRestoring(loop));
    }

    void checkNotRestoring() {
        if (isRestoring()) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "the archive cannot be changed during a metadata restore, or before the bookies have checked the metadata; see 'daybook cluster restore-report' and 'daybook cluster status'");
        }
    }

    JanitorWatch watchJanitors() {
        return new JanitorWatch(store, layout, StreamFeature.ARCHIVE, SystemClock.INSTANCE, loop);
    }

    /** Reads the stream with this name. The name of a topic stands for all its partitions, which are returned in order. */
    List<StreamMetadata> find(String name) {
        StreamMetadata first = read(findId(name));
        if (first == null) {
            throw StreamDirectory.notFound(new StreamName(name));
        }
        if (TopicMetadata.partition(first) > 0) {
            System.err.printf(
                    "this covers only partition %d of topic %s; use the name %2$s for all partitions%n",
                    TopicMetadata.partition(first), TopicMetadata.topicName(first));
        }
        List<StreamMetadata> all = new ArrayList<>(List.of(first));
        for (StreamId id : TopicMetadata.furtherPartitions(first)) {
            StreamMetadata partition = read(id);
            if (partition == null) {
                throw StreamDirectory.notFound(new StreamName(name));
            }
            all.add(partition);
        }
        warnIfPartlyArchived(name, all);
        return all;
    }

    private static void warnIfPartlyArchived(String topic, List<StreamMetadata> partitions) {
        List<String> off = partitions.stream()
                .filter(partition -> !partition.config().archive().enabled())
                .map(partition -> Integer.toString(TopicMetadata.partition(partition)))
                .toList();
        if (!off.isEmpty() && off.size() < partitions.size()) {
            System.err.printf(
                    "warning: archiving is off for %s %s of topic %s, which the archive therefore leaves out; run 'daybook topic config %3$s --archive on'%n",
                    off.size() == 1 ? "partition" : "the partitions", String.join(", ", off), topic);
        }
    }

    /** Describes streams, and asks the bookies for their open segments and their oldest records outside the archive. */
    List<ArchiveRow> rows(List<StreamMetadata> described, Namespace opened) {
        Map<StreamId, Long> openBytes = new HashMap<>();
        List<StreamId> open = new ArrayList<>();
        for (StreamMetadata stream : described) {
            if (stream.unended().isEmpty()
                    || stream.state() == StreamMetadata.LifeState.DELETING
                    || ArchiveState.describe(stream) == null) {
                openBytes.put(stream.id(), 0L);
            } else {
                open.add(stream.id());
            }
        }
        if (!open.isEmpty()) {
            LedgerClient ledgers = connection.ledgers();
            Deadline deadline = Deadline.after(loop.clock(), METADATA_TIMEOUT);
            await(() -> Async.forEachWhile(
                    loop,
                    open,
                    PARALLELISM,
                    () -> !deadline.expired(loop.clock()),
                    id -> TailQuery.run(new StreamMetadataHandle(streams, id, loop), ledgers, loop, TAIL_TIMEOUT)
                            .thenAccept(tail -> openBytes.put(id, openBytes(tail)))
                            .recover(StreamException.class, reportedBelow -> null)));
        }
        if (openBytes.size() < described.size()) {
            System.err.printf(
                    "warning: uncopiedBytes omits %d open segments whose bookies do not respond; see 'daybook cluster status'%n",
                    described.size() - openBytes.size());
        }
        Map<StreamId, Long> exposures = exposures(described, openBytes, opened);
        return described.stream()
                .map(stream -> ArchiveRow.of(stream, openBytes.get(stream.id()), exposures.get(stream.id())))
                .toList();
    }

    /** Finds the age of each stream's oldest record outside the archive, in seconds. Omits those that are unknown. */
    private Map<StreamId, Long> exposures(
            List<StreamMetadata> described, Map<StreamId, Long> openBytes, Namespace opened) {
        Map<StreamId, Long> seconds = new HashMap<>();
        List<StreamMetadata> exposed = new ArrayList<>();
        for (StreamMetadata stream : described) {
            Long open = openBytes.get(stream.id());
            if (stream.config().archive().enabled() && stream.state() != StreamMetadata.LifeState.DELETING) {
                if (ArchiveState.archivedOffset(stream) < stream.endOfEnded() || (open != null && open > 0)) {
                    exposed.add(stream);
                } else if (open != null) {
                    seconds.put(stream.id(), 0L);
                }
            }
        }
        Deadline deadline = Deadline.after(loop.clock(), METADATA_TIMEOUT);
        await(() -> Async.forEachWhile(
                loop,
                exposed,
                PARALLELISM,
                () -> !deadline.expired(loop.clock()),
                stream -> loop.<OptionalLong>adopt(opened.find(stream.id())
                                .thenCompose(found ->
                                        StreamSummary.readTimestamp(found, ArchiveState.archivedOffset(stream))))
                        .thenAccept(oldest -> oldest.ifPresent(millis -> seconds.put(
                                stream.id(), Math.max(0, loop.clock().millis() - millis) / 1_000)))
                        .recover(StreamException.class, reportedBelow -> null)));
        long unknown = exposed.stream()
                .filter(stream -> !seconds.containsKey(stream.id()))
                .count();
        if (unknown > 0) {
            System.err.printf(
                    "warning: the exposure of %d streams is unknown, because their records cannot be read in time; see 'daybook cluster status'%n",
                    unknown);
        }
        return seconds;
    }

    NamespacePolicy policy() {
        return await(features::currentPolicy);
    }

    /** Writes the defaults, access rules and group offsets to the archive now. */
    void updateNamespaceObject(Namespace opened) {
        await(() -> new NamespaceObject(store, layout, archive(), new StoredGroups(opened, loop)).update(() -> true));
    }

    PlannedMove move(Namespace opened) {
        return new PlannedMove(store, layout, archive(), new StoredGroups(opened, loop));
    }

    /** An open segment without records has only markers, which are never copied. */
    private static long openBytes(TailQuery.Tail tail) {
        StreamMetadata stream = tail.metadata();
        return tail.offset() > Math.max(stream.head(), stream.endOfEnded())
                ? stream.unended().stream().mapToLong(tail::bytes).sum()
                : 0;
    }

    private StreamId findId(String name) {
        StreamName parsed = new StreamName(name);
        StreamId id = await(() -> new StreamDirectory(store, layout, streams, new SecureEntropy(), loop).find(parsed));
        if (id == null) {
            throw StreamDirectory.notFound(parsed);
        }
        return id;
    }

    /** Reads a stream linearizably. Returns a deleted stream as long as it is in the trash. */
    @Nullable
    StreamMetadata read(StreamId id) {
        Versioned<StreamMetadata> found = await(() -> streams.readLinearizable(id, loop));
        return found == null ? null : found.value();
    }

    StreamMetadata change(StreamId id, Mutation mutation) {
        return await(() -> new StreamMetadataHandle(streams, id, loop)
                .change(mutation, Deadline.after(loop.clock(), METADATA_TIMEOUT), () -> true));
    }

    /**
     * Visits the streams that may have objects, including deleted ones. The callbacks run on the loop, and must not
     * block.
     */
    void forEachArchived(Consumer<StreamMetadata> action, BiConsumer<StreamId, StreamException> onUnreadable) {
        for (String bucket : children(layout.streams())) {
            List<StreamId> ids = children(layout.streams() + "/" + bucket).stream()
                    .filter(ArchiveSession::isStreamId)
                    .map(StreamId::parse)
                    .toList();
            await(() -> Async.forEach(
                    loop,
                    ids,
                    PARALLELISM,
                    id -> streams.readLinearizable(id, loop)
                            .thenAccept(found -> {
                                if (found != null && ArchiveState.mayHaveObjects(found.value())) {
                                    action.accept(found.value());
                                }
                            })
                            .recover(StreamException.class, failure -> {
                                onUnreadable.accept(id, failure);
                                return null;
                            })));
        }
    }

    private List<String> children(String path) {
        return Objects.requireNonNullElse(await(() -> store.children(path, loop)), List.of());
    }

    @Override
    public void close() {
        archive().close();
        store.close();
    }
}
