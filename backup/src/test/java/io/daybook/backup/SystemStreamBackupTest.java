package io.daybook.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.SystemDirectory;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.NameRecord;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SystemStreamBackupTest {

    private final SimWorld world = new SimWorld(1);
    private final SimNode node = world.node("operator");
    private final MetaStore store = node.metaStore();
    private final Loop loop = node.loop("main");
    private final ClusterLayout cluster = world.await(ClusterLayout.init(
            store, MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers"), node.entropy(), loop));

    @Test
    void savesASystemStreamWithItsName() throws Exception {
        NamespaceLayout layout = NamespaceLayout.of("/daybook", "default");
        SystemDirectory directory = new SystemDirectory(store, layout, node.entropy(), loop);
        StreamId id =
                world.await(Async.on(loop, () -> directory.findOrCreate(".kafka/groups/3", StreamConfig.DEFAULT)));
        List<BackupItem> saved = new ArrayList<>();

        world.await(Async.on(
                loop, new NamespaceBackup(new TreeReader(store, loop), cluster, layout, saved::add, text -> {})::save));

        String name = "/daybook/default/system/kafka%2fgroups%2f3";
        assertThat(saved).extracting(BackupItem::path).containsExactly(layout.root(), layout.stream(id), name);
        assertThat(NameRecord.parseFrom(saved.get(2).data()).getStreamId()).isEqualTo(id.value());
    }
}
