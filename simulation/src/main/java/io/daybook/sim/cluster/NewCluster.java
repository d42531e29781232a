package io.daybook.sim.cluster;

import io.daybook.backup.BackedUpNamespace;
import io.daybook.backup.archive.ArchiveRestore;
import io.daybook.backup.archive.ArchiveRestoreOptions;
import io.daybook.backup.archive.ArchiveRestoreReport;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimObjectStore;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.SimArchive;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.ArchiveGroupOffset;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Mode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * An empty cluster in a world of its own, whose store has a copy of another cluster's objects. Nothing else of that
 * cluster reaches it, as after a disaster.
 */
final class NewCluster {
    private final SimWorld world;
    private final SimCluster cluster;
    private final SimNode tool;
    private final Namespace namespace;
    private final Map<StreamId, List<ArchiveGroupOffset>> groupOffsets = new TreeMap<>();

    NewCluster(SimCluster old) {
        this.world = new SimWorld(~old.world().seed() + old.world().now());
        world.runFor(Duration.ofNanos(old.world().now()));
        this.cluster = new SimCluster(world);
        SimObjectStore objects = old.archive().store();
        objects.keys("").forEach(key -> store().write(key, objects.read(key)));
        this.tool = cluster.newNode("archive restore");
        this.namespace =
                world.await(cluster.connect(cluster.newNode("application"))).namespace();
    }

    SimWorld world() {
        return world;
    }

    SimCluster cluster() {
        return cluster;
    }

    SimObjectStore store() {
        return cluster.archive().store();
    }

    /** Returns the connection of an application. */
    Namespace namespace() {
        return namespace;
    }

    NamespaceLayout layout() {
        return NamespaceLayout.of(
                cluster.namespaceConfig().streamRoot(),
                cluster.namespaceConfig().namespace());
    }

    /** Returns the offsets that the restore has passed to the group streams, which the simulator does not decode. */
    Map<StreamId, List<ArchiveGroupOffset>> groupOffsets() {
        return groupOffsets;
    }

    ArchiveRestoreReport restore(Mode mode, boolean acceptDataLoss) {
        return restore(new ArchiveRestoreOptions(SimArchive.URI, mode, false, acceptDataLoss, null));
    }

    ArchiveRestoreReport restore(BackedUpNamespace backup) {
        return restore(new ArchiveRestoreOptions(SimArchive.URI, Mode.DISASTER, false, false, backup));
    }

    ArchiveRestoreReport restore(ArchiveRestoreOptions options) {
        return world.await(start(options));
    }

    /** Starts a restore, and kills it after a number of events. Returns whether it had finished by then. */
    boolean interruptRestore(Mode mode, long events) {
        Promise<ArchiveRestoreReport> run = start(new ArchiveRestoreOptions(SimArchive.URI, mode, false, false, null));
        for (long event = 0; event < events && !run.isDone(); event++) {
            world.step();
        }
        return run.isDone();
    }

    private Promise<ArchiveRestoreReport> start(ArchiveRestoreOptions options) {
        tool.kill();
        tool.restart();
        SimCluster.Client client = world.await(cluster.connect(tool));
        return new ArchiveRestore(
                        (SameClusterStore) client.store(),
                        layout(),
                        client.namespace(),
                        offsets -> {
                            groupOffsets.putAll(offsets);
                            return CompletableFuture.completedFuture(offsets.size());
                        },
                        cluster.archive().config(),
                        tool.entropy(),
                        text -> world.note("restore", text, 0, 0),
                        client.loop())
                .run(options);
    }

    /** Runs {@code cluster resume-gc}, and returns why it would refuse, or null. */
    @Nullable
    String resumeCollection() {
        RestoreTool commands = new RestoreTool(cluster);
        List<?> needed = commands.neededLedgers();
        commands.resumeCollection();
        return needed.isEmpty() ? null : needed.toString();
    }
}
