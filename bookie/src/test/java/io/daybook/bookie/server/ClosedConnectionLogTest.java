package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.TransportException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ClosedConnectionLogTest {
    private static final HostPort PEER = new HostPort("10.0.0.7", 40_001);
    private static final TransportException TOO_LARGE =
            new TransportException("the peer announced a frame of 2000000 bytes; from 1 to 1048572 are allowed", null);

    @Test
    void logsThePeerAndTheReasonWithARateLimit() {
        ClosedConnectionLog log = new ClosedConnectionLog();

        assertThat(log.line(PEER, TOO_LARGE, 0)).contains("2000000", "1048572", "10.0.0.7:40001");
        int linesLogged = 1;
        for (int i = 1; i < 1_000; i++) {
            linesLogged += log.line(PEER, TOO_LARGE, i) == null ? 0 : 1;
        }
        assertThat(linesLogged).isEqualTo(10);

        assertThat(log.line(PEER, TOO_LARGE, Duration.ofMinutes(1).toNanos())).contains("990 more");
    }
}
