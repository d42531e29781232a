package io.daybook.proxy.kafka.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.StreamException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class UnknownProducerLogTest {
    private static final InetAddress CLIENT = InetAddress.getLoopbackAddress();

    private final List<String> lines = new ArrayList<>();
    private final UnknownProducerLog log = new UnknownProducerLog(lines::add);

    @Test
    void logsOnlyUnknownProducersAndLimitsTheRate() {
        for (int i = 0; i < 100; i++) {
            log.onFailure(new StreamException.Throttled("retry"), CLIENT);
            log.onFailure(new StreamException.UnknownProducer("stream s does not know producer 7"), CLIENT);
        }

        assertThat(lines)
                .hasSizeBetween(10, 99)
                .allSatisfy(line -> assertThat(line)
                        .contains(CLIENT.getHostAddress(), "OUT_OF_ORDER_SEQUENCE_NUMBER", "does not know producer 7"));
    }
}
