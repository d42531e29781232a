package io.daybook.backup;

import io.daybook.backup.BackupItem.Kind;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.NameRecord;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.metadata.proto.SegmentLocation;
import io.daybook.stream.metadata.proto.SegmentState;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Saves one namespace while its streams change. ZooKeeper has no snapshot reads, so the nodes that one transaction
 * changes together are either read as a unit, or derived from each other:
 *
 * <ul>
 *   <li>Names are derived from the streams, so each stream has exactly one name, and each name has a stream.
 *   <li>A stream is read with its pages and the ledgers of its segments, and again if one of them has disappeared.
 *   <li>Cursors are read before their stream, so no cursor is in a segment that the backup lacks.
 *   <li>The partitions of a topic are those that it had when its name was read. Partition 0 is read last, because it is
 *       deleted first: if it is saved as live, so are the others.
 * </ul>
 */
final class NamespaceBackup {
    private static final int ATTEMPTS_MAX = 100;

    private final TreeReader tree;
    private final ClusterLayout cluster;
    private final NamespaceLayout layout;
    private final Consumer<BackupItem> out;
    private final Reporter reporter;
    private final Loop loop;

    private final Map<String, StreamId> byName = new HashMap<>();

    /** For each topic with several partitions, the ids of the partitions from 1 on. */
    private final Map<StreamId, List<Long>> furtherPartitions = new HashMap<>();

    NamespaceBackup(
            TreeReader tree,
            ClusterLayout cluster,
            NamespaceLayout layout,
            Consumer<BackupItem> out,
            Reporter reporter) {
        this.reporter = reporter;
        this.loop = tree.loop();
        this.tree = tree;
        this.cluster = cluster;
        this.layout = layout;
        this.out = out;
    }

    Promise<Void> save() {
        out.accept(new BackupItem(Kind.NAMESPACE, layout.root(), new byte[0]));
        Set<String> savedWithStreams = Set.of(
                layout.names(),
                layout.systemNames(),
                layout.streams(),
                layout.root() + "/cursors",
                layout.trashDirectory(),
                layout.truncated());
        return tree.walk(layout.root(), path -> !savedWithStreams.contains(path), out)
                .thenCompose(any -> tree.streams(layout))
                .thenCompose(ids -> readNames(ids, 0, new HashSet<>(ids))
                        .thenCompose(done -> tree.children(layout.truncated()))
                        .thenCompose(truncated -> saveStreams(ids, new HashSet<>(truncated))));
    }

    private Promise<Void> saveStreams(List<StreamId> ids, Set<String> truncated) {
        Map<StreamId, String> names = new HashMap<>();
        byName.forEach((name, id) -> names.put(id, name));
        ids.sort(Comparator.comparing(furtherPartitions::containsKey));
        return Async.forEach(loop, ids, 1, id -> {
            List<BackupItem> cursors = new ArrayList<>();
            return tree.walk(layout.cursors(id), path -> true, cursors::add)
                    .thenCompose(any -> tree.get(layout.stream(id)))
                    .thenCompose(node -> readStream(id, names.get(id), node, 0))
                    .thenAccept(stream -> {
                        if (!stream.isEmpty()) {
                            stream.forEach(out);
                            cursors.forEach(out);
                            if (truncated.contains(id.toString())) {
                                out.accept(new BackupItem(Kind.NODE, layout.truncated() + "/" + id, new byte[0]));
                            }
                        }
                    });
        });
    }

    /**
     * Reads the names of the streams from index {@code from} on. Adds the partitions that were created after the
     * listing to {@code ids}.
     */
    private Promise<Void> readNames(List<StreamId> ids, int from, Set<StreamId> known) {
        int to = ids.size();
        return from == to
                ? loop.completed(null)
                : Async.forEach(
                                loop,
                                List.copyOf(ids.subList(from, to)),
                                1,
                                id -> readName(id, 0, partition -> {
                                    if (known.add(partition)) {
                                        ids.add(partition);
                                    }
                                }))
                        .thenCompose(done -> readNames(ids, to, known));
    }

    /**
     * If two streams show the same name, the one that was read first has been renamed or deleted since, and is read
     * again.
     */
    private Promise<Void> readName(StreamId id, int attempt, Consumer<StreamId> onPartition) {
        checkAttempts(attempt, id);
        return tree.get(layout.stream(id)).thenCompose(node -> {
            StreamRecord stream = node == null ? null : StreamMetadataFormat.parse(node.data());
            if (stream != null && stream.getTopic().getPartitionIdsCount() > 0) {
                List<Long> partitions = stream.getTopic().getPartitionIdsList();
                furtherPartitions.put(id, partitions);
                partitions.stream().map(StreamId::new).forEach(onPartition);
            }
            StreamId displaced = stream == null || stream.getState() == StreamState.DELETING
                    ? null
                    : byName.put(stream.getName(), id);
            return displaced == null ? loop.completed(null) : readName(displaced, attempt + 1, onPartition);
        });
    }

