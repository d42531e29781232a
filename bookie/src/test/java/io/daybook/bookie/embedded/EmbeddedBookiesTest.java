package io.daybook.bookie.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.BookieException;
import io.daybook.ledger.BookieId;
import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EmbeddedBookiesTest {
    @Test
    void bookiesRestartAtTheSameAddressAfterAStopOrCrash() {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(2)) {
            var first = cluster.address(0);
            cluster.stop(0);
            cluster.crash(1);
            cluster.restart(0);
            cluster.restart(1);

            assertThat(cluster.address(0)).isEqualTo(first);
            assertThat(cluster.bookie(1).id()).isEqualTo(cluster.id(1));
        }
    }

    @Test
    void aBookieKeepsItsIdIfItsLastPortIsInUse(@TempDir Path directory) throws IOException {
        EmbeddedBookies.Options options = EmbeddedBookies.Options.of(1).in(directory);
        int port = TestPorts.reserve();
        BookieId id;
        try (EmbeddedBookies first = EmbeddedBookies.start(options.ports(0, port))) {
            id = first.id(0);
        }
        try (EmbeddedBookies second = EmbeddedBookies.start(options)) {
            assertThat(second.address(0).port()).isEqualTo(port);
        }

        try (ServerSocket other = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
                EmbeddedBookies third = EmbeddedBookies.start(options)) {
            assertThat(third.address(0).port()).isNotEqualTo(other.getLocalPort());
            assertThat(third.id(0)).isEqualTo(id);
        }
    }

    @Test
    void reportsThatZooKeeperHasStopped() throws Exception {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1)) {
            EmbeddedZooKeeperTest.endAcceptor(cluster.uri().servers().get(0));

            assertThatThrownBy(() -> Awaiting.real(cluster.ended()))
                    .isInstanceOf(BookieException.Stopped.class)
                    .hasMessageContaining("ZooKeeper");
        }
    }
}
