package io.daybook.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

final class PortChoiceTest {
    @Test
    void usesTheStandardPortOnlyWhileItIsFree() throws IOException {
        int standard;
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            standard = other.getLocalPort();
            PortChoice busy = PortChoice.of(null, standard);

            assertThat(busy.port()).isZero();
            assertThat(busy.notice("ZooKeeper", 7))
                    .hasValue("port %d is in use, so ZooKeeper listens on port 7 instead".formatted(standard));
        }
        PortChoice free = PortChoice.of(null, standard);

        assertThat(free.port()).isEqualTo(standard);
        assertThat(free.notice("ZooKeeper", standard)).isEmpty();
    }

    @Test
    void neverReplacesARequestedPort() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int busy = other.getLocalPort();

            assertThat(PortChoice.of(busy, busy).port()).isEqualTo(busy);
            assertThat(PortChoice.of(0, busy).port()).isZero();
            assertThat(PortChoice.of(0, busy).notice("the proxy", 7)).isEmpty();
        }
    }
}
