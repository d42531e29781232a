package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.Clock;
import io.daybook.proxy.ends.End;
import io.daybook.proxy.ends.Watermark;
import io.netty.util.concurrent.EventExecutor;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Confirms, for each fetch of one partition, that the high watermark includes all records acknowledged before it.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class WatermarkCheck {
    /** How long an unconfirmed partition delays the records of the others. */
    static final long HOLD_NANOS = 250_000_000;

    /** How long an unconfirmed partition delays its own records. */
    static final long TIMEOUT_NANOS = 2_000_000_000;

    private static final Logger LOG = LoggerFactory.getLogger(WatermarkCheck.class);
    private static final long RETRY_BACKOFF_MILLIS = 100;

    private final TopicPartition partition;
    private final Watermark watermark;
    private final Clock clock;
    private final EventExecutor executor;
    private final Runnable onChange;
    private long fetches;
    private OptionalLong confirmed = OptionalLong.empty();
    private OptionalLong waitingSinceNanos = OptionalLong.empty();
    private boolean querying;

    /** @param onChange called when {@link #poll} should be called again */
    WatermarkCheck(
            TopicPartition partition, Watermark watermark, Clock clock, EventExecutor executor, Runnable onChange) {
        this.partition = partition;
        this.watermark = watermark;
        this.clock = clock;
        this.executor = executor;
        this.onChange = onChange;
    }

    /**
     * Reports that a fetch has arrived, for which the results of earlier queries are too old.
     *
     * @param pauseNanos the time since the last response; failed queries are not retried during that time
     */
    void onFetch(long pauseNanos) {
        fetches++;
        confirmed = OptionalLong.empty();
        if (!querying && pauseNanos > TIMEOUT_NANOS) {
            waitingSinceNanos = OptionalLong.empty();
        }
    }

    /** Returns the high watermark for the current fetch. If it is not known yet, makes sure that a query runs. */
    OptionalLong poll(boolean ownersConfirmed) {
        if (confirmed.isEmpty()) {
            End known = watermark.peek(ownersConfirmed);
            confirmed = known == null ? confirmed : OptionalLong.of(known.offset());
        }
        if (confirmed.isPresent()) {
            waitingSinceNanos = OptionalLong.empty();
            return confirmed;
        }
        if (waitingSinceNanos.isEmpty()) {
            waitingSinceNanos = OptionalLong.of(clock.nanos());
        }
        if (!querying) {
            query(ownersConfirmed);
        }
        return confirmed;
    }

    private void query(boolean ownersConfirmed) {
        querying = true;
        long fetch = fetches;
        long startedNanos = clock.nanos();
        watermark
                .query(ownersConfirmed)
                .whenComplete((end, failure) -> executor.execute(() -> {
                    if (failure != null) {
                        LOG.debug(
                                "cannot confirm the high watermark of partition {}: {}",
                                partition,
                                failure.getMessage());
                        executor.schedule(this::endQuery, RETRY_BACKOFF_MILLIS, TimeUnit.MILLISECONDS);
                        return;
                    }
                    if (fetch == fetches) {
                        confirmed = OptionalLong.of(end.offset());
                    }
                    // A slow result for an earlier fetch does not reset the wait. Otherwise a slow owner would delay
                    // every fetch, and confirm none of them.
                    if (fetch == fetches || clock.nanos() - startedNanos < HOLD_NANOS) {
                        waitingSinceNanos = OptionalLong.empty();
                    }
                    endQuery();
                }));
    }

    private void endQuery() {
        querying = false;
        onChange.run();
    }

    /** Returns for how long the queries have had no result, over any number of fetches. */
    long waitedNanos() {
        return waitingSinceNanos.isEmpty() ? 0 : clock.nanos() - waitingSinceNanos.getAsLong();
    }
}
