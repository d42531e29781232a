package io.daybook.proxy.kafka.produce;

import io.daybook.base.audit.RateLimitedLog;
import io.daybook.base.time.SystemClock;
import io.daybook.stream.StreamException;
import java.net.InetAddress;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the batches of producers that a partition does not know, at a limited rate. The error is fatal for librdkafka,
 * which does not show the reason. Thread-safe.
 */
final class UnknownProducerLog {
    private static final Logger LOG = LoggerFactory.getLogger(UnknownProducerLog.class);

    private final RateLimitedLog lines;

    UnknownProducerLog() {
        this(LOG::warn);
    }

    /** Creates a log that passes its lines to {@code lines} instead of the logger. */
    UnknownProducerLog(Consumer<String> lines) {
        this.lines = new RateLimitedLog(lines);
    }

    /** Logs the failure of an append if its cause is an unknown producer. */
    void onFailure(Throwable cause, InetAddress client) {
        if (cause instanceof StreamException.UnknownProducer) {
            lines.log(
                    "refused a batch of the Kafka producer at %s with OUT_OF_ORDER_SEQUENCE_NUMBER"
                            .formatted(client.getHostAddress()),
                    cause.getMessage()
                            + "; the Java client recovers by itself, but a librdkafka or kafkajs producer must be recreated",
                    SystemClock.INSTANCE.nanos());
        }
    }
}
