package io.daybook.sim.cluster;

import io.daybook.backup.archive.PlannedMove;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.CheckedClock;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.NamespaceObject;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.proto.ArchiveNamespace;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Runs the operations behind {@code archive run}, with and without {@code --final}. All faults must have ended. */
final class MoveTool {
    private static final Duration TIMEOUT = Duration.ofMinutes(20);

    private final SimCluster cluster;
    private final SimWorld world;
    private final SimNode node;
    private final SimCluster.Client client;
    private final NamespaceLayout layout;
    private final StreamNodes streams;
    private final Archive archive;
    private final GroupSource groups;
    private final PlannedMove move;

    /** Creates the tool for a cluster without Kafka groups. */
    MoveTool(SimCluster cluster) {
        this(cluster, () -> CompletableFuture.completedFuture(ConsumerGroups.EMPTY));
    }

    MoveTool(SimCluster cluster, GroupSource groups) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.node = cluster.newNode("archive run");
        this.client = world.await(cluster.connect(node));
        this.layout = NamespaceLayout.of(
                cluster.namespaceConfig().streamRoot(),
                cluster.namespaceConfig().namespace());
        this.streams = new StreamNodes(client.store(), layout)
                .withArchive(cluster.archive().config(), new Metrics(), client.loop());
        this.archive = Objects.requireNonNull(streams.archive());
        this.groups = groups;
        this.move = new PlannedMove(client.store(), layout, archive, groups);
    }

    SimCluster.Client client() {
        return client;
    }

    /** Archives all streams up to their tails, and the namespace's settings. */
    void run() {
        for (String name : world.await(client.namespace().list(""))) {
            LogStream stream = world.await(client.namespace().open(name));
            if (metadata(stream.id()).config().archive().enabled()) {
                change(stream.id(), ArchiveMutations.request(world.await(stream.tail())));
                awaitRequest(stream.id());
            }
        }
        updateNamespaceObject();
    }

    void updateNamespaceObject() {
        world.await(startNamespaceUpdate(groups));
    }

    Promise<ArchiveNamespace> startNamespaceUpdate(GroupSource source) {
        return Async.on(
                client.loop(), () -> new NamespaceObject(client.store(), layout, archive, source).update(() -> true));
    }

    /** Has the {@code info} of a stream written now, and leaves its open segment alone. */
    void writeInfo(StreamId stream) {
        change(stream, ArchiveMutations.request(0));
        awaitRequest(stream);
    }

    private void awaitRequest(StreamId stream) {
        long deadline = world.now() + TIMEOUT.toNanos();
        while (metadata(stream).stored().getArchive().hasRequestedOffset()) {
            if (world.now() > deadline) {
                throw Invariant.ARCHIVE_PROGRESS.violation("a request for stream %s does not end".formatted(stream));
            }
            world.runFor(Duration.ofMillis(200));
        }
    }

    void runFinal() {
        runFinal(() -> {});
    }

    /** Runs a planned move, and {@code meanwhile} just before its last step. */
    void runFinal(Runnable meanwhile) {
        world.await(move.block(
                client.ledgers(),
                cluster.namespaceConfig().writer().upkeep(),
                CheckedClock.of(node.clock()),
                node.entropy()));
        run();
        meanwhile.run();
        world.await(move.markFinal());
    }

    boolean isMoveBegun() {
        return world.await(move.isBegun());
    }

    void cancelFinal() {
        world.await(move.unmark());
        run();
        world.await(move.unblock());
    }

    StreamMetadata metadata(StreamId stream) {
        return world.await(
                Async.on(client.loop(), () -> new StreamMetadataHandle(streams, stream, client.loop()).read()));
    }

    void change(StreamId stream, Mutation mutation) {
        world.await(Async.on(
                client.loop(), () -> new StreamMetadataHandle(streams, stream, client.loop()).change(mutation)));
    }
}
