package io.daybook.bookie.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs BookKeeper's tools for reformatting and removing cluster metadata against a Daybook cluster. */
@Timeout(180)
@Tag("interop")
final class StockAdminTest {
    @TempDir
    Path directory;

    @Test
    void reformatsAndRemovesClusterWithStockTools() throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1);
                ThreadLoop loop = ThreadLoop.start("admin", SystemClock.INSTANCE);
                ZooKeeperMetaStore store = ZooKeeperMetaStore.open(cluster.uri(), Duration.ofSeconds(10), loop)
                        .get()) {
            ClusterLayout first = ClusterLayout.open(store, cluster.uri(), loop).get();
            assertThat(store.children(first.ownRoot() + "/bookies", loop).get()).hasSize(1);
            cluster.stop(0);

            assertThat(stock(cluster, "format")).isEqualTo("true");
            ClusterLayout second =
                    ClusterLayout.open(store, cluster.uri(), loop).get();
            assertThat(second.instanceId()).isNotEqualTo(first.instanceId());
            assertThat(store.children(second.ownRoot(), loop).get())
                    .as("nothing of the first cluster")
                    .isEmpty();

            assertThat(stock(cluster, "nuke", second.root(), String.valueOf(second.instanceId())))
                    .isEqualTo("true");
            assertThat(store.get(second.root(), loop).get()).isNull();
            ClusterLayout third = ClusterLayout.init(store, cluster.uri(), new SecureEntropy(), loop)
                    .get();
            assertThat(store.children(third.ownRoot(), loop).get()).isEmpty();
        }
    }

    private String stock(EmbeddedBookies cluster, String... words) throws IOException {
        List<String> arguments =
                new ArrayList<>(List.of(cluster.uri().toString().replace(',', ';')));
        arguments.addAll(List.of(words));
        try (StockProcess process = StockProcess.start(directory, "StockAdmin", arguments)) {
            String line = process.line();
            return line == null ? process.errors() : line;
        }
    }
}
