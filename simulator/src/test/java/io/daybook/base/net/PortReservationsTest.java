package io.daybook.base.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class PortReservationsTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @Test
    void aReservedPortRefusesConnectionsUntilAServerListens() throws IOException {
        try (PortReservations reservations = new PortReservations()) {
            int port = reservations.reserve();

            assertThatThrownBy(() -> new Socket(LOOPBACK, port).close()).isInstanceOf(ConnectException.class);
            try (ServerSocket server = new ServerSocket(port, 1, LOOPBACK);
                    Socket client = new Socket(LOOPBACK, port)) {
                assertThat(client.getPort()).isEqualTo(server.getLocalPort());
            }
        }
    }

    @Test
    void doesNotReserveAPortThatIsInUseOrReserved() throws IOException {
        try (PortReservations reservations = new PortReservations();
                ServerSocket other = new ServerSocket(0, 1, LOOPBACK)) {
            assertThat(reservations.reserveIfFree(other.getLocalPort())).isZero();
            assertThat(reservations.reserveIfFree(reservations.reserve())).isZero();
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theSystemDoesNotAssignAReservedPort() throws IOException {
        try (PortReservations reservations = new PortReservations()) {
            Set<Integer> reserved = new HashSet<>();
            for (int i = 0; i < 100; i++) {
                reserved.add(reservations.reserve());
            }

            // Without reservations, more than ten of these servers would get one of the ports.
            for (int i = 0; i < 1_000; i++) {
                try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
                    assertThat(server.getLocalPort()).isNotIn(reserved);
                }
            }
        }
    }
}
