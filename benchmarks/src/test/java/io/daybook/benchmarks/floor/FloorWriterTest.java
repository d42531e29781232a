package io.daybook.benchmarks.floor;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.benchmarks.load.Payloads;
import java.io.DataOutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Collections;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class FloorWriterTest {
    @Test
    @Timeout(60)
    void acknowledgesWhatAQuorumStoredAndFailsTheRestWhenAServerDisconnects() throws Exception {
        Payloads payloads = new Payloads(100, 1);
        BlockingQueue<String> outcomes = new LinkedBlockingQueue<>();
        try (ServerSocket listener = new ServerSocket(0, 3, InetAddress.getLoopbackAddress())) {
            FloorWriter writer = FloorWriter.connect(Collections.nCopies(3, listener.getLocalPort()), 2);
            try (Socket fast = listener.accept();
                    Socket slow = listener.accept();
                    Socket silent = listener.accept()) {
                for (int sequence = 0; sequence < 2; sequence++) {
                    writer.append(
                            payloads,
                            0,
                            sequence,
                            0,
                            (number, position, token, failure) ->
                                    outcomes.add(position + (failure == null ? " stored" : " failed")));
                }
                int bytes = 2 * (FloorServer.HEADER_BYTES + payloads.size());
                assertThat(silent.getInputStream().readNBytes(bytes)).hasSize(bytes);

                new DataOutputStream(fast.getOutputStream()).writeLong(2);
                new DataOutputStream(slow.getOutputStream()).writeLong(1);
                assertThat(outcomes.take()).isEqualTo("0 stored");
            }
            assertThat(outcomes.take()).isEqualTo("1 failed");
        }
    }
}
