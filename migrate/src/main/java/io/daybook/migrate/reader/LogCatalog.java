package io.daybook.migrate.reader;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.migrate.source.Dlsn;
import io.daybook.migrate.source.SourceException;
import io.daybook.migrate.source.SourceLog;
import io.daybook.migrate.source.SourceSegment;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.distributedlog.DLSN;
import org.apache.distributedlog.DistributedLogConfiguration;
import org.apache.distributedlog.LogSegmentMetadata;
import org.apache.distributedlog.ZooKeeperClient;
import org.apache.distributedlog.api.namespace.Namespace;
import org.apache.distributedlog.api.namespace.NamespaceBuilder;
import org.apache.distributedlog.api.subscription.SubscriptionsStore;
import org.apache.distributedlog.exceptions.LogSegmentNotFoundException;
import org.apache.distributedlog.impl.BKNamespaceDriver;
import org.apache.distributedlog.logsegment.LogSegmentMetadataStore;
import org.apache.distributedlog.namespace.NamespaceDriver;
import org.apache.zookeeper.KeeperException;
import org.jspecify.annotations.Nullable;

/**
 * Lists and describes the logs of a namespace, without writing to it or taking a lock. DistributedLog's own listings omit
 * nested subscribers and names such as {@code a/.b}, so this class also reads the ZooKeeper nodes. Thread-safe.
 */
final class LogCatalog {
    private static final String READ_LOCK = "readLock";
    private static final int LIST_ATTEMPTS_MAX = 20;

    private final DistributedLogConfiguration configuration = new DistributedLogConfiguration();
    private final Namespace namespace;
    private final ZooKeeperClient zooKeeper;
    private final String root;

    LogCatalog(URI uri, @Nullable Path settings) throws Exception {
        if (settings != null) {
            configuration.loadConf(settings.toUri().toURL());
        }
        // These features would create ledgers and logs in the source.
        configuration.setEnableLedgerAllocatorPool(false);
        configuration.setCreateStreamIfNotExists(false);
        // A stream has no flag that would mark a payload as a record set.
        configuration.setDeserializeRecordSetOnReads(true);

        namespace = NamespaceBuilder.newBuilder().conf(configuration).uri(uri).build();
        zooKeeper = ((BKNamespaceDriver) namespace.getNamespaceDriver()).getWriterZKC();
        root = uri.getPath();
    }

    SortedSet<String> list() throws Exception {
        SortedSet<String> logs = new TreeSet<>();
        Deque<String> candidates = new ArrayDeque<>();
        namespace.getLogs().forEachRemaining(candidates::add);
        while (!candidates.isEmpty()) {
            String name = candidates.remove();
            try {
                List<String> children = children(root + "/" + name);
                // A log of a federated namespace can be under another path.
                if (children.isEmpty() && namespace.logExists(name)) {
                    logs.add(name);
                }
                for (String child : children) {
                    if (child.startsWith("<") || child.equals(configuration.getUnpartitionedStreamName())) {
                        logs.add(name);
                    } else {
                        candidates.add(name + "/" + child);
                    }
                }
            } catch (KeeperException.NoAuthException denied) {
                // The description of this log reports the failure, and the other logs continue.
                logs.add(name);
            }
        }
        return logs;
    }

    SourceLog describe(String name) throws Exception {
        String path = "/" + name + "/" + configuration.getUnpartitionedStreamName();
        try (SubscriptionsStore store = namespace.getNamespaceDriver().getSubscriptionsStore(name)) {
            // The segments are read last, so they include what a subscriber has seen, or a closed writer has written.
            Map<String, Dlsn> subscribers = new TreeMap<>();
            for (String id : children(root + path + "/subscribers")) {
                addSubscribers(store, root + path + "/subscribers/", id, subscribers);
            }
            String node = location(name) + path;
            boolean locked = !children(node + "/lock").isEmpty();
            List<SourceSegment> segments = segments(node + "/ledgers");
            return new SourceLog(segments, subscribers, locked, metadata(name));
        }
    }

    @SuppressWarnings("deprecation") // Applications have no other access to the metadata of a log.
    private String metadata(String name) throws IOException {
        try {
            byte[] metadata =
                    namespace.getNamespaceDriver().getMetadataAccessor(name).getMetadata();
            return metadata == null ? "" : Base64.getEncoder().encodeToString(metadata);
        } catch (UnsupportedOperationException federated) {
            // The logs of a federated namespace have none.
            return "";
        }
    }

