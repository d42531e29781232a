package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.backup.reconcile.RestoreOptions;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.repair.AuditorElection;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairSettings;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests auto-recovery on bookies that keep running through the loss and the restore of the metadata. */
class RepairAfterRestoreTest {
    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world);
    private final RestoreTool tool = new RestoreTool(cluster);
    private final SimNode admin = cluster.newNode("admin");
    private final Loop loop = admin.loop("main");

    @Test
    void copiesTheEntriesThatABookieMissedDuringTheLoss() {
        world.await(new RepairSettings(admin.metaStore(), cluster.layout()).setDelay(Duration.ofMinutes(5), loop));
        SimNode application = cluster.newNode("application");
        Namespace namespace = world.await(cluster.connect(application)).namespace();
        world.await(namespace.create("s", StreamConfig.DEFAULT.withReplication(new Replication(5, 5, 3))));
        byte[] file = tool.backUp();
        StreamWriter writer = world.await(namespace.openWriter("s"));
        world.await(writer.append(LogRecord.of("first")));
        long ledger = world.await(namespace.describe("s")).segments().get(0).ledger();
        ClusterBookie killed = cluster.bookies().get(2);
        world.metadata().outage(true);
        killed.node().kill();
        for (int i = 0; i < 20; i++) {
            world.await(writer.append(LogRecord.of("missed")));
        }
        application.kill();
        loseAndLoad(file);
        killed.node().restart();
        world.runFor(Duration.ofSeconds(30));

        tool.reconcile(RestoreOptions.immediate(false));
        world.runFor(Duration.ofSeconds(11));

        assertThat(world.await(new RepairMarks(admin.metaStore(), cluster.layout()).list(loop)))
                .isEmpty();
        // The bookies flush their entries.
        world.runFor(Duration.ofSeconds(10));
        assertThat(killed.flushedEntries(ledger))
                .hasSizeGreaterThan(20)
                .isEqualTo(cluster.bookies().get(0).flushedEntries(ledger));
    }

    @Test
    void resumesWithABackupFromBeforeTheFirstStartOfAutoRecovery() {
        world.await(admin.metaStore().multi(deletions(cluster.layout().root() + "/underreplication"), loop));
        byte[] file = tool.backUp();
        world.await(new RepairMarks(admin.metaStore(), cluster.layout()).prepare(loop));
        world.runFor(Duration.ofSeconds(30));

        loseAndLoad(file);
        world.runFor(Duration.ofSeconds(30));
        tool.reconcile(RestoreOptions.immediate(false));
        world.runFor(Duration.ofSeconds(11));

        assertThat(world.await(AuditorElection.auditor(admin.metaStore(), cluster.layout(), loop)))
                .isNotNull();
        assertThat(world.metadata().node(RepairLocks.directory(cluster.layout())))
                .isNotNull();
    }

    private void loseAndLoad(byte[] file) {
        world.metadata().outage(true);
        cluster.loseMetadata();
        world.metadata().outage(false);
        tool.load(file);
    }

    private List<MetaStore.Op> deletions(String path) {
        List<MetaStore.Op> operations = new ArrayList<>();
        world.metadata().children(path).forEach(name -> operations.addAll(deletions(path + "/" + name)));
        operations.add(new MetaStore.Op.Delete(path, MetaStore.ANY_VERSION));
        return operations;
    }
}
