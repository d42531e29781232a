package io.daybook.sim.cluster;

import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.sim.SimRandom;
import io.daybook.sim.stream.ArchiveChecks;
import io.daybook.sim.stream.ArchivedPrefix;
import io.daybook.sim.stream.SimArchive;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.StreamMetadata;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The archive of a run: its creation, its faults and its checks. Two thirds of the runs have none, and then all methods
 * do nothing.
 */
final class ClusterArchive {
    private final SimCluster cluster;
    private final Catalog catalog;
    private final Operator operator;
    private final SimRandom random;
    private final SimArchive archive;
    private final NamespaceLayout layout;
    private final ArchiveChecks checks;
    // Some backups are older than the archive.
    private int stepsUntilInit;
    private @Nullable StreamId locationLog;

    ClusterArchive(SimCluster cluster, Catalog catalog, Operator operator) {
        this.cluster = cluster;
        this.catalog = catalog;
        this.operator = operator;
        this.random = cluster.world().random("archive");
        this.archive = cluster.archive();
        this.layout = NamespaceLayout.of(
                cluster.namespaceConfig().streamRoot(),
                cluster.namespaceConfig().namespace());
        this.checks = new ArchiveChecks(cluster.world(), archive.store(), layout);
        this.stepsUntilInit = random.below(3) < 2 ? -1 : Math.max(0, random.below(24) - 12);
    }

    /**
     * Creates the archive when that is due. Afterwards, it sometimes injects a fault or changes the policy of a stream.
     */
    void step(String name) {
        if (stepsUntilInit-- == 0) {
            locationLog = operator.initArchive(layout);
            configureAll();
        } else if (locationLog != null) {
            switch (random.below(8)) {
                case 0 -> archive.injectFault();
                case 1 -> archive.injectFaultSoon();
                case 2 -> operator.archive(name, archive.anyPolicy());
                case 3 -> cluster.world().runFor(Duration.ofSeconds(random.between(5, 40)));
                default -> {}
            }
        }
    }

    private void configureAll() {
        Catalog.NAMES.forEach(name -> operator.archive(name, archive.anyPolicy()));
    }

    boolean exists() {
        return locationLog != null;
    }

    /** Reads the metadata of a stream directly from the simulated store. */
    StreamMetadata metadata(StreamId stream) {
        return Objects.requireNonNull(checks.metadata(stream));
    }

    /** Returns the ledgers that have the archive's location. */
    List<Long> locationLedgers() {
        StreamMetadata log = locationLog == null ? null : checks.metadata(locationLog);
        return log == null
                ? List.of()
                : log.segments().stream()
                        .map(segment -> segment.ledger().value())
                        .toList();
    }

    /** Tells a restore where the archive is, after the ledgers with its location have been lost. */
    void nameLocation() {
        operator.takeOverArchive(layout);
    }

    void beginRestore() {
        checks.beginRestore();
    }

    /** Checks the restored metadata, and sets the policies again. */
    void endRestore() {
        checks.endRestore();
        if (locationLog != null) {
            configureAll();
        }
    }

    /** Describes something that has yet to be copied, evicted or deleted, or returns null. */
    @Nullable
    String remainingWork() {
        if (locationLog == null) {
            return null;
        }
        catalog.streams()
                .values()
                .forEach(stream -> checks.metadata(stream.handle().id()));
        return checks.remainingWork();
    }

    /** Checks that the objects alone yield every copied record that the cluster delivers. */
    void checkRecords(StreamChecks streams) {
        if (locationLog != null) {
            catalog.streams().forEach((name, stream) -> checkRecords(name, stream, streams));
        }
    }

    private void checkRecords(String name, TrackedStream stream, StreamChecks streams) {
        StreamMetadata metadata =
                Objects.requireNonNull(checks.metadata(stream.handle().id()));
        ArchivedPrefix prefix = ArchivedPrefix.read(archive.store(), metadata.id(), metadata.head());
        long end = ArchiveState.copiedOffset(metadata);
        streams.read(name, StartPosition.head(), end).headMap(end).forEach((offset, record) -> {
            if (prefix == null || !record.equals(prefix.records().get(offset))) {
                throw Invariant.ARCHIVE_COMPLETE.violation(
                        "the archive lacks offset %d of %s".formatted(offset, stream));
            }
        });
    }
}