    /** Reads the nodes of a stream. There are none if it has been purged, or is newer than its topic's state. */
    private Promise<List<BackupItem>> readStream(StreamId id, @Nullable String name, @Nullable Node node, int attempt) {
        if (node == null) {
            return loop.completed(List.of());
        }
        checkAttempts(attempt, id);
        StreamRecord stream = StreamMetadataFormat.parse(node.data());
        if (isUnlistedPartition(stream)) {
            return loop.completed(List.of());
        }
        List<BackupItem> items = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        Promise<?> read;
        if (name == null || stream.getState() == StreamState.DELETING) {
            items.add(new BackupItem(Kind.STREAM, layout.stream(id), node.data()));
            // The janitor is deleting the ledgers of this stream, and tolerates those that are missing.
            read = read(Kind.NODE, List.of(layout.trash(id)), items, missing)
                    .thenCompose(done -> readPages(id, stream, items, missing));
        } else {
            addNamed(id, stream, name, items);
            read = readPages(id, stream, items, missing)
                    .thenCompose(segments -> read(Kind.LEDGER, ledgerPaths(segments), items, missing));
        }
        return read.thenCompose(done -> missing.isEmpty()
                ? loop.completed(items)
                : tree.get(layout.stream(id)).thenCompose(again -> {
                    if (again == null || again.version() != node.version()) {
                        return readStream(id, name, again, attempt + 1);
                    }
                    reporter.message(
                            "warning: stream %s in %s refers to nodes that do not exist, such as %s; it is saved as it is"
                                    .formatted(stream.getName(), layout.root(), missing.get(0)));
                    return loop.completed(items);
                }));
    }

    private boolean isUnlistedPartition(StreamRecord stream) {
        return stream.getTopic().getPartition() > 0
                && stream.getState() != StreamState.DELETING
                && !furtherPartitions
                        .getOrDefault(new StreamId(stream.getTopic().getFirstStreamId()), List.of())
                        .contains(stream.getStreamId());
    }

    private void addNamed(StreamId id, StreamRecord stream, String name, List<BackupItem> items) {
        StreamRecord.Builder saved = stream.toBuilder().setName(name);
        if (stream.hasTopic()) {
            saved.getTopicBuilder()
                    .clearPartitionIds()
                    .addAllPartitionIds(furtherPartitions.getOrDefault(id, List.of()));
        }
        byte[] named = saved.build().toByteArray();
        byte[] reference =
                NameRecord.newBuilder().setStreamId(id.value()).build().toByteArray();
        items.add(new BackupItem(Kind.STREAM, layout.stream(id), named));
        items.add(new BackupItem(Kind.NODE, layout.anyName(name), reference));
    }

    /** Adds the pages of a stream to {@code items}, and returns all its segments. */
    private Promise<List<SegmentDescriptor>> readPages(
            StreamId id, StreamRecord stream, List<BackupItem> items, List<String> missing) {
        List<SegmentDescriptor> segments = new ArrayList<>();
        return Async.forEach(loop, stream.getPagesList(), 1, reference -> {
                    String path = layout.stream(id) + "/p" + reference.getN();
                    return tree.get(path).thenAccept(page -> {
                        if (page == null) {
                            missing.add(path);
                        } else {
                            items.add(new BackupItem(Kind.NODE, path, page.data()));
                            StreamMetadataFormat.page(page.data()).getSegmentsList().stream()
                                    .skip(reference.getSkip())
                                    .forEach(segments::add);
                        }
                    });
                })
                .thenApply(done -> {
                    segments.addAll(stream.getSegmentsList());
                    return segments;
                });
    }

    private List<String> ledgerPaths(List<SegmentDescriptor> segments) {
        return segments.stream()
                .filter(segment -> segment.getState() != SegmentState.SEGMENT_LOST
                        && segment.getLocation() != SegmentLocation.EVICTED)
                .map(segment -> cluster.root() + cluster.tree().path(new LedgerId(segment.getLedgerId())))
                .toList();
    }

    private Promise<Void> read(Kind kind, List<String> paths, List<BackupItem> items, List<String> missing) {
        return tree.getAll(paths).thenAccept(nodes -> {
            for (int i = 0; i < paths.size(); i++) {
                Node node = nodes.get(i);
                if (node == null) {
                    missing.add(paths.get(i));
                } else {
                    items.add(new BackupItem(kind, paths.get(i), node.data()));
                }
            }
        });
    }

    private void checkAttempts(int attempts, StreamId id) {
        if (attempts == ATTEMPTS_MAX) {
            throw new BackupException(
                    BackupException.Kind.CONFLICT,
                    "cannot read a consistent state of stream %s in %s in %d attempts; run the command again"
                            .formatted(id, layout.root(), ATTEMPTS_MAX));
        }
    }
}