    /**
     * Reads the segments of a log. Completing a segment renames its node, and DistributedLog's own listing could then omit
     * it, which would look like a truncation.
     */
    private List<SourceSegment> segments(String path) throws Exception {
        LogSegmentMetadataStore store = namespace
                .getNamespaceDriver()
                .getLogStreamMetadataStore(NamespaceDriver.Role.WRITER)
                .getLogSegmentMetadataStore();
        for (int attempt = 1; ; attempt++) {
            try {
                // Nodes of open segments sort first, so they are read before they are likely to be renamed.
                List<CompletableFuture<LogSegmentMetadata>> reads = zooKeeper.get().getChildren(path, false).stream()
                        .sorted()
                        .map(node -> store.getLogSegment(path + "/" + node))
                        .toList();
                Map<Long, SourceSegment> segments = new TreeMap<>();
                for (CompletableFuture<LogSegmentMetadata> read : reads) {
                    SourceSegment segment = convert(LibraryCalls.await(read));
                    segments.merge(segment.sequence(), segment, LogCatalog::completedOf);
                }
                return List.copyOf(segments.values());
            } catch (KeeperException.NoNodeException absent) {
                throw new SourceException(
                        SourceException.Kind.NOT_FOUND,
                        "the node %s was not found; check that the log exists, and unpartitionedStreamName in --source-config"
                                .formatted(path));
            } catch (ExecutionException failure) {
                if (!(failure.getCause() instanceof LogSegmentNotFoundException) || attempt == LIST_ATTEMPTS_MAX) {
                    throw failure;
                }
            }
        }
    }

    /** Chooses between two nodes of one segment, which an interrupted completion can leave. */
    private static SourceSegment completedOf(SourceSegment first, SourceSegment second) {
        if (first.ledger() != second.ledger()) {
            throw new SourceException(
                    SourceException.Kind.INVALID,
                    "ledgers %d and %d are both segment %d; repair the log's sequence numbers"
                            .formatted(first.ledger(), second.ledger(), first.sequence()));
        }
        return first.open() ? second : first;
    }

    /** Returns the path that contains a log, which differs from the root in a federated namespace. */
    private String location(String name) throws Exception {
        CompletableFuture<?> lookup =
                namespace.getNamespaceDriver().getLogMetadataStore().getLogLocation(name);
        Object found = LibraryCalls.await(lookup);
        // Early releases return Guava's Optional, whose public type is the superclass.
        Object uri = found instanceof Optional<?> optional
                ? optional.orElse(null)
                : found.getClass().getSuperclass().getMethod("orNull").invoke(found);
        return uri instanceof URI present ? present.getPath() : root;
    }

    /** Adds a subscriber, and those whose ids start with its id and a slash. */
    private void addSubscribers(SubscriptionsStore store, String parent, String id, Map<String, Dlsn> found)
            throws Exception {
        DLSN position = LibraryCalls.await(store.getLastCommitPosition(id));
        List<String> children = children(parent + id);
        if (children.isEmpty() || children.contains(READ_LOCK) || !position.equals(DLSN.NonInclusiveLowerBound)) {
            found.put(id, LogSegmentScan.convert(position));
        }
        for (String child : children) {
            if (!child.equals(READ_LOCK)) {
                addSubscribers(store, parent, id + "/" + child, found);
            }
        }
    }

    private SourceSegment convert(LogSegmentMetadata segment) {
        long sequence = segment.getLogSegmentSequenceNumber();
        if (!segment.supportsLogSegmentSequenceNo()) {
            throw new SourceException(
                    SourceException.Kind.INVALID,
                    "ledger %d has segment metadata of version 1, which defines no DLSNs; purge the segments of that version"
                            .formatted(segment.getLogSegmentId()));
        }
        Dlsn head = Dlsn.startOf(sequence);
        if (!segment.isNonTruncated() && !configuration.getIgnoreTruncationStatus()) {
            head = segment.isTruncated()
                    ? Dlsn.startOf(sequence + 1)
                    : head.max(LogSegmentScan.convert(segment.getMinActiveDLSN()));
        }
        return new SourceSegment(
                sequence,
                segment.getLogSegmentId(),
                segment.isInProgress(),
                head,
                LogSegmentScan.convert(segment.getLastDLSN()),
                segment.getLastTxId(),
                segment.getRecordCount(),
                segment.getFinalisedData());
    }

    LogSegmentScan scan(String serializedSegment, Dlsn from) throws Exception {
        LogSegmentMetadata segment = LogSegmentMetadata.parseData(root, serializedSegment.getBytes(UTF_8));
        return LogSegmentScan.open(
                namespace.getNamespaceDriver().getLogSegmentEntryStore(NamespaceDriver.Role.READER), segment, from);
    }

    private List<String> children(String path) throws IOException, InterruptedException, KeeperException {
        try {
            return zooKeeper.get().getChildren(path, false);
        } catch (KeeperException.NoNodeException absent) {
            return List.of();
        }
    }
}
