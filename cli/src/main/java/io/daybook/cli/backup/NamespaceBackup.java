package io.daybook.cli.backup;

import io.daybook.base.seam.MetaStore.Node;
import io.daybook.cli.backup.BackupItem.Kind;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.NameRecord;
import io.daybook.stream.metadata.proto.PageReference;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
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

    /** For each topic with several partitions, the ids of the partitions from 1 on. */
    private final Map<StreamId, List<Long>> furtherPartitions = new HashMap<>();

    NamespaceBackup(TreeReader tree, ClusterLayout cluster, NamespaceLayout layout, Consumer<BackupItem> out) {
        this.tree = tree;
        this.cluster = cluster;
        this.layout = layout;
        this.out = out;
    }

    void save() {
        out.accept(new BackupItem(Kind.NAMESPACE, layout.root(), new byte[0]));
        Set<String> savedWithStreams = Set.of(
                layout.names(),
                layout.systemNames(),
                layout.streams(),
                layout.root() + "/cursors",
                layout.trashDirectory(),
                layout.truncated());
        tree.walk(layout.root(), path -> !savedWithStreams.contains(path), out);

        List<StreamId> ids = tree.streams(layout);
        Map<StreamId, String> names = uniqueNames(ids);
        ids.sort(Comparator.comparing(furtherPartitions::containsKey));
        Set<String> truncated = new HashSet<>(tree.children(layout.truncated()));
        for (StreamId id : ids) {
            List<BackupItem> cursors = new ArrayList<>();
            tree.walk(layout.cursors(id), path -> true, cursors::add);
            List<BackupItem> stream = readStream(id, names.get(id));
            if (!stream.isEmpty()) {
                stream.forEach(out);
                cursors.forEach(out);
                if (truncated.contains(id.toString())) {
                    out.accept(new BackupItem(Kind.NODE, layout.truncated() + "/" + id, new byte[0]));
                }
            }
        }
    }

    /**
     * Reads the names of the streams that are not deleted. If two streams show the same name, the one that was read
     * first has been renamed or deleted since, and is read again. Adds the partitions that were created after the
     * listing to {@code ids}.
     */
    private Map<StreamId, String> uniqueNames(List<StreamId> ids) {
        Map<String, StreamId> byName = new HashMap<>();
        Set<StreamId> known = new HashSet<>(ids);
        for (int i = 0; i < ids.size(); i++) {
            StreamId unnamed = ids.get(i);
            for (int attempt = 0; unnamed != null; attempt++) {
                checkAttempts(attempt, unnamed);
                Node node = tree.get(layout.stream(unnamed));
                StreamRecord stream = node == null ? null : StreamMetadataFormat.parse(node.data());
                if (stream != null && stream.getTopic().getPartitionIdsCount() > 0) {
                    List<Long> partitions = stream.getTopic().getPartitionIdsList();
                    furtherPartitions.put(unnamed, partitions);
                    partitions.stream().map(StreamId::new).filter(known::add).forEach(ids::add);
                }
                unnamed = stream == null || stream.getState() == StreamState.DELETING
                        ? null
                        : byName.put(stream.getName(), unnamed);
            }
        }
        Map<StreamId, String> names = new HashMap<>();
        byName.forEach((name, id) -> names.put(id, name));
        return names;
    }

    /** Returns the nodes of a stream, or an empty list if it has been purged or is newer than its topic's state. */
    private List<BackupItem> readStream(StreamId id, @Nullable String name) {
        Node node = tree.get(layout.stream(id));
        for (int attempt = 0; node != null; attempt++) {
            checkAttempts(attempt, id);
            StreamRecord stream = StreamMetadataFormat.parse(node.data());
            if (isUnlistedPartition(stream)) {
                return List.of();
            }
            List<BackupItem> items = new ArrayList<>();
            List<String> missing = new ArrayList<>();
            if (name == null || stream.getState() == StreamState.DELETING) {
                items.add(new BackupItem(Kind.STREAM, layout.stream(id), node.data()));
                read(Kind.NODE, List.of(layout.trash(id)), items, missing);

                // The janitor is deleting the ledgers of this stream, and tolerates those that are missing.
                readPages(id, stream, items, missing);
            } else {
                addNamed(id, stream, name, items);
                read(Kind.LEDGER, ledgerPaths(readPages(id, stream, items, missing)), items, missing);
            }
            if (missing.isEmpty()) {
                return items;
            }
            Node again = tree.get(layout.stream(id));
            if (again != null && again.version() == node.version()) {
                System.err.printf(
                        "warning: stream %s in %s refers to nodes that do not exist, such as %s; it is saved as it is%n",
                        stream.getName(), layout.root(), missing.get(0));
                return items;
            }
            node = again;
        }
        return List.of();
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
        items.add(new BackupItem(Kind.NODE, namePath(name), reference));
    }

    private String namePath(String stream) {
        if (SystemStreams.isSystemName(stream)) {
            return layout.systemName(stream);
        }
        StreamName name = new StreamName(stream);
        return layout.names() + "/" + name.bucket() + "/" + name.escaped();
    }

    /** Adds the pages of a stream to {@code items}, and returns all its segments. */
    private List<SegmentDescriptor> readPages(
            StreamId id, StreamRecord stream, List<BackupItem> items, List<String> missing) {
        List<SegmentDescriptor> segments = new ArrayList<>();
        for (PageReference reference : stream.getPagesList()) {
            String path = layout.stream(id) + "/p" + reference.getN();
            Node page = tree.get(path);
            if (page == null) {
                missing.add(path);
            } else {
                items.add(new BackupItem(Kind.NODE, path, page.data()));
                StreamMetadataFormat.page(page.data()).getSegmentsList().stream()
                        .skip(reference.getSkip())
                        .forEach(segments::add);
            }
        }
        segments.addAll(stream.getSegmentsList());
        return segments;
    }

    private List<String> ledgerPaths(List<SegmentDescriptor> segments) {
        return segments.stream()
                .filter(segment -> segment.getState() != SegmentState.SEGMENT_LOST)
                .map(segment -> cluster.root() + cluster.tree().path(new LedgerId(segment.getLedgerId())))
                .toList();
    }

    private void read(Kind kind, List<String> paths, List<BackupItem> items, List<String> missing) {
        List<@Nullable Node> nodes = tree.getAll(paths);
        for (int i = 0; i < paths.size(); i++) {
            Node node = nodes.get(i);
            if (node == null) {
                missing.add(paths.get(i));
            } else {
                items.add(new BackupItem(kind, paths.get(i), node.data()));
            }
        }
    }

    private void checkAttempts(int attempts, StreamId id) {
        if (attempts == ATTEMPTS_MAX) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "cannot read a consistent state of stream %s in %s in %d attempts; run the command again"
                            .formatted(id, layout.root(), ATTEMPTS_MAX));
        }
    }
}
