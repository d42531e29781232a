package io.daybook.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.bookie.embedded.EmbeddedZooKeeper;
import io.daybook.cli.connection.Connection;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.SystemDirectory;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.NameRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemStreamBackupTest {

    @Test
    void savesASystemStreamWithItsName(@TempDir Path data) throws Exception {
        try (EmbeddedZooKeeper zooKeeper = EmbeddedZooKeeper.start(data, 0);
                Connection connection = Connection.open(zooKeeper.uri().toString(), ClientConfig.DEFAULT)) {
            Loop loop = connection.loop();
            ClusterLayout cluster = connection.init();
            NamespaceLayout layout = NamespaceLayout.of("/daybook", "default");
            SystemDirectory directory = new SystemDirectory(connection.store(), layout, new SecureEntropy(), loop);
            StreamId id = Async.on(loop, () -> directory.findOrCreate(".kafka/groups/3", StreamConfig.DEFAULT))
                    .join();
            List<BackupItem> saved = new ArrayList<>();

            new NamespaceBackup(new TreeReader(connection.store(), loop), cluster, layout, saved::add).save();

            String name = "/daybook/default/system/kafka%2fgroups%2f3";
            assertThat(saved).extracting(BackupItem::path).containsExactly(layout.root(), layout.stream(id), name);
            assertThat(NameRecord.parseFrom(saved.get(2).data()).getStreamId()).isEqualTo(id.value());
        }
    }
}
