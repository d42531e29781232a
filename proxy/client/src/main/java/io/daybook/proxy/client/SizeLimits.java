package io.daybook.proxy.client;

import io.daybook.proxy.wire.Failures;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects appends that are over the size limits of a stream before they are sent. The limits can be changed, so they
 * are trusted only for a short time after they were read. After that, the stream's owner decides about an append that
 * exceeds them, and they are read again.
 *
 * <p>Thread-safe.
 */
final class SizeLimits {
    private static final Logger LOG = LoggerFactory.getLogger(SizeLimits.class);

    private static final long TRUST_NANOS = Duration.ofSeconds(5).toNanos();

    // The largest limits that a stream can have.
    private static final long RECORD_BYTES_MAX = 4 << 20;
    private static final long APPEND_BYTES_MAX = RECORD_BYTES_MAX + (64 << 10);

    private final ProxyClientLoop loop;
    private final StreamCalls stream;
    private final AtomicBoolean reading = new AtomicBoolean();
    private volatile Known known;

    private record Known(long recordBytes, long appendBytes, long readAtNanos) {}

    SizeLimits(ProxyClientLoop loop, StreamCalls stream, StreamConfig config) {
        this.loop = loop;
        this.stream = stream;
        this.known = knownNow(config);
    }

    private Known knownNow(StreamConfig config) {
        return new Known(
                config.recordSizeMax().bytes(),
                config.batchSizeMax().bytes(),
                loop.clock().nanos());
    }

    /**
     * Checks the sizes of an append.
     *
     * @param recordBytes the content of its largest record
     * @param appendBytes its encoded size
     * @throws StreamException.TooLarge if the stream's owner would reject the append
     */
    void check(long recordBytes, long appendBytes) {
        Known limits = known;
        if (recordBytes <= limits.recordBytes() && appendBytes <= limits.appendBytes()) {
            return;
        }
        readAgain();
        boolean trusted = loop.clock().nanos() - limits.readAtNanos() < TRUST_NANOS;
        if (recordBytes > (trusted ? limits.recordBytes() : RECORD_BYTES_MAX)) {
            throw new StreamException.TooLarge(
                    "a record of %d bytes for stream %s is over the limit of %d; nothing was sent"
                            .formatted(recordBytes, stream.name(), limits.recordBytes()));
        }
        if (appendBytes > (trusted ? limits.appendBytes() : APPEND_BYTES_MAX)) {
            throw new StreamException.TooLarge(
                    "an append of %d bytes to stream %s is over the limit of %d for one batch; append fewer records at a time"
                            .formatted(appendBytes, stream.name(), limits.appendBytes()));
        }
    }

    private void readAgain() {
        if (reading.getAndSet(true)) {
            return;
        }
        loop.post(() -> stream.describe().whenComplete((info, failure) -> {
            if (failure == null) {
                known = knownNow(info.config());
            } else {
                LOG.debug(
                        "stream={} size limits could not be read: {}",
                        stream.name(),
                        Failures.from(failure).getMessage());
            }
            reading.set(false);
        }));
    }
}
