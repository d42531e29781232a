package io.daybook.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.seam.MetaStore;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.connection.Connection;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cli")
class DevArchiveTest {
    @Test
    void followsItsDataDirectoryButNeverEnablesTheFeature(@TempDir Path root) throws IOException {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1);
                Connection connection = Connection.open(cluster.uri().toString(), ClientConfig.DEFAULT)) {
            NamespaceLayout layout =
                    connection.binding("/daybook", "default").resolve().join();
            NamespaceFeatures features = new NamespaceFeatures(connection.store(), layout, connection.loop());
            DevArchive original = new DevArchive(connection, root.resolve("a"));
            connection
                    .store()
                    .delete(layout.config(), MetaStore.ANY_VERSION, connection.loop())
                    .join();
            original.createIfPermitted();
            assertThat(features.policy().join()).isEqualTo(NamespacePolicy.getDefaultInstance());

            CommandOutcome.daybook("cluster", "enable", "archive", "--yes", "--metadata=" + cluster.uri())
                    .assertSucceeded(1);
            original.checkAbsent();
            original.createIfPermitted();
            DevArchive moved = new DevArchive(connection, Files.move(root.resolve("a"), root.resolve("b")));
            moved.relocate();
            ArchiveLocation location = features.archiveLocation().join();
            assertThat(location.getUri()).isEqualTo(root.resolve("b/archive").toString());
            assertThatThrownBy(moved::checkAbsent).hasMessageContaining("omit --no-archive");

            ArchiveLocation chosen = location.toBuilder()
                    .setUri(root.resolve("archive").toString())
                    .build();
            features.setArchiveLocation(location, chosen).join();
            moved.relocate();
            assertThat(features.archiveLocation().join()).isEqualTo(chosen);
        }
    }
}
