package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.audit.RateLimitedLog;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

final class RequestDispatcherLogTest {
    private static final HostPort PEER = new HostPort("10.0.0.7", 40_001);
    private static final TransportException TOO_LARGE =
            new TransportException("the peer announced a frame of 2000000 bytes; from 1 to 1048572 are allowed", null);

    @Test
    void logsThePeerAndTheReasonWithARateLimit() {
        List<String> lines = new ArrayList<>();
        RateLimitedLog log = new RateLimitedLog(lines::add, RequestDispatcher.CLOSED_LOG_PERIOD);
        LongFunction<String> line = suppressed -> RequestDispatcher.closedLine(PEER, TOO_LARGE, suppressed);

        for (int i = 0; i < 1_000; i++) {
            log.log(line, Duration.ofMillis(60L * i).toNanos());
        }
        assertThat(lines).hasSize(10);
        assertThat(lines.get(0)).contains("2000000", "1048572", "10.0.0.7:40001");

        log.log(line, Duration.ofMinutes(1).toNanos());
        assertThat(lines.get(10)).contains("990 more");
    }
}
